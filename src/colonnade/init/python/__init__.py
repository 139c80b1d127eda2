"""The readers of a Python project: its application, settings, variables and version. Each returns declarations."""
