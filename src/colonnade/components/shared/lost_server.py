"""A lost server is one message."""

SITE_WARNINGS = ("TierAtMinimum", "AlertmanagersApart")
"""Alerts that ServerDown of any server replaces. It replaces the others only for its own server."""
