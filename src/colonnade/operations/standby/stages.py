"""Marks how far a takeover has come, so that the same command goes on from there."""

from __future__ import annotations

from colonnade.onhost.lib.standby_paths import UNFINISHED_TAKEOVER
from colonnade.operations.standby.situation import Stage
from colonnade.remote.fleet import Fleet


async def mark_stage(fleet: Fleet, stage: Stage | None) -> None:
    """Marks the stage on all servers. None removes the mark."""
    path = UNFINISHED_TAKEOVER
    change = f"echo {stage} >{path}.new && sync {path}.new && mv {path}.new {path}" if stage else f"rm -f {path}"
    await fleet.require(f"{change} && sync /etc/colonnade", "the state of the takeover cannot be recorded")
