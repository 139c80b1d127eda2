"""Stops an app's processes and jobs on one server: for maintenance, before a reboot, or for good."""

from __future__ import annotations

import os
import shutil
import time

from colonnade.onhost.lib.answers import Failed, reply
from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.files import rename, write_atomically
from colonnade.onhost.lib.metrics import Sample
from colonnade.onhost.lib.unit_names import ending_unit, is_worker, parse_unit
from colonnade.onhost.steps import app_units, background, detached, workers
from colonnade.onhost.steps.app_settings import folder_of
from colonnade.onhost.steps.app_units import ask_to_stop, at_work, written_units
from colonnade.onhost.steps.held import is_held
from colonnade.onhost.steps.plan_steps import StopApp
from colonnade.onhost.steps.release import publish_metric
from colonnade.onhost.steps.release_state import discard, one_at_a_time, root_of
from colonnade.onhost.steps.waiting import operator_is_gone

# Seconds between two looks at units that are stopping.
LOOK_EVERY = 0.5


@one_at_a_time()
def pause(app: str) -> list[str]:
    """Keeps processes and jobs from starting, and asks those that run to stop. Returns the units that still run."""
    _mark_paused(app)
    running = at_work([unit for unit in _without_workers(app) if unit.endswith(".service")])
    ask_to_stop(running)
    return running


@one_at_a_time()
def hold_jobs(app: str) -> list[str]:
    """Begins a pause, and stops nothing: no process or job starts any more. Returns the jobs that still run."""
    _mark_paused(app)
    return at_work([unit for unit in background.job_units(app) if unit.endswith(".service")])


def _mark_paused(app: str) -> None:
    """Writes the app's pause mark unless it exists."""
    if not os.path.exists(background.pause_mark(app)):
        write_atomically(background.pause_mark(app), b"paused\n")
        measure_pause(app)


@one_at_a_time()
def resume(app: str) -> int | None:
    """Ends a pause, and returns the slot whose processes it has started.

    Returns None if there was no pause, if the server is behind, or if `finish_resume` has followed since.
    """
    if os.path.exists(background.pause_mark(app)):
        # A job counts as missed from the time of its timer's file on.
        for unit in background.job_units(app):
            os.utime(f"{app_units.UNITS}/{unit}")
        rename(background.pause_mark(app), _resume_mark(app))
    if not os.path.exists(_resume_mark(app)):
        return None
    measure_pause(app)
    app_units.reload_systemd()
    if is_held(app):
        discard(_resume_mark(app))
        return None
    app_units.start(background.processes_of(app), wait=False)
    return int(workers.serves(app, 1))


@one_at_a_time()
def finish_resume(app: str) -> None:
    """Notes that the processes have stayed up after a pause."""
    discard(_resume_mark(app))


def _resume_mark(app: str) -> str:
    return f"{root_of(app)}/resuming"


def measure_pause(app: str) -> None:
    is_paused = os.path.exists(background.pause_mark(app))
    publish_metric(f"paused-{app}", Sample("colonnade_app_paused", is_paused, {"app": app}))


def stop_app(step: StopApp) -> None:
    """Stops the app's processes, and waits until they have finished their work. With `forget`, removes all units."""
    app = step["app"]
    background_units = [unit for unit in _without_workers(app) if parse_unit(unit).is_process or step.get("jobs")]
    units = written_units(app) if step["forget"] else background_units
    if step["forget"]:
        # `apply` has refused before. A site that begins to stand by must end them.
        units += map(os.path.basename, detached.unit_files(app))
    ask_to_stop(units)
    while running := at_work(units):
        if operator_is_gone():
            raise Failed("the operator has disconnected")
        reply({"activity": f"waiting until {running[0]} has finished its work"})
        time.sleep(LOOK_EVERY)
    if step["forget"]:
        for slot in (0, 1):
            run(["systemctl", "stop", ending_unit(app, slot)])
            workers.kill_workers(app, slot)
        background.end_processes(app, background.processes_of(app))
        app_units.remove_ended(written_units(app))
        app_units.reload_systemd()
        shutil.rmtree(folder_of(app, ""), ignore_errors=True)


def _without_workers(app: str) -> list[str]:
    """Returns the units of the app's processes and jobs."""
    return [unit for unit in written_units(app) if not is_worker(app, unit)]
