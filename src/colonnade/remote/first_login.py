"""Lets the command line look at a site once, before a command does anything there."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from colonnade.remote.connection import Remote

checks: list[Callable[[Mapping[str, Remote]], Awaitable[None]]] = []
"""The first fleet of an operator gives them its connections. Each may raise UserError."""
