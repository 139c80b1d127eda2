"""Starts transient units and timers of systemd. Each drain sends this module: keep it small."""

from __future__ import annotations

import math
import shlex
import time

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.commands import run

TRIES = 25


def unit_command(*words: str, collect: bool = True) -> list[str]:
    """Returns the command that starts a unit. `words` are options of systemd-run, and then what the unit runs.

    Without `collect`, a unit that has failed stays loaded, so that its result can be read.
    """
    return ["systemd-run", "--quiet", *(["--collect"] if collect else []), *words]


def unit_prefix(unit: str, *options: str) -> str:
    """Returns the beginning of a shell command that runs its remaining words in this unit."""
    return shlex.join(unit_command(*options, f"--unit={unit}"))


def timer_command(unit: str, seconds: float, *words: str) -> list[str]:
    """Returns the command that starts the timer. `words` are further options, and then what the timer runs."""
    timer = (f"--on-active={seconds}s", "--timer-property=AccuracySec=1s")
    return unit_command(f"--unit={unit}", *timer, *words)


def start_timer(unit: str, seconds: float, *words: str) -> None:
    """Starts the timer in place of an earlier timer of this name, which the caller has stopped."""
    for _ in range(TRIES):
        # A reload of systemd begins --on-active anew, and a clock that is set back delays --on-calendar.
        done = run(timer_command(unit, seconds, f"--on-calendar=@{math.ceil(time.time() + seconds)}", *words))
        if "already loaded" not in done.stdout:
            break
        # With control groups of version 1, a service that was stopped before its children ended keeps its name.
        time.sleep(0.2)
        run(["systemctl", "stop", f"{unit}.service"])
    if done.returncode:
        raise Failed(f"the timer {unit} does not start: {done.stdout.strip()}")


def stop_units(*units: str) -> None:
    """Stops the units that exist. Given several names, systemd 262 stops none if one of them is gone."""
    if run(["systemctl", "stop", *units]).returncode:
        for unit in units:
            run(["systemctl", "stop", unit])
