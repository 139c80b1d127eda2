"""Generates the load on a site, in the calling process."""

from __future__ import annotations

import asyncio
import heapq
from collections.abc import Callable, Iterable, Iterator
from itertools import accumulate, chain, count, repeat, takewhile
from math import ceil
from random import Random
from time import monotonic
from typing import Any, Literal, NamedTuple

from colonnade.drill.history import Operation
from colonnade.drill.load.clients import Clients
from colonnade.drill.load.http.exchange import Clock
from colonnade.drill.load.http.keep_alive import KeptPool
from colonnade.drill.load.lateness import Delays, Lateness, Summary
from colonnade.drill.load.load import Load, Stream
from colonnade.drill.load.route import Sink

# Connections opened before the first request is due: as many as answers of this many seconds keep busy.
USUAL_ANSWER = 0.02
# A site that does not answer gets its load all the same.
WARM_TIME = 2.0
# What is in flight at an abort gets this long: the abort completes within a second.
GRACE = 0.3
# The stream's number of what is due last: the end.
END = -1
# After a stall of this process: so many at once before answers are read again.
BURST = 64
# libuv's timers count milliseconds.
TICK = 0.001
Arrivals = Literal["constant", "jitter", "exponential"]


class Pacer:
    """Calls `fire` for each that is due, never early; sleeps between. What was missed is made up for at once."""

    def __init__(self, due: Iterator[Due], begin: float, clock: Clock, fire: Callable[[Due], None]) -> None:
        """Starts pacing. `begin` is the clock's time at offset 0."""
        self._due = due
        self._begin = begin
        self._clock = clock
        self._fire = fire
        self._loop = asyncio.get_running_loop()
        self._next = next(due, None)
        self._timer = self._loop.call_later(0, self._tick)

    def stop(self) -> None:
        self._timer.cancel()

    def _tick(self) -> None:
        """Fires what is due, at most a burst at a time, and sets the timer for the rest."""
        for _ in range(BURST):
            if self._next is None:
                return
            if (early := self._begin + self._next.offset - self._clock()) > 0:
                self._timer = self._loop.call_later(max(TICK, early), self._tick)
                return
            due, self._next = self._next, next(self._due, None)
            self._fire(due)
        self._timer = self._loop.call_later(0, self._tick)


class Generator:
    """One load, made once: `warm`, then `run`; `stop` and `abort` end it early. Needs a running loop."""

    def __init__(self, load: Load, sink: Sink) -> None:
        self._load = load
        self._sink = sink
        self._late = Delays()
        self._crew = Clients(load, self._clock, self._late, self._take)
        self._lateness: Lateness | None = None
        self._stopping = asyncio.Event()
        self._landed = asyncio.Event()
        self._begin = 0.0

    @property
    def summary(self) -> Summary:
        """Returns what the generator has measured of its own delay so far."""
        return self._lateness.summary(self._crew.resent) if self._lateness else Summary()

    async def warm(self) -> None:
        """Opens the connections that the kept streams will need at once."""
        tasks: list[asyncio.Task[Any]] = [
            asyncio.create_task(self._open_connections()),
            asyncio.create_task(self._stopping.wait()),
        ]
        await asyncio.wait(tasks, timeout=WARM_TIME, return_when=asyncio.FIRST_COMPLETED)
        for task in tasks:
            task.cancel()

    async def run(self) -> None:
        """Sends until the load's time is over or it is stopped.

        Then it waits for what is in flight, up to its timeout.
        """
        self._begin = self._clock()
        self._lateness = Lateness(self._late)
        pacer = Pacer(self._times(), self._begin, self._clock, self._send)
        visits = self._visits()
        await self._stopping.wait()
        pacer.stop()
        if self._crew.in_flight:
            await self._landed.wait()
        self._close()
        await asyncio.gather(*visits)
        self._lateness.stop()

    def stop(self) -> None:
        """Stops sending new requests."""
        self._stopping.set()

    def abort(self) -> None:
        """Stops sending, and gives requests in flight only a moment. Those without an answer then are unknown."""
        asyncio.get_running_loop().call_later(GRACE, self._landed.set)
        self._stopping.set()

    def _clock(self) -> float:
        return monotonic() - self._load.origin

    async def _open_connections(self) -> None:
        async with asyncio.TaskGroup() as group:
            for stream, routes in zip(self._load.streams, self._crew.routes, strict=True):
                connections = 1 if stream.protocol == "h2" else ceil(stream.rate * USUAL_ANSWER / len(routes))
                for pool in (route.pool for route in routes):
                    if isinstance(pool, KeptPool):
                        group.create_task(pool.warm(connections))

    def _times(self) -> Iterator[Due]:
        """Returns the times at which requests are due, followed by the load's end if it has one."""
        due = timetable(self._load.streams, self._load.seed)
        if (seconds := self._load.seconds) is None:
            return due
        return chain(takewhile(lambda request: request.offset < seconds, due), [Due(seconds, END, 0)])

    def _send(self, due: Due) -> None:
        """Sends a request that is due to the next address in turn, or stops at the load's end."""
        if due.stream == END:
            self._stopping.set()
            return
        routes = self._crew.routes[due.stream]
        routes[due.number % len(routes)].send(self._begin + due.offset)

    def _visits(self) -> list[asyncio.Task[None]]:
        """Starts all visitors, with their first requests spread over the think time."""
        loop = asyncio.get_running_loop()
        return [
            loop.create_task(visitor.visit(group.think * number / group.count, group.think, self._stopping))
            for group, visitors in zip(self._load.visitors, self._crew.visitors, strict=True)
            for number, visitor in enumerate(visitors)
        ]

    def _take(self, operation: Operation) -> None:
        """Passes an ended operation on, and notes when the last one has ended after a stop."""
        self._sink(operation)
        if self._stopping.is_set() and not self._crew.in_flight:
            self._landed.set()

    def _close(self) -> None:
        """Aborts the requests in flight, and closes all connections."""
        for exchange in self._crew.in_flight:
            exchange.abort()
        for route in self._crew.all:
            route.pool.close()


class Due(NamedTuple):
    """The `number`th request of a stream, counted from 0. `offset` is in seconds since the load began."""

    offset: float
    stream: int
    number: int


def offsets(rate: float, arrivals: Arrivals, random: Random) -> Iterator[float]:
    """Returns the endless, ascending times of a stream's requests, in seconds since the beginning."""
    if arrivals == "constant":
        return (number / rate for number in count())
    if arrivals == "jitter":
        return ((number + random.random()) / rate for number in count())
    return accumulate(random.expovariate(mean_rate) for mean_rate in repeat(rate))


def timetable(streams: Iterable[Stream], seed: int) -> Iterator[Due]:
    """Merges all streams' requests in the order in which they are due. The same seed gives the same times."""
    return heapq.merge(*(_stream_timetable(index, stream, seed) for index, stream in enumerate(streams)))


def _stream_timetable(index: int, stream: Stream, seed: int) -> Iterator[Due]:
    times = offsets(stream.rate, stream.arrivals, Random(f"{seed}/{index}"))  # noqa: S311  no secret follows from it
    return (Due(offset, index, number) for number, offset in enumerate(times))
