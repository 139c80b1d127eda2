"""Sends a side three times its highest rate, and then a usual load."""

from __future__ import annotations

import asyncio
import math
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import cycle
from time import monotonic

import aiohttp

from bench.real_page.arrivals import Sender, highest_rate, random_moments
from bench.real_page.figures import SHARES
from bench.real_page.turns import BUSY_VISITORS_PER_SERVER, VISITORS, Setup
from bench.real_page.visitors import ServerError, visitors_at
from bench.row import Row, at_least, at_most

TIMES = 3
LEAST_SHARE = 0.9
# All in seconds.
CAPACITY, OVERLOAD, AFTERWARDS = 5, 60, 30
IN_TIME, NORMAL, PATIENCE = 2, 1, 5
LONGEST_RECOVERY = 5


@dataclass(frozen=True)
class Overload:
    capacity: float
    """The side's highest rate."""
    requests: list[tuple[float, float]]
    """When each was due, and the seconds until its page. They are infinite without a page."""

    @property
    def share(self) -> float:
        """The rate of the pages that came in time during the overload, as a share of the highest rate."""
        in_time = sum(seconds <= IN_TIME and due + seconds <= OVERLOAD for due, seconds in self.requests)
        return in_time / OVERLOAD / self.capacity

    @property
    def recovery(self) -> float:
        """The seconds from the end of the overload to the last request that failed or was slow."""
        return max([OVERLOAD, *(due for due, seconds in self.requests if seconds > NORMAL)]) - OVERLOAD


async def overload(setup: Setup) -> Overload:
    async with visitors_at(setup.entrance, VISITORS) as visitors:
        for visitor in visitors:
            await visitor.log_in()
        readers = [visitor.read for visitor in visitors]
        capacity = await highest_rate(readers[: BUSY_VISITORS_PER_SERVER * len(setup.machines)], CAPACITY)
        # A TLS handshake for each request would cost this process a whole core, which the measured side then lacks.
        for visitor in visitors:
            await visitor.open_connections(math.ceil(TIMES * capacity * PATIENCE / VISITORS))
        moments = random_moments(TIMES * capacity, OVERLOAD, 0)
        moments += [OVERLOAD + moment for moment in random_moments(SHARES[0] * capacity, AFTERWARDS, 1)]
        return Overload(capacity, await send_impatiently(readers, moments, PATIENCE))


async def send_impatiently(
    senders: Sequence[Sender], moments: Sequence[float], patience: float
) -> list[tuple[float, float]]:
    """Sends a request at each moment, however many are open. A wrong page raises UserError."""
    began = monotonic()

    async def arrive(moment: float, send: Sender) -> tuple[float, float]:
        await asyncio.sleep(began + moment - monotonic())
        try:
            async with asyncio.timeout(patience):
                await send()
        except (ServerError, aiohttp.ClientError, TimeoutError):
            return moment, math.inf
        return moment, monotonic() - began - moment

    return await asyncio.gather(*map(arrive, moments, cycle(senders)))


def overload_rows(site: Overload, rival: Overload, rival_name: str) -> Iterator[Row]:
    rates = f"{site.capacity:.0f} against {rival.capacity:.0f} pages a second"
    yield Row(f"  {OVERLOAD} s at {TIMES} times the highest rate, which is", rates)
    remark = f"{rival_name} {rival.share:.2f}"
    yield at_least(f"    pages within {IN_TIME} s", site.share, LEAST_SHARE, "of that rate", remark=remark)
    remark = f"{rival_name} {rival.recovery:.1f} of the {AFTERWARDS} s that follow"
    yield at_most("    back to normal after", site.recovery, LONGEST_RECOVERY, "s", 1, remark)
