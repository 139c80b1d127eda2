"""run-in-unit UNIT COMMAND…: runs a command that starts this systemd unit and waits for it. Its end is the unit's end.

`systemd-run --wait` alone would leave the unit running when it is stopped.
"""

from __future__ import annotations

import signal
import subprocess

from colonnade.onhost.lib.commands import shell_status
from colonnade.onhost.steps.transient import with_sizes_in_bytes


def main(unit: str, *command: str) -> int:
    process = subprocess.Popen(with_sizes_in_bytes(command))

    def stop(number: int, frame: object) -> None:
        # Before this program ends: then systemd kills what is left of this unit.
        subprocess.run(["systemctl", "stop", "--no-block", unit], check=False)

    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, stop)
    if status := process.wait():
        # systemd-run can also end before its unit, which must not go on beside the job's next run.
        subprocess.run(["systemctl", "stop", unit], stderr=subprocess.DEVNULL, check=False)
    return shell_status(status)
