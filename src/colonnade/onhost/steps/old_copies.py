"""Kills workers and processes of an app that have been replaced, and still finish their work."""

from __future__ import annotations

from collections.abc import Sequence

from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.unit_names import ending_unit, is_worker, slot_of, supervised_unit
from colonnade.onhost.steps import background, workers
from colonnade.onhost.steps.app_units import ask_to_stop, at_work, remove_ended
from colonnade.onhost.steps.release_state import one_at_a_time


@one_at_a_time()
def kill_units(app: str, units: Sequence[str]) -> None:
    """Kills those of these units that are still old copies, and waits until they have ended."""
    old_workers = [unit for unit in units if is_worker(app, unit)]
    for slot in set(map(slot_of, old_workers)):
        if workers.is_retired(app, slot):
            run(["systemctl", "stop", ending_unit(app, slot)])
            workers.kill_workers(app, slot)
    processes = sorted(set(units) - {*old_workers, *background.processes_of(app)})
    if running := at_work(processes):
        ask_to_stop(running)
        # The supervisor of a process with `once` stays, to release the lease.
        supervised = at_work([*map(supervised_unit, running)])
        unsupervised = [unit for unit in running if supervised_unit(unit) not in supervised]
        run(["systemctl", "kill", "--signal=SIGKILL", *supervised, *unsupervised])
        run(["systemctl", "stop", *running])
    remove_ended(processes)
