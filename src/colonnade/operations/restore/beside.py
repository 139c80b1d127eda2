"""A copy of the database at an earlier moment, on a replica's server, to read from."""

from __future__ import annotations

import shlex
from datetime import UTC, datetime

from colonnade.components.pgbackrest.api import ROOT
from colonnade.errors import UserError
from colonnade.model.site import Role
from colonnade.operations.backup.listing import read_all_backups
from colonnade.operations.backup.recovery_target import goal_at
from colonnade.operations.backup.server_programs import find_target, run_with_progress
from colonnade.operations.database_servers import find_primary, find_replica
from colonnade.operations.restore.moments import describe_moment, require_within
from colonnade.operations.restore.past_restores import read_past_restores
from colonnade.operations.session import Session
from colonnade.remote.fleet import Fleet, open_fleet

NO_COPY = "the copy could not be created"
HAS_STOPPED = f"test -x {ROOT}/fetch-wal || journalctl -I -u colonnade-beside -q --grep 'recovery stopping'"


async def restore_beside(session: Session, moment: datetime) -> str:
    """Start a copy of a moment beside the database.

    Returns the time of the copy's last commit, as PostgreSQL writes it.
    """
    async with open_fleet(session.site.with_role(Role.DB), session.site.access) as fleet:
        backups, past = await read_all_backups(session.site, fleet), await read_past_restores(fleet)
        require_within(moment, backups, datetime.now(UTC))
        await archive_wal(session, fleet)
        replica = await find_replica(session, fleet)
        target = await find_target(replica, goal_at(past, moment))
        for warning in target.warnings:
            session.log(warning)
        session.log(f"restores {describe_moment(moment)} on {replica.server.name}, beside the running database")
        start = f"{ROOT}/beside start {shlex.join(target.options)}"
        newest = await run_with_progress(replica, start, session.log, NO_COPY, "colonnade backup list")
        # The program of an older release takes any pause of replay for the target.
        if (await replica.run(HAS_STOPPED)).status:
            await replica.run(f"{ROOT}/beside stop")
            problem = "replay has paused before the moment, so the copy was removed"
            raise UserError(replica.server.name, problem, "colonnade apply, and run the command again")
    return newest


async def end_beside(session: Session) -> None:
    """Remove the copy from every server that has one."""
    async with open_fleet(session.site.with_role(Role.DB), session.site.access) as fleet:
        await fleet.run_on(lambda remote: remote.run(f"{ROOT}/beside stop"))


async def archive_wal(session: Session, fleet: Fleet) -> None:
    """Make the primary archive its newest WAL. A failure is a warning."""
    primary = await find_primary(session, fleet)
    status, _, errors = await primary.run(f"{ROOT}/archive")
    if status:
        session.log(f"warning: {primary.server.name}: {errors.decode(errors='replace').strip()}")
