"""Reads an app's releases and generations on one server. Changes nothing, except that it creates a folder."""

from __future__ import annotations

import os
import time
from collections.abc import Collection, Sequence
from typing import TypedDict

from colonnade.onhost.lib.answers import Document
from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.systemd import shown_by_systemd
from colonnade.onhost.lib.unit_names import first_name, is_worker, migration_unit, slot_of, supervised_unit
from colonnade.onhost.steps import app_settings, background, release_state, workers
from colonnade.onhost.steps.app_settings import (
    Settings,
    applied_name,
    describe_settings,
    folder_of,
    live_name,
)
from colonnade.onhost.steps.app_units import Generation, at_work, is_at_work
from colonnade.onhost.steps.candidates import read_candidate
from colonnade.onhost.steps.held import is_held
from colonnade.onhost.steps.release_state import (
    described,
    history,
    kept,
    loaded,
    one_at_a_time,
    pointed,
    root_of,
)
from colonnade.onhost.steps.unfinished import unfinished_changes
from colonnade.onhost.steps.worker_ports import unreachable_workers

Units = dict[str, tuple[str, int, str]]
"""By unit: its state, its restarts since it was started, and its release.

The state is systemd's ActiveState, or `waiting` for a predecessor, or `paused`, or `standby` without its lease.
"""


class SlotState(TypedDict):
    release: str
    settings: str
    retired: bool
    workers: Units


class Survey(TypedDict):
    current: str
    served: list[str]
    releases: dict[str, Document]
    generations: list[SlotState]
    processes: Units
    """The release is empty for an instance that is missing, or is not of the generation that has taken over.

    A job's timer that was stopped is among them.
    """
    has_candidate: bool
    is_held: bool
    live: Settings | None
    applied: Settings | None
    intent: Document | None
    history: list[Document]
    migrating: bool
    python: str
    machine: str
    now: float


class LiveApp(TypedDict):
    """What a plan needs to know."""

    settings: str
    is_whole: bool
    """One generation serves, none of its units was stopped by hand, and no `apply` has left the app unfinished."""
    copies: dict[str, int]
    """The count of each process in the live settings."""


@one_at_a_time()
def survey(app: str, generations: Sequence[Sequence[str]]) -> Survey | None:
    """Returns the app's releases and workers, or None if no apply has made the app's folders yet."""
    root, needed = root_of(app), ("releases", "workers") if generations else ("releases",)
    if not all(os.path.isdir(f"{root}/{folder}") for folder in needed):
        return None
    os.makedirs(f"{root}/layers", exist_ok=True)
    current, live = pointed(root, "current"), live_name(app)
    return {
        "current": current,
        "served": [pointed(root, name) for name in ("next", "last")],
        "releases": {name: described(f"{root}/releases/{name}") for name in kept(root)},
        "generations": [_slot(app, slot) for slot in range(len(generations))],
        "processes": _processes(app),
        "has_candidate": read_candidate(app) is not None,
        "is_held": is_held(app),
        "live": describe_settings(app, live, folder_of(app, live)),
        "applied": describe_settings(app, applied_name(app), app_settings.APPLIED),
        "intent": loaded(f"{root}/deploy.json"),
        "history": history(root),
        "migrating": is_at_work(migration_unit(app)),
        "python": release_state.PYTHON,
        "machine": release_state.MACHINE,
        "now": time.time(),
    }


@one_at_a_time()
def read_states(app: str, units: Sequence[str]) -> Units:
    """Reads the workers and processes of a slot. `units` has them as the spec names them, a worker first."""
    slot = slot_of(units[0])
    return _states(app, _units_in(app, units), workers.generation_in(app, slot).release)


@one_at_a_time()
def read_logs(app: str, units: Sequence[str], age: float) -> str:
    """Returns the last lines of the slot's units that have ended by themselves, or else of all its units.

    The lines are at most `age` seconds old.
    """
    since = time.time() - age
    states = _states(app, _units_in(app, units), "")
    ended = [unit for unit, (_, restarts, _) in states.items() if restarts]
    chosen = ended or list(states)
    matches = [word for unit in (*chosen, *map(supervised_unit, chosen)) for word in ("+", f"_SYSTEMD_UNIT={unit}")][1:]
    options = ["--namespace=*", "-q", "-o", "cat", "--no-pager", "-n", "20", f"--since=@{since:.0f}"]
    printed = run(["journalctl", *options, *matches]).stdout if chosen else ""
    return "".join(f"{line}\n" for line in unreachable_workers(list(states), bool(ended))) + printed


def live_apps() -> dict[str, LiveApp]:
    """Reads each app that has had a generation here."""
    names = os.listdir(release_state.ROOT) if os.path.isdir(release_state.ROOT) else ()
    apps = (name for name in sorted(names) if os.path.isdir(folder_of(name, "")))
    return {app: {"settings": live_name(app), "is_whole": _is_whole(app), "copies": _copies(app)} for app in apps}


def _copies(app: str) -> dict[str, int]:
    index = loaded(f"{folder_of(app, 'current')}/{app}.json") or {"processes": {}}
    return {name: process["count"] for name, process in index["processes"].items()}


def _is_whole(app: str) -> bool:
    """Returns whether the app needs no repair by `apply`: its units run, or a deploy is responsible for them."""
    if "apply" in unfinished_changes(app):
        return False
    # The next deploy or rollback deals with what an interrupted deploy has left, and a lease with a candidate.
    if os.path.exists(f"{root_of(app)}/deploy.json") or read_candidate(app):
        return True
    if not (generation := _taken_over(app)) or workers.serves(app, 1 - generation.slot):
        return False
    units = workers.units_of(app, generation, workers.expected_workers(app, generation))
    states = {**_states(app, units, generation.release), **_processes(app)}
    return all(release and state not in ("inactive", "failed") for state, _, release in states.values())


def _taken_over(app: str) -> Generation | None:
    """Returns the serving generation that has the live release and settings, or None."""
    live = (pointed(root_of(app), "current"), live_name(app))
    serving = (workers.generation_in(app, slot) for slot in (0, 1) if workers.serves(app, slot))
    return next(
        (
            generation
            for generation in serving
            if generation.settings and (generation.release, generation.settings) == live
        ),
        None,
    )


def _slot(app: str, slot: int) -> SlotState:
    """Returns the slot's release and settings, and the states of its workers."""
    _, release, settings = generation = workers.generation_in(app, slot)
    names = workers.expected_workers(app, generation) if settings else workers.workers_in(app, slot)
    states = _states(app, workers.units_of(app, generation, names), release)
    return {"release": release, "settings": settings, "retired": workers.is_retired(app, slot), "workers": states}


def _processes(app: str) -> Units:
    """Returns the states of the app's processes, with the expected units that are missing as inactive."""
    generation, recorded = _taken_over(app), background.processes_of(app)
    live_units = [unit for unit in recorded if recorded[unit] == generation]
    expected = background.expected_processes(app, generation.settings) if generation else ()
    timers = [unit for unit in background.job_units(app) if unit.endswith(".timer")]
    stopped = {*expected, *timers} - {*map(first_name, live_units), *at_work(timers)}
    missing: Units = dict.fromkeys(stopped, ("inactive", 0, ""))
    others = _states(app, recorded.keys() - live_units, "")
    return {**missing, **others, **_states(app, live_units, generation.release if generation else "")}


def _units_in(app: str, units: Sequence[str]) -> list[str]:
    """Returns the units of the workers and processes in the slot to which `units` belong."""
    slot = slot_of(units[0])
    processes = [unit for unit, generation in background.processes_of(app).items() if generation.slot == slot]
    if not workers.serves(app, slot):
        return processes
    return [*workers.units_of(app, workers.generation_in(app, slot), workers.workers_in(app, slot)), *processes]


def _states(app: str, units: Collection[str], release: str) -> Units:
    """Returns (state, restarts, release) for each unit."""
    is_paused, states = os.path.exists(background.pause_mark(app)), {}
    for unit, properties in shown_by_systemd([*units], "ActiveState,NRestarts,Job,StatusText").items():
        state, restarts = properties.get("ActiveState", ""), int(properties.get("NRestarts") or 0)
        if is_paused and not is_worker(app, unit):
            state = "paused"
        elif state == "inactive" and properties.get("Job"):
            state = "waiting"
        elif state == "active" and properties.get("StatusText") == "standby":
            state = "standby"
        states[unit] = (state, restarts, release)
    return states
