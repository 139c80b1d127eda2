"""Brings the database back to an earlier moment, in place or beside the running one. restore.py lists the steps."""
