"""A copy of the database at an earlier moment, on a replica's server, to read from."""

from __future__ import annotations

import shlex

from colonnade.components.pgbackrest import ROOT
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet
from colonnade.restore.recovery_target import RecoveryTarget


async def start_copy(remote: Remote, target: RecoveryTarget) -> str:
    """When its last commit was made, as PostgreSQL writes it."""
    start = f"{ROOT}/beside start {shlex.join(target.options)}"
    output = await remote.require(start, "the copy could not be created", hint="colonnade backup list")
    return output.decode().strip()


async def end_copies(fleet: Fleet) -> None:
    """Wherever there is one."""
    await fleet.run_on(lambda remote: remote.run(f"{ROOT}/beside stop"))
