"""Waiting on a server, no longer than the operator's patience or connection lasts."""

from __future__ import annotations

import os
import select
import signal
import subprocess
import tempfile
from typing import IO

from colonnade.onhost.lib.polling import wait_until

STANDARD_OUTPUT = 1


def operator_is_gone() -> bool:
    """Returns whether the operator has disconnected. Waiting for other servers would then only hold the lock."""
    answers = select.poll()
    answers.register(STANDARD_OUTPUT, 0)
    return bool(answers.poll(0))


def watched(command: str, within: float) -> tuple[int, str]:
    """Returns the exit status and output of a shell command. The status is 124 if this function has ended it."""
    with tempfile.TemporaryFile("w+", errors="replace") as output:
        process = subprocess.Popen(
            ["/bin/sh", "-c", command],
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=subprocess.STDOUT,
            start_new_session=True,
        )
        wait_until(lambda: process.poll() is not None or operator_is_gone(), within, 0.05)
        if process.returncode is None:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()
            return 124, content(output)
        return process.returncode, content(output)


def content(file: IO[str]) -> str:
    """Returns all text of an open file, from its beginning."""
    file.seek(0)
    return file.read()
