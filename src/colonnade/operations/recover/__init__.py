"""Brings back a database that does not heal by itself. recover.py lists the steps."""
