"""A time limit that begins anew whenever a server makes progress."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from time import monotonic

from colonnade.model.probe import Readings

ReportProgress = Callable[[str, str], None]
"""(server, what it is doing)"""
# Seconds between two reports of a server.
EVERY = 10.0
# The command line sets it: any command logs in.
on_slow_login: ReportProgress = lambda server, text: None  # noqa: E731


class Patience:
    """A copy of a database may take hours."""

    def __init__(self, seconds: float, report: ReportProgress) -> None:
        self._seconds, self._report = seconds, report
        self._deadline, self._next_report = monotonic() + seconds, monotonic() + EVERY
        self._progress: dict[str, str] = {}

    def is_over(self, readings: Readings) -> bool:
        progress = {name: r.facts["progress"] for name, own in readings.items() for r in own if "progress" in r.facts}
        return self.has_stalled(progress)

    def has_stalled(self, progress: Mapping[str, str]) -> bool:
        """`progress` is what each server is doing."""
        if progress.items() - self._progress.items():
            self._deadline = monotonic() + self._seconds
        self._progress.update(progress)
        if monotonic() > self._next_report:
            self._next_report = monotonic() + EVERY
            for name, text in progress.items():
                self._report(name, text)
        return monotonic() > self._deadline
