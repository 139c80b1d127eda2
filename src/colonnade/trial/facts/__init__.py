"""Turns observations of a running app into facts. Pure: the caller passes the time."""
