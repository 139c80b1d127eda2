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


async def highest_rate(senders: Sequence[Sender], seconds: float) -> float:
    """Returns the answers a second while no sender pauses."""
    began = monotonic()

    async def count_answers(send: Sender) -> int:
        answers = 0
        while monotonic() < began + seconds:
            await send()
            answers += 1
        return answers

    return sum(await asyncio.gather(*map(count_answers, senders))) / (monotonic() - began)
