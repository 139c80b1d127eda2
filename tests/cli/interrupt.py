"""Ctrl-C for a program that waits for input."""

from __future__ import annotations

import signal
from pathlib import Path
from subprocess import Popen

from tests.lab.waiting import until


def interrupt(process: Popen[str]) -> None:
    """Sends SIGINT once the process sleeps in `read`. Python misses a signal in the microseconds before that call."""
    stat = Path(f"/proc/{process.pid}/stat")
    until(lambda: stat.read_text().rpartition(")")[2].split()[0] == "S", "it does not wait for input")
    process.send_signal(signal.SIGINT)
