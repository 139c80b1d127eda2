"""Runs commands. If one fails, the program ends with its errors and its exit status."""

from __future__ import annotations

import subprocess
import sys


def run(*command: str, good: tuple[int, ...] = (0,)) -> None:
    if (status := subprocess.call(command)) not in good:
        sys.exit(status)


def output(*command: str) -> str:
    done = subprocess.run(command, capture_output=True, text=True, errors="replace")
    if done.returncode:
        sys.stderr.write(done.stderr)
        sys.exit(done.returncode)
    return done.stdout.strip()
