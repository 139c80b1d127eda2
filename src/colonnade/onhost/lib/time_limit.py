"""A time limit for a coroutine."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable
from typing import TypeVar

T = TypeVar("T")


async def wait_at_most(work: Awaitable[T], seconds: float | None) -> T:
    """Returns the work's result, or raises TimeoutError. An interruption during the wait is never lost.

    Python 3.11's `asyncio.wait_for` drops a cancellation, and with it Ctrl-C, that comes together with the result.
    """
    task = asyncio.current_task()
    assert task is not None  # noqa: S101 - a coroutine runs in a task
    earlier = task.cancelling()
    try:
        return await asyncio.wait_for(work, seconds)
    finally:
        if task.cancelling() > earlier:
            raise asyncio.CancelledError
