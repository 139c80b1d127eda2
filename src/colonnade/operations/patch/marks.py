"""Files that a patch leaves on servers: one for the next run, and a metric for the monitors."""

from __future__ import annotations

from collections.abc import Collection

from colonnade.components.exporters.api import MARK_PATCHED
from colonnade.model.recovery import UNFINISHED_PATCH
from colonnade.remote.fleet import Fleet
from colonnade.remote.marks import set_mark

PROBLEM = "cannot be written to"


async def mark_begun(fleet: Fleet, server: str) -> None:
    await set_mark(fleet, UNFINISHED_PATCH, "", PROBLEM, (server,))


async def unmark_begun(fleet: Fleet, server: str) -> None:
    """Remove the mark from a server on which nothing was changed."""
    await set_mark(fleet, UNFINISHED_PATCH, None, PROBLEM, (server,))


async def mark_patched(fleet: Fleet, servers: Collection[str]) -> None:
    await fleet.require(MARK_PATCHED, PROBLEM, servers)
    await set_mark(fleet, UNFINISHED_PATCH, None, PROBLEM, servers)
