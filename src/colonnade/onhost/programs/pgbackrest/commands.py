"""Runs pgBackRest, whose errors and progress go straight to the program's caller. A failure ends the program."""

from __future__ import annotations

import os
import re
import signal
import subprocess
import sys
import time

from colonnade.onhost.lib.commands import shell_status
from colonnade.onhost.lib.repository import read_text, run_pgbackrest

INTERRUPTED = 128 + signal.SIGPIPE
PERCENTAGE = re.compile(r"(\d+)[\d.]*%\)")
ROUTINE = re.compile(r" P\d+ +(DETAIL|INFO): ")


def call_pgbackrest(*words: str, check: bool = True, stdout: int | None = None) -> bool:
    """Like `call`, but repeats a command that the storage has throttled. Returns whether the command succeeded."""
    done = run_pgbackrest(*words, stdout=stdout, timeout=None)
    os.write(2, done.stderr)
    if check and done.returncode:
        sys.exit(shell_status(done.returncode))
    return done.returncode == 0


def pgbackrest_output(*words: str) -> str:
    """Like `output`, but repeats a command that the storage has throttled."""
    try:
        return read_text(*words)
    except subprocess.SubprocessError as error:
        sys.exit(str(error))


def log(line: str) -> None:
    """Prints a line at once. Ends the program if nobody reads it, as after the end of the operator's connection."""
    try:
        os.write(1, f"{line}\n".encode(errors="replace"))
    except BrokenPipeError:
        sys.exit(INTERRUPTED)


def call_with_progress(activity: str, *words: str) -> None:
    """Runs a command that prints percentages, and passes a percentage on every ten seconds."""
    if failure_with_progress(activity, *words):
        sys.exit(1)


def failure_with_progress(activity: str, *words: str) -> str:
    """Like `call_with_progress`, but returns the status and the messages of a failure. Empty after a success."""
    shown, messages = time.monotonic(), []
    with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors="replace") as process:
        for line in process.stdout or ():
            if percentage := PERCENTAGE.search(line):
                if time.monotonic() >= shown + 10:
                    log(f"progress: {activity}, {percentage[1]} %")
                    shown = time.monotonic()
            elif not ROUTINE.search(line):
                log(line.rstrip("\n"))
                messages.append(line)
    return f"status {process.returncode}: {''.join(messages)}" if process.returncode else ""
