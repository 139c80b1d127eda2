"""One SSH connection to each lab machine, kept between the steps of all tests."""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Coroutine
from contextlib import AsyncExitStack
from dataclasses import replace
from functools import cache
from typing import Any, TypeVar

from colonnade.errors import UserError
from colonnade.model.site import Access, Server
from colonnade.remote.connection import LOST, Remote, connect
from colonnade.remote.fleet import Fleet

Result = TypeVar("Result")
Login = tuple[str, Access]

# Seconds. A machine that crashed closes nothing, so a kept connection must answer before it is used.
ANSWER = 2.0


@cache
def _loop() -> asyncio.AbstractEventLoop:
    """In a thread of its own: tests call from several threads, and from event loops of their own."""
    loop = asyncio.new_event_loop()
    threading.Thread(target=loop.run_forever, daemon=True).start()
    return loop


def complete(work: Coroutine[Any, Any, Result]) -> Result:
    """Runs a coroutine that uses the connections."""
    future = asyncio.run_coroutine_threadsafe(work, _loop())
    try:
        return future.result()
    finally:
        future.cancel()


class Connections:
    def __init__(self) -> None:
        self._open: dict[Login, tuple[Remote, AsyncExitStack]] = {}
        self._locks: dict[Login, asyncio.Lock] = {}

    async def remote(self, server: Server, access: Access) -> Remote:
        """The kept connection if it answers, otherwise a new one. Raises UserError if the login fails."""
        key = server.ssh_host, access
        async with self._locks.setdefault(key, asyncio.Lock()):
            if key in self._open:
                if await _answers(self._open[key][0]):
                    return replace(self._open[key][0], server=server)
                await self._close(key)
            stack = AsyncExitStack()
            self._open[key] = await stack.enter_async_context(connect(server, access)), stack
            return self._open[key][0]

    async def fleet(self, servers: tuple[Server, ...], access: Access) -> Fleet:
        remotes: dict[str, Remote] = {}
        failures: dict[str, UserError] = {}

        async def add(server: Server) -> None:
            try:
                remotes[server.name] = await self.remote(server, access)
            except UserError as error:
                failures[server.name] = error

        await asyncio.gather(*map(add, servers))
        return Fleet(remotes, failures)

    async def close(self) -> None:
        for key in list(self._open):
            await self._close(key)

    async def _close(self, key: Login) -> None:
        remote, stack = self._open.pop(key)
        remote.connection.abort()
        await stack.aclose()


async def _answers(remote: Remote) -> bool:
    try:
        await asyncio.wait_for(remote.connection.run(":"), ANSWER)
    except LOST:
        return False
    return True
