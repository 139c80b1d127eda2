"""Processes and jobs on chosen servers, and an app with a disk."""
