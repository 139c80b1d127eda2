"""Installs updates on a serving site, one server after the other. patch.py lists the steps."""
