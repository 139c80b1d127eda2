"""Finds and opens the files of a project, and hides the private files."""
