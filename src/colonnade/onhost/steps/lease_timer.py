"""The timer at whose end a server undoes what its operator has not confirmed."""

from __future__ import annotations

import time

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.commands import run


def start_lease_timer(unit: str, seconds: int, command: list[str], subject: str) -> None:
    """Has systemd run the command after so many seconds from now, and again until the command succeeds."""
    # The service too: the timer may have started it, and it waits for the lock that the caller holds.
    run(["systemctl", "stop", f"{unit}.timer", f"{unit}.service"])
    # A reload of systemd begins the first time anew, and a clock that is set back delays the second.
    times = (f"--on-active={seconds}s", f"--on-calendar=@{time.time() + seconds:.0f}")
    timer = (*times, "--timer-property=AccuracySec=1s")
    again = ("--property=Restart=on-failure", "--property=RestartSec=5s")
    done = run(["systemd-run", "--quiet", "--collect", f"--unit={unit}", *timer, *again, *command])
    if done.returncode:
        raise Failed(f"the lease of {subject} could not be started", done.stdout)
