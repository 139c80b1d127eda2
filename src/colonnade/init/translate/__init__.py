"""Translates declarations into the keys of a spec, and gives each declaration its fate."""
