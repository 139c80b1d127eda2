"""Runs pgBackRest's commands on a repository, and repeats those that the storage has throttled.

pgBackRest 2.55 repeats a request after a 5xx by itself, but gives up after a 408 or a 429.
"""

from __future__ import annotations

import re
import subprocess
import time
from collections.abc import Callable
from typing import TypeVar

Result = TypeVar("Result")
THROTTLED = re.compile("HTTP request failed with (408|429)")
# Seconds before each repetition.
PAUSES = (1, 2, 4, 8, 15)
# Seconds for one command.
SECONDS = 120


def is_throttled(message: str | bytes) -> bool:
    """Returns whether pgBackRest's message says that the storage has asked for fewer requests."""
    return bool(THROTTLED.search(message if isinstance(message, str) else message.decode(errors="replace")))


def repeat_throttled(attempt: Callable[[], Result], message_of: Callable[[Result], str | bytes]) -> Result:
    """Returns the result of the first attempt that was not throttled, or else that of the last attempt."""
    for pause in PAUSES:
        result = attempt()
        if not is_throttled(message_of(result)):
            return result
        time.sleep(pause)
    return attempt()


def run_pgbackrest(
    *words: str, stdout: int | None = subprocess.PIPE, timeout: float | None = SECONDS
) -> subprocess.CompletedProcess[bytes]:
    """Runs a command of pgBackRest, whose errors go to the result's `stderr`."""

    def attempt() -> subprocess.CompletedProcess[bytes]:
        command = (*words, "--log-level-stderr=error")
        return subprocess.run(command, stdin=subprocess.DEVNULL, stdout=stdout, stderr=subprocess.PIPE, timeout=timeout)

    # `info` succeeds also when it cannot read the repository, and has the reason in its output.
    return repeat_throttled(attempt, lambda done: done.stderr + done.stdout if "info" in words else done.stderr)


def read_bytes(*words: str) -> bytes:
    """Returns the output of a command of pgBackRest. Raises SubprocessError with its message."""
    done = run_pgbackrest(*words)
    if done.returncode:
        message = done.stderr.decode(errors="replace").strip()
        raise subprocess.SubprocessError(message or f"pgBackRest exited with {done.returncode}")
    return done.stdout


def read_text(*words: str) -> str:
    """Returns the output as text. With another passphrase, the message of `info` quotes what it took for text."""
    return read_bytes(*words).decode(errors="replace")
