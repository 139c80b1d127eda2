"""Files that a patch leaves on servers: one for the next run, and a metric for the monitors."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.exporters.api import MARK_PATCHED
from colonnade.model.recovery import UNFINISHED_PATCH
from colonnade.onhost.steps.unfinished import write_mark
from colonnade.remote.agent import ask
from colonnade.remote.fleet import Fleet

PROBLEM = "cannot be written to"


async def mark_begun(fleet: Fleet, server: str) -> None:
    await fleet.run_or_raise(lambda remote: ask(remote, write_mark, UNFINISHED_PATCH, "", PROBLEM), (server,))


async def unmark_begun(fleet: Fleet, server: str) -> None:
    """Remove the mark from a server on which nothing was changed."""
    await fleet.run_or_raise(lambda remote: ask(remote, write_mark, UNFINISHED_PATCH, None, PROBLEM), (server,))


async def mark_patched(fleet: Fleet, servers: Iterable[str]) -> None:
    await fleet.require(f"{MARK_PATCHED} && rm -f {UNFINISHED_PATCH}", PROBLEM, servers)
