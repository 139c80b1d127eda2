"""Marks how far a takeover has come, so that the same command goes on from there."""

from __future__ import annotations

from enum import StrEnum

from colonnade.onhost.standby_paths import UNFINISHED_TAKEOVER
from colonnade.remote.fleet import Fleet


class Stage(StrEnum):
    """In their order. The record in the bucket changes between BEGUN and DATABASE_RUNS."""

    HANDS_OVER = "hands-over"
    """On the site that has served."""
    BEGUN = "begun"
    DATABASE_RUNS = "database-runs"
    """Apps may have written since, so the database must not be promoted again."""


async def read_stage(fleet: Fleet) -> Stage | None:
    answers = await fleet.require(f"cat {UNFINISHED_TAKEOVER} 2>/dev/null || true", "cannot be asked")
    words = {answer.decode().strip() for answer in answers.values()}
    return next((stage for stage in reversed(Stage) if stage in words), None)


async def mark_stage(fleet: Fleet, stage: Stage | None) -> None:
    """Marks the stage on all servers. None removes the mark."""
    path = UNFINISHED_TAKEOVER
    change = f"echo {stage} >{path}.new && sync {path}.new && mv {path}.new {path}" if stage else f"rm -f {path}"
    await fleet.require(f"{change} && sync /etc/colonnade", "the state of the takeover cannot be recorded")
