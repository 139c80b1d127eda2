"""Runs a long step of a recovery in a transient unit, so that the step outlasts the operator's connection."""

from __future__ import annotations

from colonnade.errors import UserError
from colonnade.model.scripts import shell_script
from colonnade.remote.connection import Remote
from colonnade.remote.waiting import Wait

UNIT = "colonnade-recover"
JOURNAL = f"journalctl --quiet -I -u {UNIT} -o cat --no-pager"
# Seconds without a line in the journal. A checkpoint after a long replay logs nothing.
SILENCE = 900.0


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
