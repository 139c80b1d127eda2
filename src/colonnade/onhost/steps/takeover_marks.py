"""Reads and writes the marks from which an interrupted takeover goes on."""

from __future__ import annotations

from typing import TypedDict

from colonnade.onhost.lib.standby_paths import CHOSEN, UNFINISHED_TAKEOVER
from colonnade.onhost.steps.release_state import text
from colonnade.onhost.steps.unfinished import write_mark


class Choice(TypedDict):
    """What the follower had replayed when a takeover chose its server as the primary."""

    timeline: int
    replayed: float
    """Unix time of the last replayed commit, or 0."""


def write_stage(stage: str | None) -> None:
    """Marks how far the takeover has come. None removes the mark."""
    write_mark(UNFINISHED_TAKEOVER, stage, "the state of the takeover cannot be recorded")


def write_choice(choice: Choice | None) -> None:
    """Marks this server as the chosen primary. None removes the mark."""
    line = f"{choice['timeline']} {choice['replayed']}" if choice else None
    write_mark(CHOSEN, line, "the choice of the primary cannot be recorded")


def read_choice() -> Choice | None:
    if not (words := text(CHOSEN).split()):
        return None
    return {"timeline": int(words[0]), "replayed": float(words[1])}
