"""Holds the site's lock as long as this process lives; the connection's end is its end."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from typing import NotRequired, TypedDict

from colonnade.onhost.lib.files import exclusive

PATH = "/run/colonnade.lock"


class Holder(TypedDict):
    held: bool
    """Whether this request has the lock."""
    holder: str
    previous: NotRequired[str]
    """Who had the lock before this request got it; empty after a boot."""


def hold_lock(holder: str, wait: float) -> Iterator[Holder]:
    """Yields who has the lock. If this request got it, holds it until standard input ends."""
    try:
        file = exclusive(PATH, wait)
    except BlockingIOError:
        with open(PATH) as held:
            yield {"held": False, "holder": held.read().strip()}
        return
    with file:
        file.seek(0)
        previous = file.read().strip()
        file.truncate(0)
        file.write(holder + "\n")
        file.flush()
        yield {"held": True, "holder": holder, "previous": previous}
        sys.stdin.buffer.read()
