"""Runs commands.

A step's streams belong to the operator, so `run`, `require`, `output_of` and `shell` keep the command away from them.
A program's streams are the journal or its caller's, so `call`, `output` and `succeeds` let errors pass.
"""

from __future__ import annotations

import subprocess
import sys
from typing import Any

from colonnade.onhost.lib.answers import Failed


def run(command: list[str], **options: Any) -> subprocess.CompletedProcess[str]:
    """Runs a command, and returns it with its output and errors together as text."""
    return subprocess.run(
        command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **options
    )


def require(command: list[str], **options: Any) -> None:
    """Runs a command. Raises Failed with its output if it fails."""
    done = run(command, **options)
    if done.returncode:
        raise Failed("{} failed".format(" ".join(command[:3])), done.stdout)


def output_of(*command: str, text: str = "", timeout: float | None = 120) -> str:
    """Returns the standard output of a command that reads `text`. Raises SubprocessError with its errors."""
    done = subprocess.run(command, input=text, capture_output=True, text=True, errors="replace", timeout=timeout)
    if done.returncode:
        raise subprocess.SubprocessError(" ".join((done.stderr or done.stdout or f"{command[0]} failed").split()))
    return done.stdout


def shell(command: str, timeout: float) -> tuple[int, str]:
    """Returns the exit status and output of a shell command. The status is 124 after the timeout, as in timeout(1)."""
    try:
        done = run(["/bin/sh", "-c", command], timeout=timeout)
    except subprocess.TimeoutExpired as expired:
        partial = expired.stdout or b""
        return 124, partial.decode(errors="replace") if isinstance(partial, bytes) else partial
    return done.returncode, done.stdout


def call(*words: str, check: bool = True, **options: Any) -> subprocess.CompletedProcess[str]:
    """Runs a command on this program's streams. With `check`, its failure ends the program with the same status."""
    done = subprocess.run(words, errors="surrogateescape", **options)
    if check and done.returncode:
        sys.exit(shell_status(done.returncode))
    return done


def output(*words: str, **options: Any) -> str:
    """Like `call`, and returns the output without its last line feeds."""
    return call(*words, stdout=subprocess.PIPE, **options).stdout.rstrip("\n")


def succeeds(*words: str, **options: Any) -> bool:
    """Runs a command and returns whether it succeeded."""
    return call(*words, check=False, **options).returncode == 0


def shell_status(returncode: int) -> int:
    """Returns a command's exit status as a shell has it: 128 and the number of a signal that has ended the command."""
    return returncode if returncode >= 0 else 128 - returncode
