"""Tries the migrations of new releases on a throwaway copy of the database."""

from __future__ import annotations

from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager

from colonnade.build.bundle import Bundle
from colonnade.components.pgbackrest.api import ROOT, backup_servers
from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.model.progress import Log
from colonnade.operations.backup.server_programs import run_with_progress
from colonnade.operations.database_servers import find_replica
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.operations.opening.opening import open_operation
from colonnade.operations.rehearse.on_copy import Rehearsed, rehearse_migration
from colonnade.operations.restore.beside import NO_COPY, archive_wal
from colonnade.operations.session import Session
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet

REHEARSAL = f"{ROOT}/rehearsal"


async def rehearse(
    session: Session, built: Sequence[tuple[App, Bundle]], *, reachable: bool = False
) -> list[Rehearsed]:
    """Run each release's migration on a copy of the database. The releases stay on the servers, and serve nothing."""
    layout, results = session.layout(), []
    async with open_operation(session, "deploy --rehearse") as fleet, _copy(session, fleet) as copy:
        for app, bundle in built:
            servers = AppServers(layout, fleet, app)
            servers.require(reachable)
            releases = Releases(servers, session.visitor_cas, session.log)
            state = await servers.survey()
            servers.require_packages(state.all)
            await releases.ship(bundle, state, session.operator.transfer_progress())
            server = fleet.remotes[servers.apps[0].name]
            session.log(f"{server.server.name} migrates the copy: {app.migrate}")
            results.append(await rehearse_migration(layout, app, bundle.release, server, copy))
    return results


def require_rehearsable(session: Session, apps: Sequence[App]) -> list[App]:
    """Return the apps with a migration. Raises UserError if there is none, or no backup to make a copy from."""
    if not backup_servers(session.site):
        problem = "a rehearsal restores a backup, and the site makes none"
        raise UserError("backups.days", problem, "set days = 14 in [backups], and apply", exit_code=Exit.USAGE)
    if not (migrating := [app for app in apps if app.migrate]):
        hint = f"set migrate in [apps.{apps[0].spec_name}]"
        raise UserError("--rehearse", "there is no migration to rehearse", hint, exit_code=Exit.USAGE)
    return migrating


@asynccontextmanager
async def _copy(session: Session, fleet: Fleet) -> AsyncIterator[Remote]:
    """Archives the newest WAL, and runs a copy of the database on a replica during the context."""
    replica = await find_replica(session, fleet)
    await archive_wal(session, fleet)
    async with running_copy(replica, session.log):
        yield replica


@asynccontextmanager
async def running_copy(replica: Remote, log: Log) -> AsyncIterator[Remote]:
    """Restore all of the archive on a database server for the duration of the block."""
    log(f"restores the database on {replica.server.name}, beside the running one")
    try:
        start = f"{REHEARSAL} start {replica.server.address}"
        await run_with_progress(replica, start, log, NO_COPY, "colonnade backup list")
        yield replica
    finally:
        await replica.run(f"{REHEARSAL} stop")
