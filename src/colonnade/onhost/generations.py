"""The steps by which a server changes what an app runs. docs/design/releases.md

A generation starts beside the generation that serves. Once it has passed its checks it takes over, and the other ends.
If it fails, it ends itself. `names` are the workers as the spec has them; here they only say which slot is meant.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress

from colonnade.onhost import background, workers
from colonnade.onhost.app_settings import choose_settings, folder_of, index_of, is_older, variable_names
from colonnade.onhost.app_units import Generation, reload_systemd, start
from colonnade.onhost.pausing import measure_pause
from colonnade.onhost.release import point
from colonnade.onhost.release_state import discard, link, one_at_a_time, root_of
from colonnade.onhost.shared import Failed, run, write_atomically


@one_at_a_time()
def start_release(
    app: str, release: str, names: Sequence[str], processes: Sequence[str], fresh: bool, settings: str = ""
) -> None:
    """Starts the workers and processes of a generation. Without `fresh`, those that run already stay.

    Where no other generation serves, it takes over at once. An empty release empties the slot.
    """
    if is_older(app):
        _start_from_templates(app, release, names, processes, fresh)
        return
    generation = _place(app, release, names, fresh, settings)
    if release:
        units = background.write_processes(app, generation)
        reload_systemd()
        start(workers.units_of(app, generation, workers.workers_in(app, generation.slot)))
        # A process that must not overlap with its predecessor waits for it.
        start(units, wait=False)
    if not workers.serves(app, 1 - generation.slot):
        _take_over(app, generation)


@one_at_a_time()
def start_workers(app: str, release: str, names: Sequence[str], settings: str = "") -> None:
    """Starts only the workers of a generation, ahead of the server's turn."""
    generation = _place(app, release, names, True, settings)
    reload_systemd()
    start(workers.units_of(app, generation, workers.workers_in(app, generation.slot)))


@one_at_a_time()
def retire_workers(app: str, names: Sequence[str], end: Sequence[str], kill: bool) -> None:
    """Ends a generation whose workers get no requests any more. The generation in the other slot takes over."""
    slot = workers.slot_of(names[0])
    if not is_older(app):
        _take_over(app, workers.generation_in(app, 1 - slot))
    if kill:
        # A worker that hangs would use all its time to stop.
        workers.kill_workers(app, slot)
    else:
        workers.end_workers(app, slot, end)


@one_at_a_time()
def start_process(app: str, process: str) -> int:
    """Starts new instances of one process of the generation that serves. Returns the slot in which they are checked."""
    serving = _serving(app)
    beside = serving._replace(slot=1 - serving.slot)
    _end_processes(app, beside.slot)
    if not (units := background.write_processes(app, beside, only=process)):
        raise Failed(f"the live settings of {app} have no process {process}: apply first")
    reload_systemd()
    start(units, wait=False)
    return beside.slot


@one_at_a_time()
def finish_process(app: str, process: str, keep: bool) -> None:
    """Ends the old instances of a process after `start_process`, or with `keep` false the new instances."""
    serving = _serving(app)
    if keep:
        background.end_processes(app, background.instances(app, process, background.units_of(app, serving)))
        for unit in background.instances(app, process, background.processes_of(app)):
            background.record_process(app, unit, serving)
        return
    _end_processes(app, 1 - serving.slot)
    units = background.write_processes(app, serving, only=process)
    reload_systemd()
    start(background.instances(app, process, units), wait=False)


def _serving(app: str) -> Generation:
    slots = [slot for slot in (0, 1) if workers.serves(app, slot)]
    if len(slots) != 1 or is_older(app):
        raise Failed(f"a single process of {app} cannot restart here now: apply first, or restart the whole app")
    return workers.generation_in(app, slots[0])


def _place(app: str, release: str, names: Sequence[str], fresh: bool, settings: str) -> Generation:
    """Gives the slot the workers of a generation, and ends the processes that the slot has of another generation."""
    has_settings = release and not is_older(app)
    chosen = choose_settings(app, release, settings) if has_settings else ""
    generation = Generation(workers.slot_of(names[0]), release, chosen)
    wanted = workers.expected_workers(app, generation) if chosen else names if release else ()
    if chosen and index_of(app, chosen).get("has_disk"):
        # Its worker cannot start beside another, and one that is killed may leave the disk's data half written.
        for slot in (0, 1) if fresh else (1 - generation.slot,):
            workers.stop_workers(app, slot)
    workers.place_workers(app, generation, wanted, fresh)
    _end_processes(app, generation.slot, but=None if fresh else generation)
    return generation


def _end_processes(app: str, slot: int, but: Generation | None = None) -> None:
    recorded = background.processes_of(app).items()
    background.end_processes(app, [unit for unit, own in recorded if own.slot == slot and own != but])


def _take_over(app: str, generation: Generation) -> None:
    """Makes a generation the source of jobs and commands, and ends the processes of the other slot."""
    if generation.release:
        link(folder_of(app, "current"), generation.settings)
        names = "\n".join(variable_names(app, folder_of(app, generation.settings)))
        # For a later rollback to this release. On a full disk the way back has to work without it.
        with suppress(OSError):
            write_atomically(f"{root_of(app)}/releases/{generation.release}/variables", names.encode(), 0o600)
    else:
        # A first release has failed. The next attempt takes the settings that are applied then.
        discard(folder_of(app, "current"))
    point(app, {"current": generation.release})
    _end_processes(app, 1 - generation.slot)
    background.write_jobs(app, generation)
    measure_pause(app)


def _start_from_templates(app: str, release: str, names: Sequence[str], processes: Sequence[str], fresh: bool) -> None:
    """Deploys to a server that this version has not applied yet. Processes there read their code through `current`."""
    _place(app, release, names, fresh, "")
    run(["systemctl", "stop", *processes])
    point(app, {"current": release})
    if release:
        start([*workers.worker_units(app, names), *processes])
