"""Records an app's generation that has not taken over yet, and keeps its lease.

The file `candidate-SLOT` in the app's folder names the command that has started it. Approval renames the file to
`approved-SLOT`. The lease is a timer, whose script runs at boot too: see components/base/leases.py.
"""

from __future__ import annotations

import os
from typing import NamedTuple

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.files import remove, rename, write_atomically
from colonnade.onhost.lib.generation_phases import Phase
from colonnade.onhost.lib.own_program import own_program
from colonnade.onhost.steps.release_state import discard, root_of, text
from colonnade.onhost.steps.transient import restart_lease

LEASES = "/var/lib/colonnade-leases"
"""Has a script for each candidate, and for each drain that ends by itself. A timer or the next boot runs it."""
LEASE_PREFIX = "colonnade-back-generation-"
LEASE_SECONDS = 60


class Candidate(NamedTuple):
    slot: int
    phase: Phase
    command: str
    """A random name of the command that has started it."""
    process: str = ""
    """It consists of new instances of this process alone."""


def mark_of(app: str, slot: int, phase: Phase = Phase.CANDIDATE) -> str:
    return f"{root_of(app)}/{phase}-{slot}"


def read_candidate(app: str) -> Candidate | None:
    for slot in (0, 1):
        for phase in (Phase.CANDIDATE, Phase.APPROVED):
            if words := text(mark_of(app, slot, phase)).split():
                return Candidate(slot, phase, *words)
    return None


def record_candidate(app: str, candidate: Candidate) -> None:
    """Gives the candidate a lease, and records it. Nothing of it may have started before."""
    program = f"{root_of(app)}/withdraw.pyz"
    try:
        write_atomically(program, own_program("colonnade.onhost.steps.generations", "withdraw_candidate", app), 0o600)
    except OSError:
        # On a full disk the way back has to work, with the program of an earlier candidate.
        if not os.path.exists(program):
            raise
    os.makedirs(LEASES, exist_ok=True)
    write_atomically(lease_of(app), f"exec /usr/bin/python3 -I -S {program}\n")
    renew_lease(app)
    write_atomically(mark_of(app, candidate.slot), f"{candidate.command} {candidate.process}")


def record_phase(app: str, phase: Phase) -> Candidate:
    """Renames the candidate's mark to the new phase, and returns the candidate. Raises `Failed` without one."""
    if not (candidate := read_candidate(app)):
        raise Failed(f"{app} has no candidate here")
    rename(mark_of(app, candidate.slot, candidate.phase), mark_of(app, candidate.slot, phase))
    return candidate._replace(phase=phase)


def forget_candidate(app: str) -> None:
    """Removes the candidate's mark and lease, and stops the lease's timer."""
    if candidate := read_candidate(app):
        discard(mark_of(app, candidate.slot, candidate.phase))
    remove(lease_of(app))
    # Not the service: this may be it.
    run(["systemctl", "stop", f"{LEASE_PREFIX}{app}.timer"])


def lease_of(app: str) -> str:
    return f"{LEASES}/{LEASE_PREFIX}{app}"


def renew_lease(app: str) -> None:
    """Restarts the timer that runs the app's lease script after `LEASE_SECONDS`."""
    restart_lease(f"{LEASE_PREFIX}{app}", LEASE_SECONDS, "/bin/sh", lease_of(app))
