"""Waits with a deadline."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator


def poll(seconds: float, every: float) -> Iterator[None]:
    """Yields at once, and again after each pause of `every` seconds, until a round ends after `seconds`.

    So a loop has at least one round, and its `else` runs when the time is up.
    """
    deadline = time.monotonic() + seconds
    yield
    while time.monotonic() < deadline:
        time.sleep(every)
        yield


def wait_until(condition: Callable[[], object], seconds: float, every: float) -> bool:
    """Returns whether the condition becomes true in time."""
    return any(condition() for _ in poll(seconds, every))
