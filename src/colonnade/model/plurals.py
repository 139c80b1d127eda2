"""Numbers with their nouns, for messages."""

from __future__ import annotations


def counted(number: int, noun: str) -> str:
    """Return `1 server` or `3 servers`."""
    return f"{number} {noun}" if number == 1 else f"{number} {noun}s"
