"""Makes text of apps, visitors and servers safe for a terminal."""

from __future__ import annotations

import re
from unicodedata import category

COLOURS = re.compile(r"\x1b\[[0-9;]*m")


def visible(text: str) -> str:
    """Replaces control characters by escapes, so that the text is one line and cannot steer a terminal."""
    if text.isprintable():
        return text
    return "".join(char if _is_text(char) else _escaped(char) for char in text)


def visible_lines(text: str) -> str:
    """Returns the lines of a program's output without colours, and with other control characters as escapes."""
    return "\n".join(map(visible, re.split(r"\r?\n", COLOURS.sub("", text))))


def _is_text(char: str) -> bool:
    """Python calls no-break spaces unprintable, and also the joiners that Persian words and emoji need."""
    return char.isprintable() or char in "\t\u200c\u200d" or category(char) == "Zs"


def _escaped(char: str) -> str:
    return f"\\x{ord(char):02x}" if ord(char) < 0x100 else ascii(char)[1:-1]
