"""When requests are sent: at given moments whatever the answers do, or without a pause."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from random import Random
from time import monotonic

Sender = Callable[[], Awaitable[None]]
"""Makes one request on a connection of its own."""


def random_moments(rate: float, seconds: float, seed: int) -> list[float]:
    """Returns the seconds at which independent visitors arrive, so many a second."""
    random = Random(seed)
    return sorted(random.uniform(0, seconds) for _ in range(round(rate * seconds)))


async def send_at(senders: Sequence[Sender], moments: Sequence[float]) -> list[float]:
    """Returns the seconds from each moment to its answer. They include the wait for a free sender."""
    free = asyncio.Queue[Sender]()
    for sender in senders:
        free.put_nowait(sender)
    began = monotonic()

    async def arrive(moment: float) -> float:
        await asyncio.sleep(began + moment - monotonic())
        send = await free.get()
        await send()
        free.put_nowait(send)
        return monotonic() - began - moment

    return await asyncio.gather(*map(arrive, moments))


async def send_each(senders: Sequence[Sender]) -> list[float]:
    """Lets each sender make one request, in random order. Two run at a time, so no request waits in a queue."""
    waiting, times = Random().sample(senders, len(senders)), list[float]()

    async def send_in_turn() -> None:
        while waiting:
            times.append(await _timed(waiting.pop()))

    await asyncio.gather(send_in_turn(), send_in_turn())
    return times


async def send_without_pause(senders: Sequence[Sender], seconds: float) -> list[float]:
    """Lets each sender repeat its request for so many seconds. Returns the seconds of each request."""
    end, times = monotonic() + seconds, list[float]()

    async def repeat(send: Sender) -> None:
        while monotonic() < end:
            times.append(await _timed(send))

    await asyncio.gather(*map(repeat, senders))
    return times


async def highest_rate(senders: Sequence[Sender], seconds: float) -> float:
    """Returns the answers a second while no sender pauses."""
    began = monotonic()
    return len(await send_without_pause(senders, seconds)) / (monotonic() - began)


async def _timed(send: Sender) -> float:
    began = monotonic()
    await send()
    return monotonic() - began
