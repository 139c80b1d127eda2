"""Entries of the logs for the reader: plain, coloured on a terminal, or as JSON."""

from __future__ import annotations

import json
import os
import re
import sys
from collections import deque
from collections.abc import Callable, Sequence
from dataclasses import replace
from datetime import UTC, datetime

from colonnade.cli.output.terminal_text import visible
from colonnade.model.suggested_commands import Completion
from colonnade.onhost.lib.log_entries import Entry
from colonnade.onhost.lib.log_lines import ERROR, WARNING, Line

VERSION = 1
# Of a terminal's sixteen those that can be read on black and on white.
COLOURS = (36, 32, 35, 34, 33, 96, 92, 95, 94)
# The programs on servers suggest a command after a colon or a semicolon. Elsewhere a command is a quotation.
SUGGESTED_COMMAND = re.compile(r"(?<=[:;] )colonnade [^:;\n]+")

Writer = Callable[[Sequence[Entry], int | None], None]
"""Prints entries. JSON has an object for each of their lines, and no more objects than the number."""


def writer(output: str, servers: Sequence[str], completion: Completion) -> Writer:
    """Returns the function that prints log entries, as JSON or as text with a colour for each server."""
    if output == "json":
        return _write_json
    colours = {name: COLOURS[rank % len(COLOURS)] for rank, name in enumerate(servers)} if _uses_colours() else {}
    width = max(map(len, servers))

    def write_text(entries: Sequence[Entry], _: int | None) -> None:
        lines = (readable_line(entry, completion) for entry in entries if not entry.is_repeat)
        sys.stdout.writelines(f"{as_text(line, width, colours.get(line.server))}\n" for line in lines)
        sys.stdout.flush()

    return write_text


def _write_json(entries: Sequence[Entry], most: int | None) -> None:
    lines = sorted((line for entry in entries for line in entry.lines), key=lambda line: line.time)
    for line in deque(lines, most):
        print(json.dumps(as_document(line)))
    sys.stdout.flush()


def readable_line(entry: Entry, completion: Completion) -> Line:
    """Returns the entry as one message, whose suggested commands mean this site.

    A line break in a request's path begins no line of its own.
    """
    if entry.records:
        return replace(
            entry.lines[-1], time=entry.time, unit="request", priority=entry.priority, message=visible(entry.text)
        )
    message = SUGGESTED_COMMAND.sub(lambda command: completion.in_text(command[0]), entry.text)
    first = entry.lines[0]
    return Line(first.time, first.server, first.unit, entry.priority, message)


def as_document(line: Line) -> dict[str, object]:
    """Returns a log line as a JSON object."""
    return {
        "version": VERSION,
        "time": datetime.fromtimestamp(line.time, UTC).isoformat(timespec="microseconds"),
        "server": line.server,
        "unit": line.unit,
        "priority": line.priority,
        "message": line.message,
    }


def as_text(line: Line, width: int, colour: int | None = None) -> str:
    """Formats a log line, with the time in the operator's zone. Each line of a long message gets the prefix."""
    time = datetime.fromtimestamp(line.time).isoformat(" ", "milliseconds")
    prefix = f"{time} {line.server:<{width}} {line.unit}:"
    if colour is not None:
        prefix = f"\x1b[{colour}m{prefix}\x1b[0m"
    return "\n".join(f"{prefix} {_marked(text, line.priority, colour)}" for text in _printable(line.message))


def _marked(text: str, priority: int, colour: int | None) -> str:
    """Colours errors red and warnings yellow, if colours are on."""
    if colour is None or priority > WARNING:
        return text
    return f"\x1b[{31 if priority <= ERROR else 33}m{text}\x1b[0m"


def _printable(message: str) -> list[str]:
    """Logs may contain input from visitors, which must not control the reader's terminal."""
    return [visible(text) for text in message.splitlines() or [""]]


def _uses_colours() -> bool:
    return sys.stdout.isatty() and "NO_COLOR" not in os.environ
