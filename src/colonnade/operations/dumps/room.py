"""Keeps a load from filling a disk. Each database server gets the new database beside the old database."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Coroutine
from dataclasses import dataclass
from typing import Any, TypeVar

from colonnade.components.shared.disks import FULL
from colonnade.errors import UserError
from colonnade.model.site import Role
from colonnade.onhost.lib.sizes import format_size
from colonnade.onhost.lib.time_limit import wait_at_most
from colonnade.operations.session import Session
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet

Loaded = TypeVar("Loaded")

# Seconds between two looks at the disks, and for a server's answer.
INTERVAL, PATIENCE = 2.0, 10.0
MORE_ROOM = "free some space or give the server a larger disk, then run the command again"


def missing_bytes(free: int, disk: int, needed: int) -> int:
    """Returns how many bytes a disk lacks to take `needed` more bytes without being full."""
    return max(0, needed + int(FULL * disk) - free)


@dataclass(frozen=True)
class Room:
    """The disks of the database servers. A server that does not answer stops no load."""

    databases: Fleet
    data: str
    """PostgreSQL's folder."""

    async def require(self, needed: int = 0) -> None:
        """Raises UserError unless each server can take so many more bytes."""
        disks, _ = await self.databases.run_on(self._measure)
        for server, disk in disks.items():
            if disk and (missing := missing_bytes(*disk, needed)):
                lack = f"lacks {format_size(missing)} for a new database of {format_size(needed)}"
                problem = lack if needed else f"has no room for the new database: {format_size(disk[0])} are free"
                raise UserError(server, f"{problem}; nothing was changed", MORE_ROOM)

    async def watch(self, load: Coroutine[Any, Any, Loaded], *reports: Callable[[], Awaitable[None]]) -> Loaded:
        """Runs the load, and returns its result. Cancels the load and raises UserError when a disk is nearly full.

        The reports run at each look at the disks.
        """
        task = asyncio.create_task(load)
        try:
            while not task.done():
                await asyncio.wait([task], timeout=INTERVAL)
                await asyncio.gather(self.require(), *(report() for report in reports))
            return task.result()
        finally:
            task.cancel()
            await asyncio.gather(task, return_exceptions=True)

    async def _measure(self, remote: Remote) -> tuple[int, int] | None:
        """Returns the free bytes and the size of the server's disk, or None without an answer."""
        try:
            result = await wait_at_most(remote.run(f"df -B1 --output=avail,size {self.data}"), PATIENCE)
        except TimeoutError:
            return None
        if result.status:
            return None
        free, size = map(int, result.text.split()[-2:])
        return free, size


def room_of(session: Session, fleet: Fleet) -> Room:
    names = fleet.reached(session.site.with_role(Role.DB))
    return Room(Fleet({name: fleet.remotes[name] for name in names}), session.layout().postgres.data)
