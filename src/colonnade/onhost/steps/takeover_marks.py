"""Reads and writes the marks from which an interrupted takeover goes on. A mark survives a power cut."""

from __future__ import annotations

import os
from typing import TypedDict

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.files import flush, remove, write_atomically
from colonnade.onhost.lib.standby_paths import CHOSEN, UNFINISHED_TAKEOVER
from colonnade.onhost.steps.release_state import text


class Choice(TypedDict):
    """What the follower had replayed when a takeover chose its server as the primary."""

    timeline: int
    replayed: float
    """Unix time of the last replayed commit, or 0."""


def write_stage(stage: str | None) -> None:
    """Marks how far the takeover has come. None removes the mark."""
    _write(UNFINISHED_TAKEOVER, stage, "the state of the takeover cannot be recorded")


def write_choice(choice: Choice | None) -> None:
    """Marks this server as the chosen primary. None removes the mark."""
    line = f"{choice['timeline']} {choice['replayed']}" if choice else None
    _write(CHOSEN, line, "the choice of the primary cannot be recorded")


def read_choice() -> Choice | None:
    if not (words := text(CHOSEN).split()):
        return None
    return {"timeline": int(words[0]), "replayed": float(words[1])}


def _write(path: str, line: str | None, problem: str) -> None:
    """Writes a mark durably, or removes it if `line` is empty. Raises Failed with `problem` if that fails."""
    try:
        if line:
            write_atomically(path, f"{line}\n")
        else:
            remove(path)
            flush(os.path.dirname(path))
    except OSError as error:
        raise Failed(problem, str(error)) from error
