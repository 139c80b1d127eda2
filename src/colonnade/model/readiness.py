"""A line of the list before going live."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Item:
    name: str
    text: str
    """What was found."""
    hint: str = ""
    """The command to run or the line to add; empty if nothing is left to do."""
