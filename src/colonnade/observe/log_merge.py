"""Merges several streams that are each in order of time."""

from __future__ import annotations

import asyncio
import math
from bisect import bisect_right
from collections import deque
from collections.abc import AsyncGenerator, AsyncIterator, Hashable, Iterable, Iterator, Sequence
from operator import attrgetter
from typing import NamedTuple

from colonnade.onhost.lib.log_lines import Line


class Arrival(NamedTuple):
    line: Line
    time: float


class LogMerge:
    """Releases a line once no source can have an older one: each open source has a later line, or is silent too long.

    `patience` is how long a line waits for a silent source. The caller says what time it is.
    """

    def __init__(self, sources: Iterable[Hashable], patience: float) -> None:
        self._waiting: dict[Hashable, deque[Arrival]] = {source: deque() for source in sources}
        self._open = set(self._waiting)
        self._patience = patience

    def add(self, source: Hashable, line: Line, now: float) -> None:
        """Queues a line of a source, and counts the source as open."""
        self._open.add(source)
        self._waiting[source].append(Arrival(line, now))

    def end(self, source: Hashable) -> None:
        """Closes a source that has no more lines or cannot be reached. Its next line opens it again."""
        self._open.discard(source)

    @property
    def waits(self) -> bool:
        """Returns whether lines are held back for a silent source."""
        return any(self._waiting.values())

    def ready(self, now: float) -> Iterator[Line]:
        """Yields the lines that can be released now, the oldest first."""
        while self.waits:
            oldest = min(filter(None, self._waiting.values()), key=lambda arrivals: arrivals[0].line.time)
            if self._is_held(oldest[0], now):
                return
            yield oldest.popleft().line

    def _is_held(self, arrival: Arrival, now: float) -> bool:
        """Returns whether the line must wait, because a silent source may yet have an older line."""
        has_silent_source = any(not self._waiting[source] for source in self._open)
        return has_silent_source and now - arrival.time < self._patience


async def merge_ending(sources: Sequence[AsyncIterator[list[Line]]]) -> AsyncGenerator[tuple[list[Line], float], None]:
    """Yields sorted lines of sources that end, with the time up to which all sources have been read.

    Only the source that is furthest behind is read, so at most one batch of each source is held.
    """
    held = list[Line]()
    read_until = dict.fromkeys(sources, -math.inf)

    async def read(source: AsyncIterator[list[Line]]) -> None:
        if (lines := await anext(source, None)) is None:
            del read_until[source]
        elif lines:
            held.extend(line for line in lines if not line.is_mark)
            read_until[source] = lines[-1].time

    # Each source starts its command with its first batch.
    async with asyncio.TaskGroup() as starts:
        for source in sources:
            starts.create_task(read(source))
    while True:
        horizon = min(read_until.values(), default=math.inf)
        held.sort(key=attrgetter("time"))
        count = bisect_right(held, horizon, key=attrgetter("time"))
        yield held[:count], horizon
        del held[:count]
        if not read_until:
            return
        await read(min(read_until, key=read_until.__getitem__))
