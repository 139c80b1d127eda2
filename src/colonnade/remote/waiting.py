"""Waits for servers, with a time limit that begins anew whenever one makes progress: a copy may take hours."""

from __future__ import annotations

import asyncio
import re
import weakref
from collections import deque
from collections.abc import Awaitable, Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from copy import copy
from dataclasses import dataclass
from threading import Event, Thread
from time import monotonic

from colonnade.errors import UserError
from colonnade.model.durations import describe_length
from colonnade.model.probe import Readings
from colonnade.model.progress import Report, WaitLine, WaitState, silent
from colonnade.onhost.lib.sizes import format_size

# Seconds before the first line of a wait, and at least between two lines.
SAY_EVERY = 2.0
# Seconds between two lines that differ only in their numbers.
REPEAT_EVERY = 60.0
# Seconds between two updates of the time in a line.
TICK = 0.2
# A server that repeats one of its last so many texts goes in circles, and makes no progress.
REMEMBERED = 8

Count = Callable[[int], None]
"""Takes the bytes of a piece."""

# The command line sets it: any command logs in.
on_slow_login: Report = silent
# The command line sets it: whether the command has printed nothing for too long.
is_overdue: Callable[[], bool] = bool
# The server and the task of each request that has no answer yet, the oldest first.
_pending: dict[object, tuple[str, str]] = {}
# Servers that a line names.
MOST_NAMED = 3


class Pace:
    """Chooses the lines of a wait that a log keeps: the first, each with new words, and one a minute."""

    def __init__(self) -> None:
        self._started = monotonic()
        self._said_after, self._words = 0.0, ""

    def is_due(self, text: str) -> bool:
        """Returns whether this line should be logged now, and remembers it if so."""
        elapsed, words = monotonic() - self._started, re.sub(r"\d[\d.,]*( ?(s|min|h|[kMGT]?B)\b)? ?", "", text)
        is_new = words != self._words or elapsed // REPEAT_EVERY > self._said_after // REPEAT_EVERY
        if not is_new or (elapsed - self._said_after < SAY_EVERY and not is_overdue()):
            return False
        self._said_after, self._words = elapsed, words
        return True


class WaitLines:
    """Reports what each server of one wait is doing, as a `WaitLine`."""

    def __init__(self, report: Report) -> None:
        self._report, self._first_pace = report, Pace()
        self._lines: dict[str, tuple[WaitState, Pace]] = {}

    def show(self, texts: Mapping[str, str]) -> None:
        """Sets the text of each of these servers, and ends the lines of all others."""
        for name in [name for name in self._lines if not texts.get(name)]:
            state, _ = self._lines.pop(name)
            state.text = ""
            state.on_end()
        for name, text in texts.items():
            if text:
                state, pace = self._lines.setdefault(name, (WaitState(), copy(self._first_pace)))
                state.text = text
                if pace.is_due(text):
                    self._report(name, WaitLine(state))

    def close(self) -> None:
        """Ends the lines of all servers."""
        self.show({})


class Wait:
    """Paces a loop: `while problem := await look(): await wait.pause_or_raise(problem)`.

    `progress` is what each server is doing, by its name. `seconds` may be changed during the wait.
    A terminal shows the wait's lines until the time is over, or the function with the loop has returned.
    """

    def __init__(self, seconds: float, every: float, report: Report = silent) -> None:
        self.seconds, self._every, self._lines = seconds, every, WaitLines(report)
        self._since = monotonic()
        self._last_texts: dict[str, deque[str]] = {}
        weakref.finalize(self, self._lines.close)

    async def pause_or_raise(
        self, problem: UserError, progress: Mapping[str, str] | None = None, reason: str = ""
    ) -> None:
        """Raises the problem once the time is over. Until then it reports the reason, or else the problem."""
        if self.is_over(progress or {}, {problem.where or "site": f"waiting: {reason or problem.problem}"}):
            raise problem
        await self._sleep()

    async def pause(self, progress: Mapping[str, str] | None = None) -> bool:
        """Sleeps until the next attempt. Returns False instead once the time is over."""
        if self.is_over(progress or {}):
            return False
        await self._sleep()
        return True

    async def _sleep(self) -> None:
        with pending("the site", "be ready"):
            await asyncio.sleep(self._every)

    def is_over(self, progress: Mapping[str, str], reason: Mapping[str, str] | None = None) -> bool:
        """Returns whether the time limit has passed. New progress of any server begins it anew."""
        for name, text in progress.items():
            last_texts = self._last_texts.setdefault(name, deque(maxlen=REMEMBERED))
            if text not in last_texts:
                last_texts.append(text)
                self._since = monotonic()
        is_over = monotonic() >= self._since + self.seconds
        self._lines.show({} if is_over else progress or reason or {})
        return is_over


@dataclass
class Waiting:
    what: str
    """The step may change it. Empty while the step reports its own progress."""


@contextmanager
def waiting_for(report: Report, where: str, what: str) -> Iterator[Waiting]:
    """Reports a line like `waiting for the migration, 5 s`, until the block has ended."""
    waiting, lines, started, ended = Waiting(what), WaitLines(report), monotonic(), Event()

    def say() -> None:
        """Shows what is awaited and for how long, every TICK seconds until the wait ends."""
        while not ended.wait(TICK):
            seconds, awaited = monotonic() - started, waiting.what
            length = f"{seconds:.0f} s" if seconds < 600 else describe_length(seconds)
            lines.show({where: awaited and f"waiting for {awaited}, {length}"})

    # A thread, so that it also speaks while a build blocks the command.
    speaker = Thread(target=say, daemon=True)
    speaker.start()
    try:
        yield waiting
    finally:
        ended.set()
        speaker.join()
        lines.close()


@contextmanager
def counting_bytes(report: Report, where: str, what: str) -> Iterator[Count]:
    """Reports a line like `waiting for the dump, 7.3 MB so far, 5 s`. The block counts each piece."""
    with waiting_for(report, where, what) as waiting:
        total = 0

        def count(size: int) -> None:
            nonlocal total
            total += size
            waiting.what = f"{what}, {format_size(total)} so far"

        yield count


@contextmanager
def pending(server: str, task: str = "answer") -> Iterator[None]:
    """Notes that the block waits for the server, so that a command which is silent can say why."""
    _pending[key := object()] = server, task
    try:
        yield
    finally:
        del _pending[key]


def pending_requests() -> str:
    """Returns a text like `waiting for a, b to accept the login` for the oldest request without an answer, or ""."""
    if not (requests := list(_pending.values())):
        return ""
    task = requests[0][1]
    servers = sorted({server for server, other in requests if other == task})
    more = f" and {len(servers) - MOST_NAMED} more" if len(servers) > MOST_NAMED else ""
    return f"waiting for {', '.join(servers[:MOST_NAMED])}{more} to {task}"


def progress_of(readings: Readings) -> dict[str, str]:
    """Returns what each server's readings report as its progress."""
    return {name: r.facts.progress for name, of_server in readings.items() for r in of_server if r.facts.progress}


async def wait_for_all(work: Iterable[Awaitable[object]]) -> None:
    """Waits for all, and then raises the first error: nothing may still act on a server while the caller goes on."""
    for failure in await asyncio.gather(*work, return_exceptions=True):
        if isinstance(failure, BaseException):
            raise failure
