"""Makes a read-only copy of the database as it was at an earlier moment, on a replica's server."""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from datetime import UTC, datetime
from pathlib import Path

from colonnade.components.pgbackrest.api import COPY_SOCKETS, ROOT
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.site import Role
from colonnade.operations.backup.listing import read_all_backups
from colonnade.operations.backup.recovery_target import goal_at
from colonnade.operations.backup.server_programs import find_target, run_with_progress
from colonnade.operations.database_servers import find_primary, find_replica
from colonnade.operations.dumps.dump_export import export_copy
from colonnade.operations.restore.earlier_backup import earlier_backup_hint, with_hints
from colonnade.operations.restore.moments import describe_moment, require_within
from colonnade.operations.restore.past_restores import read_past_restores
from colonnade.operations.session import Session
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet, open_fleet

NO_COPY = "the copy could not be created"
STOP_COPY = f"{ROOT}/beside stop"


async def restore_beside(session: Session, moment: datetime, skip: tuple[str, ...] = ()) -> str:
    """Start a copy of a moment beside the database.

    Returns the time of the copy's last commit, as PostgreSQL writes it.
    """
    async with open_fleet(session.site.with_role(Role.DB), session.site.access) as fleet:
        require_within(moment, await read_all_backups(session.site, fleet), datetime.now(UTC))
        _, newest = await make_copy(session, fleet, moment, skip)
    return newest


async def make_copy(session: Session, databases: Fleet, moment: datetime, skip: tuple[str, ...]) -> tuple[Remote, str]:
    """Replaces any copy by one of this moment. Returns its server, and the time of its last commit."""
    goal = goal_at(await read_past_restores(databases), moment)
    await archive_wal(session, databases)
    replica = await find_replica(session, databases)
    target = await find_target(replica, goal, skip=skip)
    for warning in target.warnings:
        session.log(warning)
    session.log(f"restores {describe_moment(moment)} on {replica.server.name}, beside the running database")
    try:
        newest = await run_with_progress(
            replica, f"{ROOT}/beside start {shlex.join(target.options)}", session.log, NO_COPY
        )
    except UserError as error:
        raise with_hints(
            error, await earlier_backup_hint(replica, goal, target, skip), "colonnade backup list"
        ) from None
    # After a failover an earlier copy is on another server, and would be read in place of this copy.
    await databases.run_on(lambda remote: remote.run(STOP_COPY), databases.remotes.keys() - {replica.server.name})
    return replica, newest


async def find_copy(databases: Fleet) -> Remote:
    """Returns the server that has the copy. Raises UserError if none has."""
    answers, _ = await databases.run_on(lambda remote: remote.run(f"test -S {COPY_SOCKETS}/.s.PGSQL.5432"))
    for name, answer in answers.items():
        if answer.status == 0:
            return databases.remotes[name]
    hint = 'colonnade restore --beside --to "2026-12-17 14:03"'
    raise UserError("--beside", "there is no copy beside the database", hint)


async def export_beside(session: Session, app: App, tables: Sequence[str], target: Path) -> None:
    """Saves the app's database, or these tables, as the copy has them."""
    async with open_fleet(session.site.with_role(Role.DB), session.site.access) as fleet:
        await export_copy(await find_copy(fleet), app.name, tables, target, session.log)


async def end_beside(session: Session) -> None:
    """Remove the copy from every server that has one."""
    async with open_fleet(session.site.with_role(Role.DB), session.site.access) as fleet:
        await fleet.run_on(lambda remote: remote.run(STOP_COPY))


async def archive_wal(session: Session, fleet: Fleet) -> None:
    """Make the primary archive its newest WAL. A failure is a warning."""
    primary = await find_primary(session, fleet)
    status, _, errors = await primary.run(f"{ROOT}/archive")
    if status:
        session.log(f"warning: {primary.server.name}: {errors.decode(errors='replace').strip()}")
