"""Waits for servers, with a time limit that begins anew whenever one makes progress: a copy may take hours."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from threading import Event, Thread
from time import monotonic, perf_counter

from colonnade.errors import UserError
from colonnade.model.probe import Readings
from colonnade.model.progress import Report, silent

# Seconds between two reports of a server.
REPORT_EVERY = 10.0

# Seconds after which a step that is not done says what it waits for.
SAY_EVERY = 2.5

# The command line sets it: any command logs in.
on_slow_login: Report = silent


class Wait:
    """Paces a loop: `while problem := await look(): await wait.pause_or_raise(problem)`.

    `progress` is what each server is doing, by its name. `seconds` may be changed during the wait.
    """

    def __init__(self, seconds: float, every: float, report: Report = silent) -> None:
        self.seconds, self._every, self._report = seconds, every, report
        self._since, self._next_report = monotonic(), monotonic() + REPORT_EVERY
        self._progress: dict[str, str] = {}

    async def pause_or_raise(
        self, problem: UserError, progress: Mapping[str, str] | None = None, reason: str = ""
    ) -> None:
        """Raises the problem once the time is over. Until then it reports the reason, or else the problem."""
        if self.is_over(progress or {}, {problem.where or "site": f"waiting: {reason or problem.problem}"}):
            raise problem
        await asyncio.sleep(self._every)

    async def pause(self, progress: Mapping[str, str] | None = None) -> bool:
        """False once the time is over."""
        if self.is_over(progress or {}):
            return False
        await asyncio.sleep(self._every)
        return True

    def is_over(self, progress: Mapping[str, str], reason: Mapping[str, str] | None = None) -> bool:
        if progress.items() - self._progress.items():
            self._since = monotonic()
        self._progress.update(progress)
        if monotonic() > self._next_report:
            self._next_report = monotonic() + REPORT_EVERY
            for name, text in (progress or reason or {}).items():
                self._report(name, text)
        return monotonic() >= self._since + self.seconds


@dataclass
class Waiting:
    what: str
    """The step may change it. Empty while the step reports its own progress."""


@contextmanager
def waiting_for(report: Report, where: str, what: str) -> Iterator[Waiting]:
    """Reports a line like `waiting for the migration, 5 s` every few seconds, until the block has ended."""
    waiting, started, ended = Waiting(what), perf_counter(), Event()

    def say() -> None:
        while not ended.wait(SAY_EVERY):
            if waiting.what:
                report(where, f"waiting for {waiting.what}, {perf_counter() - started:.0f} s")

    # A thread, so that it also speaks while a build blocks the command.
    speaker = Thread(target=say, daemon=True)
    speaker.start()
    try:
        yield waiting
    finally:
        ended.set()
        speaker.join()


def progress_of(readings: Readings) -> dict[str, str]:
    return {name: r.facts.progress for name, own in readings.items() for r in own if r.facts.progress}
