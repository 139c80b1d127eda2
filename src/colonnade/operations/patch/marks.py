"""Files that a patch leaves on servers: one for the next run, and a metric for the monitors."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.exporters.api import MARK_PATCHED
from colonnade.remote.fleet import Fleet

BEGUN = "/var/lib/colonnade-patch"
"""File on a server from the beginning of its patch until it has succeeded."""
PROBLEM = "cannot be written to"


async def mark_begun(fleet: Fleet, server: str) -> None:
    await fleet.require(f"touch {BEGUN}", PROBLEM, (server,))


async def unmark_begun(fleet: Fleet, server: str) -> None:
    """Remove the mark from a server on which nothing was changed."""
    await fleet.require(f"rm -f {BEGUN}", PROBLEM, (server,))


async def mark_patched(fleet: Fleet, servers: Iterable[str]) -> None:
    await fleet.require(f"{MARK_PATCHED} && rm -f {BEGUN}", PROBLEM, servers)
