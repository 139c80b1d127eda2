"""Lets the command line look at a site once, before a command does anything there."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from colonnade.remote.fleet import Fleet

checks: list[Callable[[Fleet], Awaitable[None]]] = []
"""They get a command's first fleet that has a connection. Each may raise UserError."""


async def run_checks(fleet: Fleet) -> None:
    while checks and fleet.remotes:
        await checks.pop()(fleet)
