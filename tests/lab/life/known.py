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


KNOWN_FAULTS = (
    KnownFault(
        "a release whose process keeps crashing goes live",
        "processes",
        lambda step: step.name == "bad-deploy" and step.arguments["flaw"] == "process",
    ),
    KnownFault(
        "apply waits 60 s for a worker, whatever `start` says",
        "finishes",
        lambda step: step.name == "set-variable" and step.is_slow,
    ),
)
