"""Runs a release's migration, and words what it reports."""
