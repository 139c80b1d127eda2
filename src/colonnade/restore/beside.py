"""A copy of the database at an earlier moment, on a replica's server, to read from."""

from __future__ import annotations

import shlex

from colonnade.components.pgbackrest import ROOT
from colonnade.errors import UserError
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet
from colonnade.restore.recovery_target import RecoveryTarget


async def start_copy(remote: Remote, target: RecoveryTarget) -> str:
    """When its last commit was made, as PostgreSQL writes it."""
    status, output, errors = await remote.run(f"{ROOT}/beside start {shlex.join(target.options)}")
    if status:
        detail = (output + errors).decode(errors="replace").strip()
        raise UserError(remote.server.name, "the copy could not be created", "colonnade backup list", detail=detail)
    return output.decode().strip()


async def end_copies(fleet: Fleet) -> None:
    """Wherever there is one."""

    async def stop(remote: Remote) -> None:
        await remote.run(f"{ROOT}/beside stop")

    await fleet.run_on(stop)
