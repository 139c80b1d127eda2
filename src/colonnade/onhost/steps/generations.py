"""The steps by which a server changes what an app runs. generation_phases.py decides which step may follow.

A candidate starts beside the generation that serves. Once its operator has approved it, it takes over, and the other
generation ends. `names` are the workers as the spec has them; here they only say which slot is meant.

`command` names the operator's command that has a candidate here. A step without it is for a generation that serves
already, or comes from the deploy key of a colonnade that knows no candidates.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.files import remove, write_atomically
from colonnade.onhost.lib.generation_phases import Event, Phase, next_phase
from colonnade.onhost.lib.unit_names import first_name, slot_of
from colonnade.onhost.steps import background, workers
from colonnade.onhost.steps.app_settings import (
    applied_name,
    choose_settings,
    folder_of,
    index_of,
    variable_names,
)
from colonnade.onhost.steps.app_units import Generation, enable, reload_systemd, start
from colonnade.onhost.steps.candidates import (
    Candidate,
    forget_candidate,
    read_candidate,
    record_candidate,
    record_phase,
    renew_lease,
)
from colonnade.onhost.steps.held import hold_mark
from colonnade.onhost.steps.pausing import measure_pause
from colonnade.onhost.steps.release import point
from colonnade.onhost.steps.release_state import discard, link, one_at_a_time, root_of
from colonnade.onhost.steps.unfinished import forget_changes, unfinished_changes


@one_at_a_time()
def start_release(
    app: str,
    release: str,
    names: Sequence[str],
    fresh: bool,
    settings: str = "",
    command: str = "",
) -> None:
    """Starts the workers and processes of a generation. Without `fresh`, those that run already stay.

    An empty release empties the slot.
    """
    _begin(app, slot_of(names[0]), command)
    generation = _place(app, release, names, fresh, settings)
    if release:
        _start(app, generation, wait=True)
    if command:
        # A worker with a disk has waited for its predecessor, which may take longer than the lease.
        renew_lease(app)
    elif not workers.serves(app, 1 - generation.slot):
        _take_over(app, generation)


@one_at_a_time()
def start_workers(app: str, release: str, names: Sequence[str], settings: str = "", command: str = "") -> None:
    """Starts only the workers of a generation, ahead of the server's turn."""
    _begin(app, slot_of(names[0]), command)
    generation = _place(app, release, names, True, settings)
    reload_systemd()
    start(_worker_units(app, generation))


@one_at_a_time()
def start_process(app: str, process: str, command: str) -> None:
    """Starts new instances of one process of the generation that serves, as a candidate in the other slot."""
    serving = _serving(app)
    if process not in index_of(app, serving.settings)["processes"]:
        raise Failed(f"the live settings of {app} have no process {process}: apply first")
    beside = serving._replace(slot=1 - serving.slot)
    _begin(app, beside.slot, command, process)
    _end_processes(app, beside.slot)
    units = background.write_processes(app, beside, only=process)
    reload_systemd()
    start(units, wait=False)


@one_at_a_time()
def stop_surplus_processes(app: str, settings: str) -> None:
    """Gives the generation that serves these settings, which have fewer copies of processes. Nothing starts.

    The link to the live settings changes last, so the next apply repeats an interrupted step.
    """
    serving = _serving(app)
    generation = serving._replace(settings=choose_settings(app, serving.release, settings))
    wanted = background.expected_processes(app, generation.settings)
    background.end_processes(app, [unit for unit in background.processes_of(app) if first_name(unit) not in wanted])
    for unit in background.processes_of(app):
        background.write_process(app, generation, unit)
    for name in workers.workers_in(app, generation.slot):
        workers.link_worker(app, generation, name)
    reload_systemd()
    background.write_jobs(app, generation)
    link(folder_of(app, "current"), generation.settings)
    forget_changes(app, ["apply"])


@one_at_a_time()
def renew_candidate(app: str, command: str) -> None:
    """Begins the candidate's lease anew. Raises Failed if the candidate was withdrawn."""
    next_phase(_phase(app, command), Event.RENEW)
    renew_lease(app)


@one_at_a_time()
def retire_workers(app: str, names: Sequence[str], end: Sequence[str], kill: bool, command: str = "") -> None:
    """Approves the candidate, which takes over, and ends the generation whose workers get no requests any more."""
    slot, process = slot_of(names[0]), ""
    if command:
        approved = record_phase(app, next_phase(_phase(app, command), Event.APPROVE))
        _replace_with(app, approved)
        process = approved.process
    else:
        _take_over(app, workers.generation_in(app, 1 - slot))
    if kill:
        workers.kill_workers(app, slot)
    elif not process:
        workers.end_workers(app, slot, end)
    if command:
        forget_candidate(app)


@one_at_a_time()
def withdraw_candidate(app: str) -> None:
    """Leaves the server with one generation, whichever command has started the other. The lease runs this too."""
    _abandon(app)


def _phase(app: str, command: str) -> Phase:
    """Returns the phase of this command's candidate."""
    candidate = read_candidate(app)
    return candidate.phase if candidate and candidate.command == command else Phase.ABSENT


def _begin(app: str, slot: int, command: str, process: str = "") -> None:
    """Makes the slot this command's candidate. A server has one candidate at most."""
    if read_candidate(app) not in (None, Candidate(slot, Phase.CANDIDATE, command, process)):
        _abandon(app)
    if command:
        record_candidate(app, Candidate(slot, next_phase(_phase(app, command), Event.START), command, process))


def _abandon(app: str) -> None:
    """Ends a candidate, or completes the takeover of an approved generation. Each part can be repeated."""
    if candidate := read_candidate(app):
        takes_over = next_phase(candidate.phase, Event.ABANDON) is Phase.SERVING
        if takes_over:
            _replace_with(app, candidate)
        loser = 1 - candidate.slot if takes_over and not candidate.process else candidate.slot
        if not candidate.process:
            workers.dismiss_workers(app, loser)
        _end_processes(app, loser)
        # A worker with a disk and a process without overlap have made room for the candidate.
        if workers.serves(app, 1 - loser):
            _start(app, workers.generation_in(app, 1 - loser), wait=False)
    forget_candidate(app)


def _replace_with(app: str, approved: Candidate) -> None:
    """Lets an approved generation take over, and has it start at boot."""
    processes = [unit for unit, owner in background.processes_of(app).items() if owner.slot == approved.slot]
    enable(processes)
    if not approved.process:
        generation = workers.generation_in(app, approved.slot)
        enable(_worker_units(app, generation))
        _take_over(app, generation)
        return
    serving = _serving(app)
    background.end_processes(app, background.instances(app, approved.process, background.units_of(app, serving)))
    for unit in processes:
        background.record_process(app, unit, serving)


def _start(app: str, generation: Generation, *, wait: bool) -> None:
    """Writes the generation's process units, and starts its workers and processes."""
    units = background.write_processes(app, generation) if generation.settings else []
    reload_systemd()
    start(_worker_units(app, generation), wait=wait)
    # A process that must not overlap with its predecessor waits for it.
    start(units, wait=False)


def _worker_units(app: str, generation: Generation) -> list[str]:
    return workers.units_of(app, generation, workers.workers_in(app, generation.slot))


def _serving(app: str) -> Generation:
    """Returns the one generation that serves. Raises Failed if there is none, or two."""
    slots = [slot for slot in (0, 1) if workers.serves(app, slot)]
    if len(slots) != 1:
        raise Failed(f"a single process of {app} cannot restart here now: apply first, or restart the whole app")
    return workers.generation_in(app, slots[0])


def _place(app: str, release: str, names: Sequence[str], fresh: bool, settings: str) -> Generation:
    """Gives the slot the workers of a generation, and ends the processes that the slot has of another generation."""
    chosen = choose_settings(app, release, settings) if release else ""
    generation = Generation(slot_of(names[0]), release, chosen)
    # A rollback may return to the generation that this server holds.
    remove(hold_mark(app, release, chosen))
    wanted = workers.expected_workers(app, generation) if chosen else ()
    if chosen and index_of(app, chosen).get("has_disk"):
        # Its worker cannot start beside another, and one that is killed may leave the disk's data half written.
        for slot in (0, 1) if fresh else (1 - generation.slot,):
            workers.stop_workers(app, slot)
    workers.place_workers(app, generation, wanted, fresh)
    _end_processes(app, generation.slot, but=None if fresh else generation)
    return generation


def _end_processes(app: str, slot: int, but: Generation | None = None) -> None:
    """Ends the app's processes in the slot, except those of the generation `but`."""
    recorded = background.processes_of(app).items()
    background.end_processes(
        app, [unit for unit, generation in recorded if generation.slot == slot and generation != but]
    )


def _take_over(app: str, generation: Generation) -> None:
    """Makes a generation the source of jobs and commands, and ends the processes of the other slot."""
    if generation.release:
        link(folder_of(app, "current"), generation.settings)
        names = "\n".join(variable_names(app, folder_of(app, generation.settings)))
        # For a later rollback to this release. On a full disk the way back has to work without it.
        with suppress(OSError):
            write_atomically(f"{root_of(app)}/releases/{generation.release}/variables", names, 0o600)
    else:
        # A first release has failed. The next attempt takes the settings that are applied then.
        discard(folder_of(app, "current"))
    point(app, {"current": generation.release})
    _end_processes(app, 1 - generation.slot)
    background.write_jobs(app, generation)
    measure_pause(app)
    is_applied = generation.settings == applied_name(app)
    forget_changes(app, [change for change in unfinished_changes(app) if change != "apply" or is_applied])
