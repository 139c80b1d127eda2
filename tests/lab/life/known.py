"""Faults of colonnade that a life finds, and that are not fixed yet.

A life goes on after such a fault. It fails if a step that should show the fault passes: then delete the entry.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from tests.lab.life.step import Step


@dataclass(frozen=True)
class KnownFault:
    name: str
    invariant: str
    """The only invariant that it breaks."""
    shows_in: Callable[[Step], bool]
    """The `undoing` of such a step must repair the site."""


KNOWN_FAULTS: tuple[KnownFault, ...] = ()
