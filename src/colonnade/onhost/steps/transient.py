"""Starts the transient units of steps: a command that outlives its caller, and the timer of a lease."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Sequence

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.transient_units import start_timer, stop_units, unit_command

SHARE_OF_MEMORY = re.compile(r"^(--property=TemporaryFileSystem=.*\bsize=)(\d+)%")


def start_logged(name: str, words: Sequence[str], properties: Sequence[str], log: str, mark: str, what: str) -> None:
    """Starts a command that writes to `log`, and does not wait for it. Raises Failed, which names it as `what`.

    The unit itself makes the file `mark` after a success: the caller may have gone by then.
    """
    # It may hold whatever the app prints.
    os.close(os.open(log, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600))
    own = (f"StandardOutput=append:{log}", f"StandardError=append:{log}", f"ExecStartPost=+/usr/bin/touch {mark}")
    run(["systemctl", "reset-failed", name])
    start = unit_command("--no-block", "--service-type=oneshot", f"--unit={name}", collect=False)
    done = run([*start, "--expand-environment=no", *property_flags((*properties, *own)), *words])
    if done.returncode:
        raise Failed(f"{what} could not be started", done.stdout)


def restart_lease(unit: str, seconds: float, *command: str) -> None:
    """Starts the timer anew after which the command runs, again and again until it succeeds."""
    # The service too: the timer may have started it, and it waits for the lock that the caller holds.
    stop_units(f"{unit}.timer", f"{unit}.service")
    start_timer(unit, seconds, "--property=Restart=on-failure", "--property=RestartSec=5s", *command)


def property_flags(properties: Iterable[str]) -> list[str]:
    """Returns the options for these properties."""
    return with_sizes_in_bytes(f"--property={line}" for line in properties)


def with_sizes_in_bytes(words: Iterable[str]) -> list[str]:
    """Returns these words of systemd-run, with the sizes of temporary folders in bytes.

    systemd saves `size=25%` as `size=25%%`, and reads that back unchanged when a deploy reloads it. From then on
    it cannot mount the folder, and so it starts no ExecStartPost, ExecStop or ExecStopPost of the unit.
    """
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    return [SHARE_OF_MEMORY.sub(lambda size: f"{size[1]}{memory * int(size[2]) // 100}", word) for word in words]
