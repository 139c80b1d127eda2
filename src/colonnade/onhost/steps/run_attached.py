"""Runs a command that waits for a systemd unit, for as long as the client reads its output.

This step travels in `step_command`. The agent's standard input and output carry requests and answers, but here both
belong to the command, and may be a terminal.
"""

from __future__ import annotations

import select
import subprocess
import sys

STANDARD_OUTPUT = 1
# Milliseconds between looks; a command that is done is noticed as late as this.
PAUSE = 20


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
