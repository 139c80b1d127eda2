"""What a failed build step has printed, as an error shows it."""

from __future__ import annotations

import re
from collections.abc import Iterable

SHOWN = 100
"""Lines. A stack trace of a front end has 30 to 60."""
COLOURS = re.compile(r"\x1b\[[0-9;]*m")
CAUSE = re.compile(
    r"\b[A-Za-z]*(?:[Ee]rror|ERROR)(?: \w+\d+|\[\w+\])?[:\]] *\S"  # TypeError: x; error TS2304: x; [ERROR] x
    r"|\bfatal: |\bE: |: (?:command )?not found\b|(?i:missing script)"
)
"""The first such line; what follows it is often only that other programs gave up, too."""


def shown(lines: Iterable[str]) -> str:
    """Returns the last lines, below the line that names the cause if that line is not the first of them."""
    printed = [COLOURS.sub("", line).rstrip() for line in lines]
    cause = next((line.strip() for line in printed if CAUSE.search(line)), None)
    last = printed[-SHOWN:]
    return "\n".join(last if cause is None or cause == last[0].strip() else (cause, "", *last))
