"""Binds a command of `exec` to the release and the settings that are live here: a deploy may come while it runs."""

from __future__ import annotations

import os
from collections.abc import Sequence
from typing import TypedDict

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.role_names import reserve_of
from colonnade.onhost.steps.app_settings import live_name, pinned
from colonnade.onhost.steps.release_state import pointed, root_of


class Reserve(TypedDict):
    """How a command reaches the reserved connections to the database, if the app has used up its own."""

    choose_role: str
    """The program that says whether it has."""
    variables: str


class CommandUnit(TypedDict):
    """The unit in which a command runs, with paths that lead through the link `current`."""

    start: Sequence[str]
    """The words before the command."""
    properties: Sequence[str]
    reserve: Reserve


class LiveCommand(TypedDict):
    release: str
    command: list[str]
    properties: list[str]


def bind_to_live(app: str, command: Sequence[str], properties: Sequence[str], reserve: Reserve) -> LiveCommand:
    """Returns the command and its unit's properties with the paths of the live generation."""
    release, settings = pointed(root_of(app), "current"), live_name(app)
    if not release:
        raise Failed(f"{app} has no release there yet")
    if _needs_reserve(app, reserve["choose_role"]):
        properties = (*properties, f"EnvironmentFile=-{reserve['variables']}")
    return {
        "release": release,
        "command": [pinned(app, word, release, settings) for word in command],
        "properties": [pinned(app, line, release, settings) for line in properties],
    }


def _needs_reserve(app: str, choose_role: str) -> bool:
    return os.access(choose_role, os.X_OK) and reserve_of(app) in run([choose_role, app]).stdout.splitlines()
