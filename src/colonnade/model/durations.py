"""Lengths of time as people read them."""

from __future__ import annotations


def describe_length(seconds: float) -> str:
    """Format a duration in the largest unit that leaves two digits: `3 h 12 min`."""
    minutes, days = int(seconds // 60), int(seconds // 86400)
    if minutes == 0:
        return f"{seconds:.0f} s"
    if minutes < 60:
        return f"{minutes} min"
    return f"{minutes // 60} h {minutes % 60} min" if days < 2 else f"{days} days"
