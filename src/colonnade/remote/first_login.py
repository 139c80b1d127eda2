"""Lets the command line look at a site once, before a command does anything there."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from colonnade.remote.fleet import Fleet

checks: list[Callable[[Fleet], Awaitable[None]]] = []
"""The first fleet of an operator runs them. Each may raise UserError."""
