"""Starts and ends an app's processes and jobs on one server.

An instance of a process is named like `colonnade-web-queue@1`. While that instance finishes its work, its successor is
`@1b`, then `@1c`. The file `processes/UNIT` in the app's folder names its generation, until it is asked to end.
"""

from __future__ import annotations

import os
from collections.abc import Iterable

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.files import write_atomically
from colonnade.onhost.lib.systemd import shown_by_systemd
from colonnade.onhost.lib.unit_names import SUFFIXES, AppUnit, first_name, parse_unit
from colonnade.onhost.steps import app_units
from colonnade.onhost.steps.app_settings import index_of
from colonnade.onhost.steps.app_units import Generation, ask_to_stop, remove_ended, write_unit, written_units
from colonnade.onhost.steps.release_state import discard, root_of, text
from colonnade.onhost.steps.schedules import record_schedule


def pause_mark(app: str) -> str:
    """Returns the path of the file that keeps the app's processes and jobs from starting."""
    return f"{root_of(app)}/paused"


def processes_of(app: str) -> dict[str, Generation]:
    """Returns the instances that are meant to run, by unit."""
    folder = f"{root_of(app)}/processes"
    units = (name for name in sorted(os.listdir(folder)) if name.endswith(".service")) if os.path.isdir(folder) else ()
    records = {unit: text(f"{folder}/{unit}").split() for unit in units}
    return {unit: Generation(int(words[0]), words[1], words[2]) for unit, words in records.items() if words}


def instances(app: str, process: str, units: Iterable[str]) -> list[str]:
    """Returns those of `units` that are instances of the process."""
    return [unit for unit in units if unit.startswith(AppUnit(app, process, "").stem)]


def expected_processes(app: str, settings: str) -> list[str]:
    """Returns the names of the process units that these settings ask for."""
    counts = {name: process["count"] for name, process in index_of(app, settings)["processes"].items()}
    return [AppUnit(app, name, str(n)).service for name, count in counts.items() for n in range(1, count + 1)]


def record_process(app: str, unit: str, generation: Generation) -> None:
    os.makedirs(f"{root_of(app)}/processes", mode=0o700, exist_ok=True)
    write_atomically(f"{root_of(app)}/processes/{unit}", " ".join(map(str, generation)), 0o600)


def end_processes(app: str, units: Iterable[str]) -> None:
    """Asks these instances to finish their work and end, and does not wait for that."""
    for unit in units:
        discard(f"{root_of(app)}/processes/{unit}")
    # Also those that an interrupted step has not asked yet.
    unwanted = {unit for unit in written_units(app) if parse_unit(unit).is_process} - set(processes_of(app))
    remove_ended(unwanted)
    ask_to_stop(sorted(unwanted.intersection(written_units(app))))


def write_processes(app: str, generation: Generation, only: str = "") -> list[str]:
    """Writes the units that a generation lacks, and returns all its units. Ends those that they must not overlap."""
    for name, process in index_of(app, generation.settings)["processes"].items():
        if only not in ("", name):
            continue
        of_generation = instances(app, name, units_of(app, generation))
        if not process["overlap"]:
            end_processes(app, set(instances(app, name, processes_of(app))) - set(of_generation))
        # systemd lets a unit that stops go before a unit that starts after it.
        before = (
            () if process["overlap"] else sorted(set(instances(app, name, written_units(app))) - set(of_generation))
        )
        for number in range(1, process["count"] + 1):
            if AppUnit(app, name, str(number)).service not in map(first_name, of_generation):
                write_process(app, generation, _free_name(app, name, number), before)
    return units_of(app, generation)


def units_of(app: str, generation: Generation) -> list[str]:
    """Returns the process units that belong to the generation."""
    return [unit for unit, owner in processes_of(app).items() if owner == generation]


def write_process(app: str, generation: Generation, unit: str, after: Iterable[str] = ()) -> None:
    """Writes the process's unit, and records its generation."""
    conditions = (f"ConditionPathExists={root_of(app)}/processes/{unit}", f"ConditionPathExists=!{pause_mark(app)}")
    write_unit(app, generation, unit, (*conditions, *(f"After={other}" for other in after)), parse_unit(unit).number)
    record_process(app, unit, generation)


def replace_instances(app: str, units: Iterable[str]) -> None:
    """Gives running instances successors of their own generation, which work while those instances finish."""
    recorded, replaced, successors = processes_of(app), list[str](), list[str]()
    states = shown_by_systemd([unit for unit in units if unit in recorded], "ActiveState")
    # An instance that a command is stopping gets no successor.
    for unit in [unit for unit, state in states.items() if state.get("ActiveState") == "active"]:
        generation, parts = recorded[unit], parse_unit(unit)
        if not index_of(app, generation.settings)["processes"][parts.name]["overlap"]:
            run(["systemctl", "try-restart", "--no-block", unit])
        elif unit not in successors:
            # An interrupted call may have written the successor already.
            twins = (other for other in recorded if other != unit and first_name(other) == first_name(unit))
            successor = next(twins, "") or _free_name(app, parts.name, parts.number)
            write_process(app, generation, successor)
            successors.append(successor)
            replaced.append(unit)
    if successors:
        app_units.reload_systemd()
        app_units.start(successors, wait=False)
        end_processes(app, replaced)


def _free_name(app: str, process: str, number: int) -> str:
    """Returns an unused unit name for an instance of the process. Raises Failed if old copies have all names."""
    taken = written_units(app)
    for suffix in SUFFIXES:
        if (unit := AppUnit(app, process, f"{number}{suffix}").service) not in taken:
            return unit
    raise Failed(f"{len(SUFFIXES)} earlier generations of {process} are still finishing their work")


def job_units(app: str) -> list[str]:
    """Returns the services and timers of the app's jobs."""
    return [unit for unit in written_units(app) if parse_unit(unit).instance is None]


def write_jobs(app: str, generation: Generation) -> None:
    """Makes later runs of jobs those of this generation. A run that has begun goes on as it is."""
    jobs = index_of(app, generation.settings)["jobs"] if generation.release else []
    services, timers = [AppUnit(app, job).service for job in jobs], [AppUnit(app, job).timer for job in jobs]
    removed = [unit for unit in job_units(app) if unit not in (*services, *timers)]
    if stopping := [unit for unit in removed if unit.endswith(".timer")]:
        run(["systemctl", "stop", *stopping])
    remove_ended(removed)
    for job in jobs:
        record_schedule(app, job, generation.settings)
    for unit in services:
        write_unit(app, generation, unit, [f"ConditionPathExists=!{pause_mark(app)}"])
    for unit in timers:
        write_unit(app, generation, unit)
    if jobs or removed:
        app_units.reload_systemd()
    # Even the start of a timer that runs would wait for its job, if that is stopping.
    app_units.start(sorted(set(timers) - set(app_units.at_work(timers))))
