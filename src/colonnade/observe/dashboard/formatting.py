"""How the page writes states, numbers and times. State by shape and word, never by colour alone."""

from __future__ import annotations

import math
import zlib
from collections.abc import Mapping
from datetime import UTC, datetime

from colonnade.model.probe import Status

WORDS = {Status.OK: "healthy", Status.DEGRADED: "degraded", Status.DOWN: "down", Status.UNKNOWN: "not seen"}
SHAPES = {Status.OK: "pass", Status.DEGRADED: "degraded", Status.DOWN: "fail", Status.UNKNOWN: "unseen"}
VERDICTS = {
    "serving": Status.OK,
    "standing by": Status.OK,
    "degraded": Status.DEGRADED,
    "down": Status.DOWN,
    "unknown": Status.UNKNOWN,
}
SEVERITIES = {"critical": Status.DOWN, "warning": Status.DEGRADED}
# Characters: four lines on a phone.
LONGEST_TEXT = 72


def per_second(rate: float) -> str:
    return f"{number(rate)}/s"


def number(value: float) -> str:
    """Returns a number without decimals from 10 on, else with one decimal, or with as many as its first digit needs."""
    if 0 < value < 0.1:
        return f"{value:.{-math.floor(math.log10(value))}f}"
    return f"{value:,.0f}" if value >= 10 or value == int(value) else f"{value:.1f}"


def shortened(text: str) -> str:
    """Returns a long query as its beginning and its end. An ORM lists every column first, and the table after them."""
    line = " ".join(text.split())
    if len(line) <= LONGEST_TEXT:
        return line
    source = line.find(" FROM ", LONGEST_TEXT // 3)
    end = line[source + 1 :] if source > 0 else line[-LONGEST_TEXT // 2 :]
    return f"{line[: LONGEST_TEXT // 3]} … {end[: LONGEST_TEXT // 2]}{'…' if len(end) > LONGEST_TEXT // 2 else ''}"


def digest(*texts: str) -> str:
    """Returns an element's ID, by which the page keeps the element open when its part is replaced."""
    return f"{zlib.crc32(repr(texts).encode()):08x}"


def milliseconds(seconds: float | None) -> str:
    """Formats a duration in milliseconds, or in seconds from 1 s on."""
    if seconds is None:
        return "unknown"
    return f"{seconds:.1f} s" if seconds >= 1 else f"{number(seconds * 1000)} ms"


def percent(value: float | None) -> str:
    return "unknown" if value is None else f"{value:.0f} %"


def figure(row: Mapping[str, float], key: str) -> str:
    """Formats a number of the row, or returns "unknown"."""
    return number(row[key]) if key in row else "unknown"


def share(row: Mapping[str, float], key: str) -> str:
    """Formats a share of the row as a percentage, or returns "unknown"."""
    return percent(100 * row[key] if key in row else None)


def clock(at: float) -> str:
    """Format a time of day in UTC: `06:40:12`."""
    return datetime.fromtimestamp(at, UTC).strftime("%H:%M:%S")


def day_and_clock(at: float) -> str:
    return datetime.fromtimestamp(at, UTC).strftime("%Y-%m-%d %H:%M:%S")


def stamp(at: float) -> str:
    """Format a time for the attribute `datetime` of a `time` element."""
    return datetime.fromtimestamp(at, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
