"""Sends a side three times its highest rate, and then a usual load."""

from __future__ import annotations

import asyncio
import math
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing
from dataclasses import dataclass
from statistics import median

import aiohttp

from bench.real_page.arrivals import Sender, highest_rate, random_moments
from bench.real_page.crowd import Answer, Crowd, Request
from bench.real_page.turns import BUSY_VISITORS_PER_SERVER, VISITORS, Setup
from bench.real_page.visitors import ServerError, Visitor, visitors_at
from bench.row import Row, at_least, at_most

TIMES, USUAL_SHARE = 3, 0.35
RUNS = 5
LEAST_SHARE = 0.9
LEAST_SHARE_WITH_HANDSHAKES = 0.5
MOST_UNANSWERED_PERCENT = 5
# All in seconds.
CAPACITY, OVERLOAD, AFTERWARDS = 5, 60, 10
IN_TIME, NORMAL, PATIENCE = 2, 1, 5
LONGEST_RECOVERY = 5
SETTLED = 10
"""The share counts from this second on."""


@dataclass(frozen=True)
class Overload:
    capacity: float
    """The side's highest rate."""
    requests: list[tuple[float, float]]
    """When each was due, and the seconds until its page. See `Crowd.send` for those without a page."""
    lateness: float = 0
    """The most seconds by which the generator began a request late. The site is blamed for those too."""

    @property
    def share(self) -> float:
        """The rate of the pages that came in time once the overload had settled, as a share of the highest rate."""
        in_time = sum(seconds <= IN_TIME and SETTLED <= due + seconds <= OVERLOAD for due, seconds in self.requests)
        return in_time / (OVERLOAD - SETTLED) / self.capacity

    @property
    def unanswered_percent(self) -> float:
        """The requests of the settled overload that got neither their page nor a refusal."""
        settled = [seconds for due, seconds in self.requests if SETTLED <= due < OVERLOAD]
        return 100 * settled.count(math.inf) / len(settled)

    @property
    def recovery(self) -> float:
        """The seconds from the end of the overload to the last request that failed or was slow."""
        return max([OVERLOAD, *(due for due, seconds in self.requests if seconds > NORMAL)]) - OVERLOAD


async def overload(setup: Setup, *, has_handshakes: bool = False) -> Overload:
    """With `has_handshakes`, each request of the overload opens a connection of its own."""
    async with visitors_at(setup.entrance, VISITORS) as visitors:
        for visitor in visitors:
            await visitor.log_in()
        readers = [visitor.read for visitor in visitors]
        capacity = await highest_rate(readers[: BUSY_VISITORS_PER_SERVER * len(setup.machines)], CAPACITY)
    moments = random_moments(TIMES * capacity, OVERLOAD, 0)
    moments += [OVERLOAD + moment for moment in random_moments(USUAL_SHARE * capacity, AFTERWARDS, 1)]
    with closing(Crowd(setup.entrance, PATIENCE, keeps_connections=not has_handshakes)) as crowd:
        if not has_handshakes:
            absent_file = Request(visitors[0].request_text("/static/absent"))
            crowd.open_connections(math.ceil(TIMES * capacity * PATIENCE), absent_file)
        seconds = crowd.send([_overview_of(visitor) for visitor in visitors], moments)
    return Overload(capacity, list(zip(moments, seconds, strict=True)), crowd.lateness)


def _overview_of(visitor: Visitor) -> Request:
    def check(answer: Answer) -> None:
        visitor.require_overview(answer.body.decode(), int(answer.headers.get("x-queries", 0)))

    return Request(visitor.request_text("/"), check)


def overload_rows(runs: Sequence[Overload], *, has_handshakes: bool = False) -> Iterator[Row]:
    """Yields the medians of the runs, and the share of each run."""
    connections = "a handshake for each request" if has_handshakes else "open connections"
    capacity, shares = median(run.capacity for run in runs), [run.share for run in runs]
    yield Row(f"  {OVERLOAD} s at {TIMES} times the highest rate", f"of {capacity:.0f} a second, {connections}")
    least = LEAST_SHARE_WITH_HANDSHAKES if has_handshakes else LEAST_SHARE
    yield at_least(f"    pages within {IN_TIME} s, from second {SETTLED} on", median(shares), least, "of that rate")
    yield Row("    the same in each run", ", ".join(f"{share:.2f}" for share in shares))
    unanswered = median(run.unanswered_percent for run in runs)
    yield at_most("    neither a page nor a refusal", unanswered, MOST_UNANSWERED_PERCENT, "%", 1)
    yield at_most("    back to normal after", median(run.recovery for run in runs), LONGEST_RECOVERY, "s", 1)
    yield Row("    the generator's longest delay", f"{max(run.lateness for run in runs):.1f} s")


async def failures_during(setup: Setup, command: Callable[[], None]) -> tuple[int, int]:
    """Returns how many requests have failed, and how many were sent, while visitors never paused during a command."""
    results = Counter[bool]()
    async with visitors_at(setup.entrance, VISITORS) as visitors:
        for visitor in visitors:
            await visitor.log_in()
        running = asyncio.create_task(asyncio.to_thread(command))

        async def keep_reading(read: Sender) -> None:
            while not running.done():
                try:
                    await read()
                except (ServerError, aiohttp.ClientError, TimeoutError):
                    results[False] += 1
                else:
                    results[True] += 1

        await asyncio.gather(running, *(keep_reading(visitor.read) for visitor in visitors))
    return results[False], results.total()
