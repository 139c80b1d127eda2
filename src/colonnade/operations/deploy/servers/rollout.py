"""Decides how servers come to a generation: in which order, in which slot, and with which checks. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.site import Server, part_on, runs_on
from colonnade.operations.deploy.record.fleet_state import Generation, ServerAppState

# The way back may take this many times `start`: that generation was healthy before, and there is no alternative.
PATIENCE = 3


@dataclass(frozen=True)
class Goal:
    """What a command changes, by server."""

    target: Mapping[str, Generation]
    base: Mapping[str, Generation]
    """What each server goes back to. The release is empty where none was live."""
    again: bool = False
    """The target starts anew also where it runs already."""
    process: str = ""
    """Only this process starts anew."""


@dataclass(frozen=True)
class Checks:
    """What a generation must pass to be approved."""

    start: float
    """Seconds until its workers must be healthy."""
    canary: float = 0
    """Seconds that they must go on doing so."""
    judge_pages: bool = False
    """Pages of `warm` that answer with an error fail the generation."""
    judge_processes: bool = False
    watch: float = 0
    """Seconds for which its workers then serve beside the old workers, and must not fail more often."""

    @property
    def of_way_back(self) -> Checks:
        return Checks(PATIENCE * self.start)


@dataclass(frozen=True)
class Turn:
    """One server's place in a rolling update."""

    server: Server
    checks: Checks
    settles: bool = False
    """No server before it has tried its processes, so they settle before it takes over. Others do in the end."""
    next: Server | None = None
    """Its workers start while this server is watched."""


@dataclass(frozen=True)
class Switch:
    """The change of one server to a generation: the slot that it uses, and what has to start."""

    state: ServerAppState
    slot: int
    generation: Generation
    fresh: bool
    """Its workers have to start. Otherwise they run there already."""
    is_candidate: bool
    """It is withdrawn unless it is approved. Otherwise it serves already, or is empty."""
    process: str = ""

    @property
    def server(self) -> Server:
        return self.state.server

    @property
    def has_predecessor(self) -> bool:
        """Returns whether the other slot has workers that this generation replaces."""
        return not self.process and bool(self.state.slots[1 - self.slot].generation.release)

    @property
    def recalls_workers(self) -> bool:
        """Returns whether retired workers that still run are to serve again."""
        return not self.fresh and self.state.slots[self.slot].retired

    @property
    def waits_for_requests(self) -> bool:
        """Returns whether the slot's retired workers may finish their requests first. A new release does not wait."""
        is_used = bool(self.state.slots[self.slot].generation.release)
        return self.fresh and is_used and not self.process and self.generation.release == self.state.current


def turns(app: App, states: Sequence[ServerAppState], goal: Goal, checks: Checks) -> list[Turn]:
    """Returns a turn for each server that has to change. The canary comes first, and is a server with workers."""
    for state in () if goal.process else states:
        if state.has_workers(goal.target[state.server.name]) and not runs_on(state.server, app):
            problem = f"has workers of {app.spec_name} that the spec has moved elsewhere, so they cannot be checked"
            raise UserError(state.server.name, problem, "colonnade apply")
    changing = (state.server for state in states if goal.again or not state.runs(goal.target[state.server.name]))
    servers = sorted(changing, key=lambda server: not runs_on(server, app))
    untried, result = set(app.processes), list[Turn]()
    for server in servers:
        processes = untried.intersection(part_on(server, app).processes)
        untried -= processes
        if result:
            settles = checks.judge_processes and bool(processes or goal.process)
            result.append(Turn(server, replace(checks, canary=0, watch=0), settles))
        else:
            following = servers[1] if checks.canary and servers[1:] else None
            result.append(Turn(server, checks, checks.judge_processes, following))
    return result


def forward(state: ServerAppState, goal: Goal, early: Switch | None = None) -> Switch:
    """Returns the switch to the server's target. `early` is the switch whose workers have started ahead of its turn."""
    target = goal.target[state.server.name]
    if early:
        return replace(early, state=state, fresh=not state.slots[early.slot].runs(target))
    if goal.again:
        return Switch(state, 1 - state.serving, target, fresh=True, is_candidate=True, process=goal.process)
    slot = state.slot_for(target, goal.base[state.server.name])
    return _switch(state, slot, target)


def back(state: ServerAppState, goal: Goal, failed: int) -> Switch:
    """Returns the switch to the server's base, after the target has started in the slot `failed`."""
    base = goal.base[state.server.name]
    for slot in (1 - failed, failed):
        if state.slots[slot].serves and state.slots[slot].generation == base:
            return Switch(state, slot, base, fresh=False, is_candidate=False)
    return _switch(state, failed if state.slots[1 - failed].serves else 1 - failed, base)


def _switch(state: ServerAppState, slot: int, generation: Generation) -> Switch:
    fresh = not state.slots[slot].runs(generation)
    is_candidate = bool(generation.release) and (fresh or not state.slots[slot].serves)
    return Switch(state, slot, generation, fresh, is_candidate)
