"""The guestbook with the probe, and with the WebSockets and events of tests/lab/streams. It runs on servers."""

from contextlib import asynccontextmanager

from guestbook.probe import app, guestbook
from messages import main as messages

__all__ = ["app"]
opened = guestbook.router.lifespan_context


@asynccontextmanager
async def both_opened(application):
    async with opened(application) as state, messages.opened(application) as more:
        yield {**(state or {}), **more}


guestbook.router.lifespan_context = both_opened
guestbook.router.routes.extend(messages.app.routes)
