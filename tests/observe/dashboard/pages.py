"""The page in a real browser, on stories instead of servers."""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass

from colonnade.observe.dashboard.live_updates import LiveUpdates
from colonnade.observe.dashboard.routes import application
from colonnade.observe.dashboard.server import open_socket, server
from colonnade.observe.dashboard.snapshot import Observation
from tests.observe.dashboard.stories import seen

TOKEN = "a-token"
CHROMIUM = "/usr/bin/chromium"
# Seconds that a busy computer may take for what an idle one does at once.
PATIENCE = 60
# No GPU, no sandbox where the tests are root, and nothing that asks a machine of others.
ARGUMENTS = [
    "--headless", "--no-sandbox", "--disable-gpu", "--disable-quic", "--no-first-run",
    "--disable-background-networking", "--disable-component-update", "--disable-sync",
]  # fmt: skip


@dataclass
class Served:
    """A dashboard that shows whatever look it is given."""

    url: str
    hub: LiveUpdates
    loop: asyncio.AbstractEventLoop
    stop: Callable[[], None]

    def show(self, observation: Observation) -> None:
        asyncio.run_coroutine_threadsafe(self._show(observation), self.loop).result(PATIENCE)

    async def _show(self, observation: Observation) -> None:
        self.hub.publish(seen(observation))


@contextmanager
def served(observation: Observation | None) -> Iterator[Served]:
    """In a thread of its own, as long as the context lasts."""
    with open_socket("127.0.0.1", 0) as opened:
        at = f"127.0.0.1:{opened.getsockname()[1]}"
        loop, hub = asyncio.new_event_loop(), LiveUpdates("guestbook")
        web = server(application(hub, TOKEN, (at,)), hub)
        if observation:
            hub.publish(seen(observation))
        thread = threading.Thread(target=loop.run_until_complete, args=(web.serve(sockets=[opened]),))
        thread.start()

        def stop() -> None:
            web.should_exit = True
            thread.join(PATIENCE)

        try:
            yield Served(f"http://{at}/{TOKEN}/", hub, loop, stop)
        finally:
            stop()
            loop.close()
