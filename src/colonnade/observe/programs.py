"""Reads the workers, processes and jobs of apps from the app servers."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.observe.detached import read_lists
from colonnade.onhost.steps.app_programs import Program, list_programs
from colonnade.remote.agent import ask
from colonnade.remote.fleet import Fleet


@dataclass(frozen=True)
class Programs:
    apps: Sequence[App]
    listed: tuple[tuple[str, Program], ...] = ()
    """With their servers."""
    failures: tuple[UserError, ...] = ()
    """Of the servers that have a connection, and gave no list."""


async def read_programs(fleet: Fleet, servers: Iterable[str], apps: Sequence[App], patience: float) -> Programs:
    names, late = [app.name for app in apps], "does not list its workers, processes and jobs in time"
    return Programs(
        apps, *await read_lists(fleet, servers, lambda remote: ask(remote, list_programs, names), patience, late)
    )
