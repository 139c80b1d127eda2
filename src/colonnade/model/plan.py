"""Design minus Actual: what will be done, in order, and what each step does to the service."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Literal, NotRequired, TypedDict

from colonnade.model.stored_data import DataNote
from colonnade.model.upgrade import Upgrade
from colonnade.onhost.steps.plan_steps import ServerStep

PREPARE = "prepare"
PROGRAMS = "programs"
"""Phase in which servers get executables that Debian does not have."""
RELEASE = "release"
"""Phase in which servers that are new get what the others serve already."""
GENERATION = "generation"
"""Phase in which apps get their applied settings. All that their health gate passes through is in place by then."""
RETIRE = "retire"
"""The last phase: what has left the design is stopped once nothing refers to it."""


class SendProgram(TypedDict):
    """Has the fields of `Program` in model/resources.py."""

    op: Literal["program"]
    component: str
    path: str
    requirement: str
    executable: str
    machine: str
    sha256: str


class CopyRelease(TypedDict):
    op: Literal["ship"]
    source: str
    app: str
    release: str
    parts: Sequence[str]
    more_follows: NotRequired[bool]
    """Other parts follow for the same server, so the release must not become current yet."""


class CopyStateFiles(TypedDict):
    op: Literal["ship-marks"]
    source: str
    paths: Sequence[str]


class NewGeneration(TypedDict):
    op: Literal["generation"]
    app: str


class NoStep(TypedDict):
    """Marks a line of the plan that other code carries out, such as a drain."""

    op: Literal["none"]


Step = ServerStep | SendProgram | CopyRelease | CopyStateFiles | NewGeneration | NoStep


@dataclass(frozen=True)
class Change:
    """One line of a plan: a step on one server."""

    server: str
    component: str
    action: str
    """add, change, remove, install, start, restart, reload, stop, run, remember, send, ship, drain, forget."""
    target: str
    effect: str = "none"
    diff: str = field(default="", repr=False)
    stops: bool = False
    """The component stops serving on this server for a moment."""
    first: bool = False
    """No unit of the component has served on this server: a change interrupts nothing."""
    step: Step = field(default_factory=lambda: NoStep(op="none"), repr=False)
    last: bool = False
    """It waits until all servers have the other changes of its phase."""

    @property
    def is_noticed(self) -> bool:
        """Return whether it interrupts the site. A component says that it does not with `Unit.effect`."""
        return self.stops and not self.effect.startswith("none")


@dataclass(frozen=True)
class LastApply:
    """What made the servers as they are, compared with what plans now."""

    colonnade: str
    """Its version then."""
    spec_changed: bool


@dataclass(frozen=True)
class Plan:
    """Changes by phase and server; an empty plan changes nothing."""

    phases: tuple[tuple[str, ...], ...]
    """Components of each phase; the first phase is PREPARE alone."""
    changes: tuple[Change, ...]
    last_apply: LastApply | None = None
    """None before the first apply has ended, and after one by a colonnade that did not record it."""
    data_notes: tuple[DataNote, ...] = ()
    """What the changes do to data."""
    upgrade: Upgrade = field(default_factory=Upgrade)

    @property
    def fresh(self) -> bool:
        """Returns whether nothing that the plan changes has ever served."""
        return not self.last_apply and all(change.first for change in self.changes)

    def of(self, phase: tuple[str, ...]) -> dict[str, tuple[Change, ...]]:
        """Returns the changes of one phase by server, in the order of the servers."""
        by_component: dict[str, list[Change]] = {}
        for change in self.changes:
            if change.component in phase:
                by_component.setdefault(change.server, []).append(change)
        return {server: tuple(changes) for server, changes in by_component.items()}
