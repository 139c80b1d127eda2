"""Runs the probes of one server side by side: one round trip, as long as its slowest probe."""

from __future__ import annotations

from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor

from colonnade.onhost.shared import shell


def run_commands(commands: Sequence[str], timeout: float, at_once: int | None = None) -> list[tuple[int, str]]:
    """Returns the exit status and output of each command. `at_once` limits how many run at the same time."""
    with ThreadPoolExecutor(max_workers=at_once or max(1, len(commands))) as pool:
        return list(pool.map(lambda command: shell(command, timeout), commands))
