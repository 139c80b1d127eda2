"""`colonnade try`: runs the apps on one throwaway server, and reports what they lack. docs/design/try.md"""
