"""Moves an app's database in and out: dumps, a running database, another site. dumps.py lists the steps."""
