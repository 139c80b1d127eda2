"""Runs the probes of one server side by side: one round trip, as long as its slowest probe."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from threading import Semaphore, Thread

from colonnade.onhost.lib.commands import shell

IS_ACTIVE = re.compile(r"systemctl is-active ([\w@.-]+)")
# The states for which `systemctl is-active` ends with 0, and its exit status for the others.
ACTIVE, NOT_ACTIVE = ("active", "reloading", "refreshing"), 3
Run = Callable[[str, float], tuple[int, str]]


def run_commands(
    commands: Sequence[str], timeout: float, at_once: int | None = None, run: Run = shell
) -> list[tuple[int, str]]:
    """Returns the exit status and output of each command. `at_once` limits how many run at the same time.

    One systemctl answers all commands that only ask whether a unit is active.
    """
    units = {command: match[1] for command in commands if (match := IS_ACTIVE.fullmatch(command))}
    all_units = [f"systemctl is-active {' '.join(units.values())}"] if units else []
    others = [command for command in commands if command not in units]
    outputs = _side_by_side([*all_units, *others], timeout, at_once, run)
    if units:
        outputs |= zip(units, _of_each_unit(*outputs[all_units[0]], len(units)), strict=True)
    return [outputs[command] for command in commands]


def _of_each_unit(code: int, text: str, count: int) -> list[tuple[int, str]]:
    """Splits the output of `systemctl is-active`. An error or a timeout counts for every unit."""
    states = text.split()
    if len(states) != count or len(text.splitlines()) != count:
        return [(code or NOT_ACTIVE, text)] * count
    return [(0 if state in ACTIVE else NOT_ACTIVE, f"{state}\n") for state in states]


def _side_by_side(commands: Sequence[str], timeout: float, at_once: int | None, run: Run) -> dict[str, tuple[int, str]]:
    """Uses plain threads, because importing concurrent.futures costs as much as three probes."""
    outputs: dict[str, tuple[int, str]] = {}
    errors: list[Exception] = []
    turns = Semaphore(at_once or len(commands))

    def run_command(command: str) -> None:
        try:
            with turns:
                outputs[command] = run(command, timeout)
        except Exception as error:
            errors.append(error)

    threads = [Thread(target=run_command, args=(command,)) for command in commands]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    if errors:
        raise errors[0]
    return outputs
