"""An event loop whose clock jumps to the next timer, for scenes that wait for nothing but timers and each other.

Such a scene takes no time, and its times are exact however busy the computer is.
"""

from __future__ import annotations

import asyncio
from selectors import DefaultSelector
from unittest.mock import patch

# A real clock never stands still. Without this, a loop that sleeps for a rounding error would never end.
TICK = 1e-7


class JumpingSelector(DefaultSelector):
    now = 0.0

    def select(self, timeout=None):
        assert timeout is not None, "the scene waits for something that no timer brings"
        self.now += timeout + TICK
        return super().select(0)


def run(scene):
    """As asyncio.run. A drill's Clock reads the loop's time."""
    selector = JumpingSelector()
    loop = asyncio.SelectorEventLoop(selector)
    loop.time = lambda: selector.now
    with asyncio.Runner(loop_factory=lambda: loop) as runner, patch("colonnade.drill.clock.monotonic", loop.time):
        return runner.run(scene)
