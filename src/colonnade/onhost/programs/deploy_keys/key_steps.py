"""The steps that only a deploy key calls."""

from __future__ import annotations

import shutil
import subprocess
import sys
from contextlib import suppress

from colonnade.onhost.lib.answers import Document
from colonnade.onhost.steps import (
    release_state,
)


def run_script(script: str) -> int:
    """Runs a granted script with the rest of standard input, of which a part may be in Python's buffer."""
    process = subprocess.Popen(["/bin/sh", "-c", script], stdin=subprocess.PIPE)
    if process.stdin:
        with suppress(BrokenPipeError), process.stdin:
            shutil.copyfileobj(sys.stdin.buffer, process.stdin)
    return process.wait()


def say_hello(app: str, granted: Document) -> Document:
    live = release_state.loaded(f"{release_state.root_of(app)}/current/release.json") or {}
    return {**granted, "python": release_state.PYTHON, "machine": release_state.MACHINE, "runtime": live.get("runtime")}
