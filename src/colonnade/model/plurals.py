"""Numbers with their nouns, for messages."""

from __future__ import annotations

from collections.abc import Sequence


def counted(number: int, noun: str) -> str:
    """Return `1 server` or `3 servers`."""
    return f"{number} {noun}" if number == 1 else f"{number} {noun}s"


def first_few(names: Sequence[str], count: int) -> str:
    """Return `a, b` or `a, b and 3 more`."""
    return ", ".join(names[:count]) + (f" and {len(names) - count} more" if names[count:] else "")
