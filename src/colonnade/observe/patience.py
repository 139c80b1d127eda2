"""A time limit that begins anew whenever a server makes progress."""

from __future__ import annotations

from collections.abc import Callable
from time import monotonic

from colonnade.model.probe import Readings

ReportProgress = Callable[[str, str], None]
"""(server, what it is doing)"""
# Seconds between two reports of a server.
EVERY = 10.0


class Patience:
    """A copy of a database may take hours."""

    def __init__(self, seconds: float, report: ReportProgress) -> None:
        self._seconds, self._report = seconds, report
        self._deadline, self._next_report = monotonic() + seconds, monotonic() + EVERY
        self._progress: dict[str, str] = {}

    def is_over(self, readings: Readings) -> bool:
        progress = {name: r.facts["progress"] for name, own in readings.items() for r in own if "progress" in r.facts}
        if progress.items() - self._progress.items():
            self._deadline = monotonic() + self._seconds
        self._progress |= progress
        if monotonic() > self._next_report:
            self._next_report = monotonic() + EVERY
            for name, text in progress.items():
                self._report(name, text)
        return monotonic() > self._deadline
