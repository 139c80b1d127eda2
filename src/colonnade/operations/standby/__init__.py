"""Lets a site follow its partner, and take over from it. stand_by.py and take_over.py list the steps."""
