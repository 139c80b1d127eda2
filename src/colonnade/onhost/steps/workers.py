"""Keeps an app's workers on one server, in two slots: `1`, `2`, … and `1b`, `2b`, …

In the app's folder, `workers/NAME` links to a worker's release and `workers/NAME.settings` to its settings.
`workers/NAME.retired` says that the worker only finishes what it has begun.
On a server that runs no workers of the app, the links of the first worker still stand for the slot, without a unit.
"""

from __future__ import annotations

import os
import re
from collections.abc import Sequence
from contextlib import suppress
from subprocess import TimeoutExpired

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.files import write_atomically
from colonnade.onhost.lib.transient_units import unit_command
from colonnade.onhost.lib.unit_names import SUFFIXES, AppUnit, ending_unit, instance_name, is_worker, slot_of
from colonnade.onhost.steps.app_settings import index_of
from colonnade.onhost.steps.app_units import Generation, at_work, remove_ended, write_unit, written_units
from colonnade.onhost.steps.release_state import discard, link, pointed, root_of

# Seconds in which dismissed workers can stop by themselves.
LAST_REQUESTS = 10


def workers_in(app: str, slot: int) -> list[str]:
    """Returns the names of the workers that the slot has on this server, in numerical order."""
    folder = f"{root_of(app)}/workers"
    names = os.listdir(folder) if os.path.isdir(folder) else ()
    return sorted((name for name in names if re.fullmatch(rf"\d+{SUFFIXES[slot]}", name)), key=lambda n: (len(n), n))


def expected_workers(app: str, generation: Generation) -> list[str]:
    """Returns the names of the workers that the generation's settings ask for."""
    count = max(1, index_of(app, generation.settings)["workers"])
    return [instance_name(number, generation.slot) for number in range(1, count + 1)]


def worker_units(app: str, names: Sequence[str]) -> list[str]:
    return [AppUnit(app, instance=name).service for name in names]


def units_of(app: str, generation: Generation, names: Sequence[str]) -> list[str]:
    """Returns the units of these workers of a generation, or none if the generation has no workers on this server."""
    has_workers = not generation.settings or index_of(app, generation.settings)["workers"]
    return worker_units(app, names if has_workers else ())


def generation_in(app: str, slot: int) -> Generation:
    """Returns what a slot has. The release is empty if the slot rests."""
    first = f"workers/{instance_name(1, slot)}"
    release = pointed(root_of(app), first)
    return Generation(slot, release, pointed(root_of(app), f"{first}.settings") if release else "")


def is_retired(app: str, slot: int) -> bool:
    """Returns whether the slot's workers are marked as retired."""
    return os.path.exists(f"{root_of(app)}/workers/{instance_name(1, slot)}.retired")


def serves(app: str, slot: int) -> bool:
    """Returns whether the slot has a release and is not retired."""
    return bool(generation_in(app, slot).release) and not is_retired(app, slot)


def place_workers(app: str, generation: Generation, names: Sequence[str], fresh: bool) -> None:
    """Fills a slot, and starts nothing. Without `fresh`, workers that the slot has of this generation stay."""
    slot = generation.slot
    run(["systemctl", "stop", ending_unit(app, slot)])
    # Retired workers may have ended since the survey.
    if fresh or generation_in(app, slot) != generation or workers_in(app, slot) != list(names):
        kill_workers(app, slot)
    for name in names:
        link_worker(app, generation, name)
        discard(f"{root_of(app)}/workers/{name}.retired")


def link_worker(app: str, generation: Generation, name: str) -> None:
    """Gives a worker its generation."""
    path = f"{root_of(app)}/workers/{name}"
    conditions = (f"ConditionPathExists={file}" for file in (path, f"{path}.settings", f"!{path}.retired"))
    for unit in units_of(app, generation, [name]):
        write_unit(app, generation, unit, conditions)
    link(f"{path}.settings", f"../settings/{generation.settings}")
    link(path, f"../releases/{generation.release}")


def stop_workers(app: str, slot: int, within: float | None = None) -> None:
    """Stops the workers of a slot, and waits for that. They keep their units, so a way back can start them again."""
    if running := at_work(worker_units(app, workers_in(app, slot))):
        run(["systemctl", "stop", *running], timeout=within)


def dismiss_workers(app: str, slot: int) -> None:
    """Ends workers that have no visitors, and waits for that. A worker that hangs is killed, unless it has a disk."""
    settings = generation_in(app, slot).settings
    has_disk = settings and index_of(app, settings).get("has_disk")
    run(["systemctl", "stop", ending_unit(app, slot)])
    with suppress(TimeoutExpired):
        stop_workers(app, slot, None if has_disk else LAST_REQUESTS)
    kill_workers(app, slot)


def end_workers(app: str, slot: int, end: Sequence[str]) -> None:
    """Starts the command `end`, which lets the workers finish what they have begun, and does not wait for it."""
    names, unit = workers_in(app, slot), ending_unit(app, slot)
    if not names:
        return
    for name in names:
        write_atomically(f"{root_of(app)}/workers/{name}.retired", b"")
    run(["systemctl", "stop", unit])
    done = run(unit_command(f"--unit={unit}", *end, *names))
    if done.returncode:
        raise Failed("the old workers could not be ended", done.stdout)


def kill_workers(app: str, slot: int) -> None:
    """Kills the workers of a slot, and removes their links and units."""
    names = workers_in(app, slot)
    if running := at_work(worker_units(app, names)):
        # The stop comes first, so that nothing starts them again.
        run(["systemctl", "stop", "--no-block", *running])
        run(["systemctl", "kill", "--signal=SIGKILL", *running])
        run(["systemctl", "stop", *running])
    # The first worker last: its link stands for the slot.
    for name in reversed(names):
        for suffix in ("", ".settings", ".retired"):
            discard(f"{root_of(app)}/workers/{name}{suffix}")
    remove_ended([unit for unit in written_units(app) if is_worker(app, unit) and slot_of(unit) == slot])
