"""Restores one app's database to a moment, through a copy beside the database. The other apps go on."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from pathlib import Path
from tempfile import TemporaryDirectory

from colonnade.components.pgbackrest.api import ROOT
from colonnade.components.shared.postgres.extensions import extensions_of
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.progress import server_lines
from colonnade.model.site import Role
from colonnade.operations.backup.listing import read_all_backups
from colonnade.operations.backup.recovery_target import Goal
from colonnade.operations.backup.server_programs import find_target
from colonnade.operations.database_servers import find_primary
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.deploy.server_steps import AppServers
from colonnade.operations.detached import require_no_detached
from colonnade.operations.dumps.ask_database import site_database
from colonnade.operations.dumps.carry_over import carry_over
from colonnade.operations.dumps.dump_export import export_copy
from colonnade.operations.dumps.dump_import import plan_import
from colonnade.operations.dumps.sources import Source
from colonnade.operations.maintenance import pause_apps, paused_apps, resume, switch_maintenance
from colonnade.operations.opening.opening import open_operation
from colonnade.operations.opening.unfinished_restore import (
    app_restore_mark,
    mark_restore,
    require_no_restore,
    unfinished_restore,
)
from colonnade.operations.restore.beside import STOP_COPY, make_copy
from colonnade.operations.restore.moments import describe_moment, require_within
from colonnade.operations.restore.restore import RestoreRequest, match_releases
from colonnade.operations.restore.restore_releases import AppRelease, changed_since, forget_migrations
from colonnade.operations.session import Session
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet
from colonnade.remote.waiting import waiting_for

# A whole second after all commits so far, by the clock that has stamped them.
NEXT_SECOND = "SELECT floor(extract(epoch FROM clock_timestamp())) FROM pg_sleep(1)"


async def restore_app(
    session: Session, app: App, moment: datetime, request: RestoreRequest, *, yes: bool = False
) -> None:
    """Replaces the app's database all at once, and gives the app the release of that moment."""
    site, command = session.site, f"{request.command} --app {app.spec_name}"
    if "timescaledb" in extensions_of(app):
        raise UserError(
            app.spec_name, "has timescaledb, whose dumps cannot be loaded", "restore all apps: leave out --app"
        )
    async with open_operation(session, "restore", record="restore", subject=command) as fleet:
        await require_no_restore(site, fleet)
        databases = Fleet({name: fleet.remotes[name] for name in fleet.reached(site.with_role(Role.DB))})
        servers, mark = AppServers(session.layout(), fleet, app), app_restore_mark(app.name)
        restore = _AppRestore(session, servers, databases, moment, request)
        changes = await restore.confirm(yes)
        is_repeated = bool(await unfinished_restore(site, databases, mark))
        stays_paused = not is_repeated and app.name in await paused_apps(site, fleet)
        await mark_restore(databases, command, mark)
        await switch_maintenance(site, fleet, "on", [app.name])
        await pause_apps([servers], session.log)
        try:
            await restore.replace_database()
        except UserError:
            # An earlier attempt may have replaced the database, and not the release.
            if not (is_repeated or restore.may_be_replaced):
                with suppress(UserError):
                    await restore.finish(stays_paused)
            raise
        await forget_migrations([servers])
        await match_releases(session, changes, request.release)
        await restore.finish(stays_paused)


@dataclass
class _AppRestore:
    session: Session
    servers: AppServers
    databases: Fleet
    moment: datetime
    request: RestoreRequest
    may_be_replaced: bool = False

    async def confirm(self, yes: bool) -> list[tuple[Releases, AppRelease]]:
        """Says what the restore loses, and asks. Returns the change of the release, if there is one."""
        session, app, fleet = self.session, self.servers.app, self.servers.fleet
        require_within(self.moment, await read_all_backups(session.site, fleet), datetime.now(UTC))
        app_servers, danger = (
            fleet.reached(session.site.with_role(Role.APP)),
            "which may go on writing; nothing was changed",
        )
        await require_no_detached(session.site, fleet, app_servers, danger, [app.name])
        changes = await changed_since([Releases(self.servers, session.visitor_cas, session.log)], self.moment)
        session.log(
            f"The database of {app.spec_name} goes back to {describe_moment(self.moment)}. Later writes are lost."
        )
        for _, change in changes:
            session.log(f"  {change.describe(self.request.release)}")
        session.log("Its sequences, the runs of its jobs, its uploaded files and its cache stay as they are.")
        session.log("Meanwhile it is paused, and shows the maintenance page. A copy beside the database is removed.")
        if not yes:
            await session.operator.ask("Go on?")
        return changes

    async def replace_database(self) -> None:
        session, app = self.session, self.servers.app
        with TemporaryDirectory(prefix="colonnade-") as folder:
            dump = Path(folder, "dump")
            copy, _ = await make_copy(session, self.databases, self.moment, self.request.skip)
            try:
                await export_copy(copy, app.name, (), dump, session.log)
            finally:
                await copy.run(STOP_COPY)
            primary = await find_primary(session, self.databases)
            planned = await plan_import(primary, app, Source("the backup", dump))
            for warning in planned.warnings:
                session.log(f"warning: {warning}")
            with waiting_for(server_lines(session.log), app.name, "the dump to be loaded"):
                await replace(planned, before_swap=self._before_swap).run(primary, session.log)

    async def _before_swap(self, primary: Remote) -> None:
        try:
            present = await _archive_present(primary, self.request.skip)
            undo = RestoreRequest(present, skip=self.request.skip).command
            self.session.log(f"to return to the state before: {undo} --app {self.servers.app.spec_name}")
        except UserError as error:
            if not self.request.without_undo:
                hint = "colonnade status; --without-undo gives the present state up"
                raise UserError(
                    error.where,
                    "this restore could not be undone; nothing was changed",
                    hint,
                    detail=error.detail or error.problem,
                ) from None
            self.session.log(f"warning: {error.where}: {error.problem}")
        await carry_over(primary, self.servers.app.name)
        self.may_be_replaced = True

    async def finish(self, stays_paused: bool) -> None:
        """Removes the mark, and lets the app serve, unless an operator had paused it before."""
        app = self.servers.app
        if not stays_paused:
            await switch_maintenance(self.session.site, self.servers.fleet, "off", [app.name])
        await mark_restore(self.databases, None, app_restore_mark(app.name))
        if stays_paused:
            self.session.log(f"{app.spec_name} stays paused: colonnade maintenance off --app {app.spec_name}")
        else:
            await resume([self.servers], self.session.log)


async def _archive_present(primary: Remote, skip: tuple[str, ...]) -> datetime:
    """Returns a moment after the last commit. Raises UserError unless a backup and the archive lead there."""
    present = datetime.fromtimestamp(int(await site_database(primary, "postgres").ask(NEXT_SECOND)), UTC)
    await primary.require(f"{ROOT}/archive", "the last commits cannot be archived")
    await find_target(primary, Goal(present), skip=skip)
    return present
