"""Logs of a daemon: what its journal says about a fault, for the report of a drill, and its own log files."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Journal:
    name: str
    """The source of its events. Several components may share one."""
    title: str
    units: tuple[str, ...]
    """As `journalctl -u` takes them: `*` stands for any text."""
    events: tuple[tuple[str, str], ...]
    """A regular expression and its event, with groups as `\\1`. The first that matches a line wins."""
    expected: bool = True
    """The report names it when it has no event."""


@dataclass(frozen=True, slots=True)
class LogFile:
    """Lines of a unit that are not in the journal. `logs` and `trace` read both."""

    unit: str
    path: str
    reader: str
    """A program on the server. It takes the path and journalctl's options, and prints journalctl's JSON."""
