"""Renews the leases of a command's candidates, for as long as the command lives. docs/design/releases.md"""

from __future__ import annotations

import asyncio
import secrets
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass, field

from colonnade.errors import UserError
from colonnade.model.drain import Drain
from colonnade.model.site import Server
from colonnade.onhost.steps.candidates import LEASE_SECONDS
from colonnade.operations.deploy.servers.server_steps import AppServers

RENEW_EVERY = LEASE_SECONDS / 4


@dataclass
class Lease:
    """What keeps one server's candidate alive, and away from visitors."""

    drains: tuple[Drain, ...]
    is_running: bool = False
    """The candidate has started, and its approval has not been sent."""
    failure: UserError | None = None
    """Why it is not renewed any more."""
    lock: asyncio.Lock = field(default_factory=asyncio.Lock)
    """A renewal must not start the timer that the first hold is starting, or drain workers that have been let in."""


@dataclass(frozen=True)
class Leases:
    servers: AppServers
    command: str = field(default_factory=lambda: secrets.token_hex(8))
    """The name by which servers know this command's candidates."""
    held: dict[Server, Lease] = field(default_factory=dict)
    """Of each server that may have a candidate."""

    async def hold_back(self, server: Server, drains: tuple[Drain, ...], serving: tuple[Drain, ...]) -> None:
        """Keeps visitors from a candidate that is about to start. Undoes the drains `serving` first."""
        await self.stop_renewing(server)
        lease = self.held[server] = Lease(drains)
        async with lease.lock:
            await self.servers.hold_back(drains, serving)

    def note_started(self, server: Server) -> None:
        self.held[server].is_running = True

    async def stop_holding(self, server: Server) -> tuple[Drain, ...]:
        """Returns the drains of a candidate that has passed its checks, and renews them no more."""
        lease = self.held[server]
        async with lease.lock:
            drains, lease.drains = lease.drains, ()
        if lease.failure:
            raise lease.failure
        return drains

    async def stop_renewing(self, server: Server) -> None:
        if lease := self.held.get(server):
            async with lease.lock:
                lease.drains, lease.is_running = (), False

    @property
    def failure(self) -> UserError | None:
        return next((lease.failure for lease in self.held.values() if lease.failure), None)

    @asynccontextmanager
    async def renewing(self) -> AsyncIterator[None]:
        async def renew_forever() -> None:
            while True:
                await asyncio.sleep(RENEW_EVERY)
                await asyncio.gather(*(self._renew(server, lease) for server, lease in self.held.items()))

        renewal = asyncio.create_task(renew_forever())
        try:
            yield
        finally:
            renewal.cancel()

    async def _renew(self, server: Server, lease: Lease) -> None:
        """Renews the lease's drains and its running candidate. Stores an error in the lease instead of raising."""
        async with lease.lock:
            if lease.failure:
                return
            try:
                # In this order a candidate never outlives its drains.
                await self.servers.hold_back(lease.drains)
                if lease.is_running:
                    await self.servers.renew(server, self.command)
            except UserError as error:
                lease.failure = error
