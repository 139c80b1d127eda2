"""Runs a command that waits for a systemd unit, for as long as the client reads its output.

This step travels in `step_command`. The agent's standard input and output carry requests and answers, but here both
belong to the command, and may be a terminal.
"""

from __future__ import annotations

import select
import subprocess
import sys
from collections.abc import Iterable

from colonnade.onhost.lib.transient_units import unit_command

STANDARD_OUTPUT = 1
# Milliseconds between looks; a command that is done is noticed as late as this.
PAUSE = 20


def attached_words(
    unit: str, command: Iterable[str], properties: Iterable[str], *options: str, terminal: bool
) -> list[str]:
    """Returns the systemd-run that runs the command in this unit, and waits for it."""
    # Variables come from files that systemd reads: nothing secret is in a command line.
    flags = [f"--property={line}" for line in properties]
    streams = "--pty" if terminal else "--pipe"
    start = unit_command("--wait", streams, f"--unit={unit}", "--expand-environment=no")
    return [*start, *options, *flags, "--", *command]


def run_attached(unit: str, *words: str) -> None:
    """Runs the command and exits with its status. Stops the unit when the client has gone."""
    reader = select.poll()
    # No event is asked for: a closed end is always reported.
    reader.register(STANDARD_OUTPUT, 0)
    process = subprocess.Popen(words)
    while process.poll() is None:
        if reader.poll(PAUSE):
            subprocess.run(["systemctl", "stop", unit], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            break
    sys.exit(process.wait())
