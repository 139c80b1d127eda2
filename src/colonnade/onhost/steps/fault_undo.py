"""The undoing of a fault: a transient timer of systemd, which needs neither the operator nor us.

Per fault, in a folder that is gone with the next boot, as the timers are: ID.undo, the script; ID.json, how it was
made; ID.lock, held by the process that injects or reverts it.
"""

from __future__ import annotations

import json
import time
from typing import TypedDict

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.commands import run, shell
from colonnade.onhost.lib.files import remove, write_atomically
from colonnade.onhost.lib.transient_units import start_timer, stop_units

FOLDER = "/run/colonnade.faults"
SECONDS = 60
# An undoing that fails is tried again; one that succeeded stays loaded, as the record of its time.
KEEPS_TRYING = ("Type=oneshot", "RemainAfterExit=yes", "Restart=on-failure", "RestartSec=2", "StartLimitIntervalSec=0")


class Made(TypedDict):
    made: bool
    at: float
    reason: str


class Undone(TypedDict):
    undone: bool
    at: float
    reason: str
    itself: bool
    """The timer came first."""
    injected: Made | None


def arm(identity: str, undo: str, within: float) -> None:
    """Starts the timer that runs `undo`. Raises Failed when systemd refuses."""
    disarm(identity)
    script = path(identity, "undo")
    write_atomically(script, f"{undo}\n", 0o600)
    properties = [f"--property={value}" for value in (*KEEPS_TRYING, f"TimeoutStartSec={SECONDS}")]
    name = unit(identity, "service").removesuffix(".service")
    try:
        start_timer(name, round(within, 3), "--timer-property=AccuracySec=10ms", *properties, "/bin/sh", script)
    except Failed as failed:
        disarm(identity)
        raise Failed(f"its revert timer could not be started: {failed.problem}") from None


def run_undo(identity: str, command: str) -> Undone:
    """Undoes a fault, even if nothing is known of it here: the server may have booted since."""
    service = unit(identity, "service")
    itself, injected = is_active(service), read_injection(identity)
    at, problem = undo_by_unit(service) if show(service, "LoadState") == "loaded" else undo_by_shell(command)
    if not problem:
        disarm(identity)
    return {"itself": itself, "injected": injected, "undone": not problem, "at": at, "reason": problem}


def undo_by_unit(service: str) -> tuple[float, str]:
    """Starts the timer's own unit, so that the undo runs only once. Returns its time and its problem."""
    done = run(["systemctl", "start", service])
    problem = done.stdout.strip() or "failed" if done.returncode else ""
    return int(show(service, "ExecMainStartTimestampMonotonic") or 0) / 1e6, problem


def undo_by_shell(command: str) -> tuple[float, str]:
    """Runs the undo command. Returns when it began, and its error or an empty string."""
    at = time.monotonic()
    code, output = shell(command, SECONDS)
    return at, output.strip()[-500:] or f"status {code}" if code else ""


def read_injection(identity: str) -> Made | None:
    """Returns how the fault was injected, if that happened after the step's answer."""
    try:
        with open(path(identity, "json")) as file:
            return json.load(file)  # type: ignore[no-any-return]
    except (FileNotFoundError, ValueError):
        return None


def disarm(identity: str) -> None:
    """Removes the fault's timer, unit and files. The timer goes first, or it would start the unit again."""
    stop_units(unit(identity, "timer"), unit(identity, "service"))
    run(["systemctl", "reset-failed", unit(identity, "service")])
    remove(path(identity, "undo"), path(identity, "json"))


def path(identity: str, kind: str) -> str:
    """Returns the path of a fault's file with this extension."""
    return f"{FOLDER}/{identity}.{kind}"


def unit(identity: str, kind: str) -> str:
    """Returns the name of the timer or the service that undoes a fault."""
    return f"colonnade-undo-{identity}.{kind}"


def is_active(name: str) -> bool:
    return show(name, "ActiveState") == "active"


def show(name: str, what: str) -> str:
    """Returns one property of a systemd unit."""
    return str(run(["systemctl", "show", "-P", what, name]).stdout.strip())
