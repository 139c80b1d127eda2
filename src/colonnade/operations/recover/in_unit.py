"""Runs a long step of a recovery in a transient unit, so that the step outlasts the operator's connection."""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeVar

from colonnade.errors import UserError
from colonnade.model.scripts import shell_script
from colonnade.model.sources import source_files
from colonnade.onhost.lib.archives import pack
from colonnade.remote.connection import Remote
from colonnade.remote.waiting import Wait

T = TypeVar("T")
UNIT = "colonnade-recover"
JOURNAL = f"journalctl --quiet -I -u {UNIT} -o cat --no-pager"
# Seconds without a line in the journal. A checkpoint after a long replay logs nothing.
SILENCE = 900.0
MAIN = """import subprocess, sys
from colonnade.onhost.lib.answers import Failed
from {module} import {step}
try:
    {step}({argument!r})
except (Failed, OSError, subprocess.CalledProcessError) as error:
    sys.exit(str(error))
"""


def step_program(step: Callable[[T], object], argument: T) -> bytes:
    """Returns a zip file that Python runs: it calls the step. So a recovery needs no program of the last apply."""
    main = MAIN.format(module=step.__module__, step=step.__name__, argument=argument)
    return pack({**source_files(step.__module__), "__main__.py": main})


async def run_in_unit(remote: Remote, account: str, program: bytes, problem: str, hint: str) -> None:
    """Runs a `step_program` to its end. Raises UserError if it fails or falls silent."""
    name = remote.server.name
    start = shell_script("operations/recover", "start-unit", UNIT=UNIT, ACCOUNT=account)
    await remote.require(start, problem, stdin=program)
    wait = Wait(SILENCE, 0.5)
    while True:
        answer = await remote.require(f"systemctl show -P SubState {UNIT}; {JOURNAL} -n 1 || true", problem)
        state, _, line = answer.decode(errors="replace").strip().partition("\n")
        if state == "exited":
            await remote.require(f"systemctl stop {UNIT}", problem)
            return
        if state in ("failed", "dead") or not await wait.pause({name: line}):
            detail = (await remote.run(f"{JOURNAL} -n 15; systemctl stop {UNIT}; systemctl reset-failed {UNIT}")).text
            raise UserError(name, problem, hint, detail=detail)
