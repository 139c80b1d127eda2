"""Loads a site and its rival in many short turns in random order, since a computer's speed changes within seconds."""

from __future__ import annotations

import asyncio
import random
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from functools import partial
from time import monotonic

from bench.processor_time import used_by_units
from bench.real_page.arrivals import random_moments, send_at, send_each, send_without_pause
from bench.real_page.figures import SHARE, Comparison, Round, Turn, Usage, rate
from bench.real_page.visitors import REQUESTS_PER_WRITE, Entrance, Visitor, visitors_at
from colonnade.errors import UserError
from colonnade.lab.spec import Machine

VISITORS = 40
# So many visitors without a pause keep every worker busy.
BUSY_VISITORS_PER_SERVER = 6
MIXED_ROUNDS, WRITE_ROUNDS = 100, 50
BUSY_ROUNDS, BUSY_SECONDS = 20, 1
ARRIVAL_ROUNDS, SECONDS = 10, 3
CACHE_ROUNDS = 3
REST_SECONDS = 30
# A second. At the rate of the uncached page, hits would vanish beside the work at rest.
HIT_RATE = 300


@dataclass(frozen=True)
class Setup:
    """The site or its rival."""

    entrance: Entrance
    machines: tuple[Machine, ...]


async def compare(site: Setup, rival: Setup) -> tuple[Comparison, list[set[str]]]:
    """Returns the figures, and the notes that the site and the rival have acknowledged."""
    servers = len(site.machines)

    def send_mixed(visitors: Sequence[Visitor], _: int) -> Awaitable[list[float]]:
        writer, *readers = random.sample(visitors, REQUESTS_PER_WRITE)
        return send_each([writer.write, *(reader.read for reader in readers)])

    def send_writes(visitors: Sequence[Visitor], _: int) -> Awaitable[list[float]]:
        return send_each([visitor.write for visitor in random.sample(visitors, REQUESTS_PER_WRITE)])

    def keep_busy(visitors: Sequence[Visitor], _: int) -> Awaitable[list[float]]:
        busy = visitors[: BUSY_VISITORS_PER_SERVER * servers]
        return send_without_pause([visitor.use_app for visitor in busy], BUSY_SECONDS)

    async with visitors_at(site.entrance, VISITORS) as ours, visitors_at(rival.entrance, VISITORS) as theirs:
        for visitor in (*ours, *theirs):
            await visitor.log_in()
        take_turns = partial(_take_turns, (site, rival), (ours, theirs))
        # The warm-up.
        await take_turns(keep_busy, 3)
        mixed, writes = await take_turns(send_mixed, MIXED_ROUNDS), await take_turns(send_writes, WRITE_ROUNDS)
        busy = await take_turns(keep_busy, BUSY_ROUNDS)
        usual_rate = SHARE * rate([turn for _, turn in busy])

        def send_arrivals(visitors: Sequence[Visitor], number: int) -> Awaitable[list[float]]:
            return send_at([visitor.use_app for visitor in visitors], random_moments(usual_rate, SECONDS, number))

        arrivals = await take_turns(send_arrivals, ARRIVAL_ROUNDS)
    notes = [{note for visitor in visitors for note in visitor.notes} for visitors in (ours, theirs)]
    return Comparison(servers, mixed, writes, busy, arrivals), notes


async def _take_turns(
    setups: Sequence[Setup],
    visitors: Sequence[Sequence[Visitor]],
    send: Callable[[Sequence[Visitor], int], Awaitable[list[float]]],
    count: int,
) -> list[Round]:
    """Returns so many rounds. `send` gets a side's visitors and the round's number.

    A side's work without requests is read during the other side's turn, because a busy computer does it at another
    cost than an idle computer.
    """
    rounds = []
    for number in range(count):
        times, usages = {}, {}
        for side in random.sample((0, 1), 2):
            times[side], usages[side] = await _metered(setups, send(visitors[side], number), 0)
        ours, theirs = (Turn(times[side], usages[side][side], usages[1 - side][side]) for side in (0, 1))
        rounds.append((ours, theirs))
    return rounds


async def usage_at_rest(*setups: Setup) -> list[Usage]:
    return (await _metered(setups, send_at([], []), REST_SECONDS))[1]


async def compare_cache(site: Setup, uncached_rate: float) -> tuple[list[Turn], list[Turn]]:
    """Returns turns of hits, and turns of the same page from the workers at this rate."""
    hits, misses = list[Turn](), list[Turn]()
    async with visitors_at(site.entrance, VISITORS) as visitors:
        await _await_hit(visitors[0])
        for visitor in visitors:
            await _read_public_page(visitor, from_cache=True)
        for number in range(CACHE_ROUNDS):
            _, (unloaded,) = await _metered([site], send_at([], []), SECONDS)
            for turns, from_cache in ((hits, True), (misses, False)):
                senders = [partial(_read_public_page, visitor, from_cache=from_cache) for visitor in visitors]
                moments = random_moments(HIT_RATE if from_cache else uncached_rate, SECONDS, number)
                times, (loaded,) = await _metered([site], send_at(senders, moments), SECONDS)
                turns.append(Turn(times, loaded, unloaded))
    return hits, misses


async def _await_hit(visitor: Visitor) -> None:
    """A load balancer uses its cache once it has heard from a web server."""
    deadline = monotonic() + 10
    while not await visitor.read_public_page(with_cookie=False):
        if monotonic() > deadline:
            raise UserError("page_cache", "the public page is not cached")
        await asyncio.sleep(0.2)


async def _read_public_page(visitor: Visitor, *, from_cache: bool) -> None:
    if await visitor.read_public_page(with_cookie=not from_cache) != from_cache:
        raise UserError("page_cache", f"the public page came from {'a worker' if from_cache else 'the cache'}")


async def _metered(
    setups: Sequence[Setup], requests: Awaitable[list[float]], seconds: float
) -> tuple[list[float], list[Usage]]:
    """Returns the times of the requests, and each side's usage until the last answer, for at least so many seconds."""
    before, began = [used_by_units(setup.machines) for setup in setups], monotonic()
    times, _ = await asyncio.gather(requests, asyncio.sleep(seconds))
    after, elapsed = [used_by_units(setup.machines) for setup in setups], monotonic() - began
    for used, earlier in zip(after, before, strict=True):
        # Not `-`, which drops what is negative: the time of a unit that ends moves to `others`.
        used.subtract(earlier)
    return times, [Usage(elapsed, used) for used in after]
