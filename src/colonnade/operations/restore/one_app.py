"""Restores one app's database to a moment, through a copy beside the database. The other apps go on."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

from colonnade.components.pgbackrest.api import ROOT
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.progress import server_lines
from colonnade.model.site import Role
from colonnade.operations.backup.listing import read_all_backups
from colonnade.operations.backup.recovery_target import Goal
from colonnade.operations.backup.server_programs import find_target
from colonnade.operations.caches import CLEARED, clear_stale, mark_stale, require_none_stale
from colonnade.operations.database_servers import find_primary
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.operations.detached import require_no_detached
from colonnade.operations.dumps.ask_database import site_database
from colonnade.operations.dumps.carry_over import carry_runs, carry_sequences
from colonnade.operations.dumps.dump_import import require_extensions
from colonnade.operations.dumps.exact_export import ExactDump, export_exactly
from colonnade.operations.dumps.exact_load import load_cron_jobs, load_exactly
from colonnade.operations.dumps.new_database import NewDatabase
from colonnade.operations.dumps.room import room_of
from colonnade.operations.dumps.scratch import scratch_folder
from colonnade.operations.opening.opening import open_operation
from colonnade.operations.opening.unfinished_restore import (
    app_restore_mark,
    mark_restore,
    require_no_restore,
    unfinished_restore,
)
from colonnade.operations.restore.beside import STOP_COPY, make_copy
from colonnade.operations.restore.closing import hide_page, pause_app, resume_app, show_page
from colonnade.operations.restore.moments import describe_moment, require_within
from colonnade.operations.restore.restore import RestoreRequest, match_releases
from colonnade.operations.restore.restore_releases import AppRelease, changed_since, forget_migrations
from colonnade.operations.sequences.targets import Former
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
    site = session.site
    command = f"{request.command} --app {app.spec_name}"
    async with open_operation(session, "restore", record="restore", subject=command) as fleet:
        await require_no_restore(site, fleet)
        databases = Fleet({name: fleet.remotes[name] for name in fleet.reached(site.with_role(Role.DB))})
        restore = _AppRestore(session, AppServers(session.layout(), fleet, app), databases, moment, request)
        changes = await restore.confirm(yes)
        with scratch_folder() as folder:
            stale = await restore.replace_database(await restore.export(folder), command)
        await forget_migrations([restore.servers])
        await match_releases(session, changes, request.release)
        await restore.open_app()
        require_none_stale(stale)


@dataclass(frozen=True)
class _AppRestore:
    session: Session
    servers: AppServers
    databases: Fleet
    moment: datetime
    request: RestoreRequest

    async def confirm(self, yes: bool) -> list[tuple[Releases, AppRelease]]:
        """Says what the restore loses, and asks. Returns the change of the release, if there is one."""
        session = self.session
        app = self.servers.app
        fleet = self.servers.fleet
        require_within(self.moment, await read_all_backups(session.site, fleet), datetime.now(UTC))
        app_servers = fleet.reached(session.site.with_role(Role.APP))
        danger = "which may go on writing; nothing was changed"
        await require_no_detached(session.site, fleet, app_servers, danger, [app.name])
        changes = await changed_since([Releases(self.servers, session.visitor_cas, session.log)], self.moment)
        session.log(
            f"The database of {app.spec_name} goes back to {describe_moment(self.moment)}. Later writes are lost."
        )
        for _, change in changes:
            session.log(f"  {change.describe(self.request.release)}")
        session.log("Its sequences, the runs of its jobs, and its uploaded files stay as they are.")
        session.log(CLEARED)
        session.log("It goes on while that data is loaded. Then it is paused, and shows the maintenance page.")
        session.log("A copy beside the database is removed.")
        if not yes:
            await session.operator.ask("Go on?")
        return changes

    async def export(self, folder: Path) -> ExactDump:
        """Saves the app's database of the moment into the folder. The app goes on meanwhile."""
        copy, _ = await make_copy(self.session, self.databases, self.moment, self.request.skip)
        try:
            primary = await find_primary(self.session, self.databases)
            return await export_exactly(copy, primary, self.servers.app.name, folder, self.session.log)
        finally:
            await copy.run(STOP_COPY)

    async def replace_database(self, dump: ExactDump, command: str) -> list[App]:
        """Loads the dump beside the app's database. Only then it closes the app, and swaps the databases.

        Returns the app if its Valkey is still outdated.
        """
        app = self.servers.app
        log = self.session.log
        require_extensions(app, "the backup", dump.traits.extensions)
        primary = await find_primary(self.session, self.databases)
        database = NewDatabase(primary, app, dump.traits.extensions, dump.traits.locale, has_own_settings=True)
        room = room_of(self.session, self.databases)
        await room.require(dump.traits.size)
        async with database.created():
            with waiting_for(server_lines(log), app.name, "the dump to be loaded"):
                await room.watch(load_exactly(primary, app, dump, log))
            await self._close_app(primary, command)
            await mark_stale(self.session.site, self.servers.fleet, [app])
            stale = await clear_stale(self.session.site, self.servers.fleet, log)
            async with database.app_shut_out():
                await carry_sequences(primary, app.name, Former.COMPLETE, log)
                await database.swap()
        await database.finish(log)
        await load_cron_jobs(primary, app, dump)
        return stale

    async def _close_app(self, primary: Remote, command: str) -> None:
        """Ends the app's writes, and saves what must outlast the swap. If that fails, the app serves again."""
        app = self.servers.app
        mark = app_restore_mark(app.name)
        is_repeated = bool(await unfinished_restore(self.session.site, self.databases, mark))
        await mark_restore(self.databases, command, mark)
        try:
            await show_page(self.session, self.servers.fleet, [app], "app")
            await pause_app(self.servers, self.session.log)
            await self._name_undo(primary)
            await carry_runs(primary, app.name)
        except UserError:
            # An earlier attempt may have replaced the database, and not the release.
            if not is_repeated:
                with suppress(UserError):
                    await self.open_app()
            raise

    async def _name_undo(self, primary: Remote) -> None:
        """Prints the command that returns to the present state. Raises UserError if the archive cannot lead there."""
        try:
            present = await _archive_present(primary, self.request.skip)
        except UserError as error:
            if not self.request.without_undo:
                problem = "this restore could not be undone; nothing was changed"
                hint = "colonnade status; --without-undo gives the present state up"
                raise UserError(error.where, problem, hint, detail=error.detail or error.problem) from None
            self.session.log(f"warning: {error.where}: {error.problem}")
            return
        undo = RestoreRequest(present, skip=self.request.skip).command
        self.session.log(f"to return to the state before: {undo} --app {self.servers.app.spec_name}")

    async def open_app(self) -> None:
        """Removes the mark, and ends the maintenance and the pause that this restore has begun."""
        app = self.servers.app
        await hide_page(self.session, self.servers.fleet, [app], "app")
        await mark_restore(self.databases, None, app_restore_mark(app.name))
        await resume_app(self.servers, self.session.log)


async def _archive_present(primary: Remote, skip: tuple[str, ...]) -> datetime:
    """Returns a moment after the last commit. Raises UserError unless a backup and the archive lead there."""
    present = datetime.fromtimestamp(int(await site_database(primary, "postgres").ask(NEXT_SECOND)), UTC)
    await primary.require(f"{ROOT}/archive", "the last commits cannot be archived")
    await find_target(primary, Goal(present), skip=skip)
    return present
