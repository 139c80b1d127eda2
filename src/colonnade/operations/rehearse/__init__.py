"""Tries the migrations of a new release on a throwaway copy of the database. rehearse.py lists the steps."""
