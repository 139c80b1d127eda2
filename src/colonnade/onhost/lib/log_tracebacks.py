"""Which lines of a program belong together, and how severe they are. The journal has each line alone. Pure."""

from __future__ import annotations

import re
from collections.abc import Sequence

from colonnade.onhost.lib.log_lines import ERROR, INFO, WARNING, Line

# Seconds between two lines of one message. The journal stamps a line when it reads it, which a busy server delays.
LONGEST_GAP = 1.0
# Seconds between two lines that only their time connects.
SAME_WRITE = 0.05
TRACEBACK = re.compile(r"\s*(\+ Exception Group )?Traceback \(most recent call last\):")
NEXT_TRACEBACK = re.compile(r"During handling of the above exception|The above exception was the direct cause")
# A line of a stack: of Python, of Node and Java, of Ruby, of PHP, of Go.
FRAME = re.compile(r'\s+File ".*", line \d|\s+at \S.*[:(]|.*:\d+:in [`\']|#\d+ (/|\{main\}|\[internal)|\t\S+\.go:\d+')
# Lines of those stacks that are not indented.
BETWEEN_FRAMES = re.compile(
    r"Caused by: |Stack trace:$|goroutine \d+ \[|created by \S|[\w./*()-]+\([^ ]*(, \S+)*\)$|}$"
)
LEVEL = re.compile(
    r"\b(CRITICAL|FATAL|PANIC|ERROR|WARNING|WARN|NOTICE|LOG|INFO|DEBUG)\b"
    r"|(?i:(?:\[|\b(?:level|severity)\"?[=:] ?\"?)(crit|fatal|panic|error|warn|notice|info|debug|[1-6]0\b))"
    # Serilog, zerolog and tint.
    r"|(?:^|[\s\[])(FTL|ERR|WRN|INF|DBG)(?:[\s\]!:]|$)"
    # Programs for the shell and .NET, also after their own name or a time; zap, between tabs.
    r"|(?:^(?:[\w./-]+: |[\d :.,/TZ+-]{8,40} )?(?=\w+:)|\t(?=\w+\t))"
    r"(?i:(crit(?:ical)?|fatal|error|fail|warn(?:ing)?|info)\b)"
)
# By their first letters. The numbers are pino's.
PRIORITIES = {
    **dict.fromkeys(("crit", "fata", "ftl", "pani", "erro", "err", "fail", "50", "60"), ERROR),
    **dict.fromkeys(("warn", "wrn", "40"), WARNING),
}
EXCEPTION = re.compile(
    r"(Uncaught )?[\w.:]*(Error|Exception)(:| \()|panic: |Internal Server Error|PHP Fatal error"
    r"|\S+\.service: Main process exited"
)
# A time, a tag or JSON.
NEW_MESSAGE = re.compile(r"[\[{]|\d\d")


def continues(lines: Sequence[Line], line: Line) -> bool:
    """Returns whether a line belongs to the message that the same process has begun with `lines`."""
    last, text = lines[-1], line.plain
    if line.time - last.time > LONGEST_GAP:
        return False
    is_same_write = line.time - last.time <= SAME_WRITE
    if TRACEBACK.match(text):
        # Loggers write a message, and the traceback below it.
        return bool(NEXT_TRACEBACK.match(last.plain)) or (is_same_write and not _has_traceback(lines))
    if text[:1].isspace() or any(pattern.match(text) for pattern in (NEXT_TRACEBACK, FRAME, BETWEEN_FRAMES)):
        return True
    if not _has_traceback(lines):
        return False
    # Python ends with the exception, whose text may have more lines.
    return last.plain[:1].isspace() or (is_same_write and not (NEW_MESSAGE.match(text) or LEVEL.match(text)))


def is_heading(lines: Sequence[Line], line: Line) -> bool:
    """Returns whether the last of `lines`, taken for more text of an exception, is a new traceback's heading."""
    if len(lines) < 3 or not TRACEBACK.match(line.plain) or line.time - lines[-1].time > SAME_WRITE:
        return False
    return not any(earlier.plain[:1].isspace() or NEXT_TRACEBACK.match(earlier.plain) for earlier in lines[-2:])


def priority_of(lines: Sequence[Line]) -> int:
    """Returns the priority of a message. The journal gives all output of an app the same, so its words count too."""
    first, text = lines[0], lines[0].plain
    level = LEVEL.search(text)
    # `WARNING: Traceback …` says its own level. A line above a traceback may only have come just before it.
    has_own_level = level and TRACEBACK.search(text)
    if not has_own_level and any(TRACEBACK.match(line.plain) or FRAME.match(line.plain) for line in lines):
        return min(first.priority, ERROR)
    if level:
        return min(first.priority, PRIORITIES.get("".join(level.groups("")).lower()[:4], INFO))
    return min(first.priority, ERROR) if EXCEPTION.match(text) else first.priority


def _has_traceback(lines: Sequence[Line]) -> bool:
    return any(TRACEBACK.search(line.plain) for line in lines[:2])
