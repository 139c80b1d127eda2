"""Restores the site to a point in time: maintenance page, database, releases."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from time import perf_counter

from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.durations import describe_length
from colonnade.model.progress import server_lines
from colonnade.operations.backup.listing import read_all_backups
from colonnade.operations.backup.recovery_target import (
    Goal,
    PastRestore,
    RecoveryTarget,
    goal_at,
    goal_before,
    restore_to_undo,
)
from colonnade.operations.backup.server_programs import find_target
from colonnade.operations.caches import CLEARED, require_none_stale
from colonnade.operations.database_servers import FAILOVER, database_fleet, primary_by_files
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.deploy.saved.release_copies import choose_in_bucket
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.operations.opening.opening import open_operation
from colonnade.operations.opening.unfinished_restore import mark_restore, unfinished_restore
from colonnade.operations.patch.extensions import update_extensions
from colonnade.operations.restore.closing import hide_page, show_page
from colonnade.operations.restore.earlier_backup import earlier_backup_hint, skip_options, with_hints
from colonnade.operations.restore.former_data import ABORT, discard_former_data, read_kept, room_warnings
from colonnade.operations.restore.moments import describe_moment, require_within
from colonnade.operations.restore.past_restores import read_past_restores, record_restore
from colonnade.operations.restore.replace_database import (
    UNPROTECTED,
    DatabaseReplacement,
    NotRestored,
    restore_commands,
)
from colonnade.operations.restore.restore_releases import (
    AppRelease,
    Choice,
    changed_since,
    forget_migrations,
    match_release,
)
from colonnade.operations.sequences.targets import Former
from colonnade.operations.session import Session
from colonnade.operations.uploads.mounts import await_mounts, unmounted_uploads
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet


@dataclass(frozen=True)
class RestoreRequest:
    moment: datetime | None
    """None for `--undo`, which returns to the last commit before the last restore."""
    release: Choice = Choice.THEN
    without_undo: bool = False
    """The present state may be given up where it cannot be archived."""
    lost: tuple[str, ...] = ()
    """Database servers that are left out."""
    skip: tuple[str, ...] = ()
    """Labels of backups that must not be restored."""

    @property
    def command(self) -> str:
        """Return the command that repeats this restore.

        It names the moment, since `10min` is another moment by then.
        """
        words = [f'--to "{self.moment.isoformat(" ")}"' if self.moment else "--undo"]
        words += [] if self.release is Choice.THEN else [f"--release {self.release}"]
        words += skip_options(self.skip)
        return " ".join(["colonnade restore", *words, *(f"--lost {name}" for name in self.lost)])


@dataclass(frozen=True)
class RestorePlan:
    goal: Goal
    target: RecoveryTarget
    unfinished: PastRestore | None
    """The last restore, if it failed."""
    changes: list[tuple[Releases, AppRelease]]

    @property
    def moment(self) -> datetime:
        return self.goal.moment


@dataclass(frozen=True)
class Restored:
    moment: datetime
    seconds: float
    """The duration of the restore, from the operator's confirmation."""


async def restore_in_place(session: Session, request: RestoreRequest, *, yes: bool = False) -> Restored:
    """Restore the database and the releases of a moment.

    Raises UserError on any failure; the maintenance page stays up once the database has been touched.
    """
    site = session.site
    async with open_operation(session, "restore", record="restore", subject=request.command) as fleet:
        databases = database_fleet(site, fleet, request.lost)
        plan = await _plan(session, fleet, databases, request)
        restore = _Restore(session, request, fleet, databases, plan, await unfinished_restore(site, databases))
        had_primary = await restore.confirm(yes)
        started = perf_counter()
        primary = await restore.require_primary(had_primary)
        await show_page(session, fleet, site.apps, "site")
        # Before the last commits are archived: what an app has just written must be among them.
        async with unmounted_uploads(site, fleet):
            begun = await restore.record_begin(primary)
            # After a failure from here on the page stays: a partly restored database must not serve.
            stale = await restore.replace_database(primary)
        await restore.record_database_whole(begun)
        await restore.update_extensions(primary)
        # A migration and the visitors both need the files.
        unmounted = await await_mounts(session, fleet, site.apps)
        await restore.match_releases()
        await hide_page(session, fleet, [app for app in site.apps if app not in unmounted], "site")
        await restore.record_undone(begun)
        await restore.start_backup()
        _require_none_unmounted(unmounted)
        require_none_stale(stale)
    return Restored(plan.moment, perf_counter() - started)


@dataclass(frozen=True)
class _Restore:
    """The steps of a restore in place. `primary` is None where the database has no primary."""

    session: Session
    request: RestoreRequest
    fleet: Fleet
    databases: Fleet
    plan: RestorePlan
    earlier: str | None
    """The command of an earlier restore that has left the database partly replaced."""

    async def confirm(self, yes: bool) -> str | None:
        """Say what the restore loses, and ask. Returns the primary."""
        primary = await self._find_primary(0 if self.earlier or self.plan.unfinished else FAILOVER)
        self.session.log(_describe(self.plan, self.request))
        if not (primary or self.plan.unfinished):
            self.session.log(
                "The database has no primary, so this cannot be undone. To keep its data instead: colonnade recover"
            )
        if self._has_whole_data(primary):
            for warning in await room_warnings(self.session.layout().postgres, self.databases):
                self.session.log(warning)
        if not yes:
            await self.session.operator.ask("Go on?")
        return primary

    async def require_primary(self, had_primary: str | None) -> str | None:
        """Return the primary. Raises UserError if the database has lost its primary since the question."""
        primary = await self._find_primary(FAILOVER if had_primary else 0)
        if had_primary and not primary:
            raise UserError(had_primary, "is no longer the primary; nothing was changed", "colonnade status")
        return primary

    async def record_begin(self, primary: str | None) -> PastRestore | None:
        """Mark the restore as unfinished, and record the last commit. If that fails, the site serves again."""
        if not self.earlier:
            # A server that was lost during a restore still has the copy of that time.
            await discard_former_data(self.databases)
        await mark_restore(self.databases, self.request.command)
        if not primary:
            return self.plan.unfinished
        replacement = self._replacement(primary)
        try:
            return await _record_last_commit(replacement, self.plan, self.request) or self.plan.unfinished
        except UserError:
            await mark_restore(self.databases, self.earlier)
            await replacement.start(replacement.replicas)
            # An earlier attempt may have replaced the database, and not the releases.
            if not self.earlier:
                await hide_page(self.session, self.fleet, self.session.site.apps, "site")
            raise

    async def replace_database(self, primary: str | None) -> list[App]:
        """Returns the apps whose Valkey is still outdated."""
        replacement = self._replacement(primary)
        postgres = replacement.layout.postgres
        if self._has_whole_data(primary):
            await replacement.keep_present(primary)
        goal, target = self.plan.goal, self.plan.target
        commands = restore_commands(postgres, self.databases.remotes, replacement.primary, target)
        try:
            return await replacement.run(commands, self.fleet, Former.COMPLETE)
        except NotRestored as error:
            other = await earlier_backup_hint(self.databases.remotes[error.where], goal, target, self.request.skip)
            way_back = f"to serve the former data again: {ABORT}" if await read_kept(self.databases) else error.hint
            raise with_hints(error, other, way_back) from None

    def _has_whole_data(self, primary: str | None) -> bool:
        return bool(primary) or not self.earlier

    async def record_database_whole(self, begun: PastRestore | None) -> None:
        """Let other commands run again: if a release fails in a later step, a deploy may be what helps."""
        await mark_restore(self.databases, None)
        if begun and not begun.is_undo:
            await record_restore(self.databases, replace(begun, is_finished=True))

    async def update_extensions(self, primary: str | None) -> None:
        if not self.request.lost:
            await update_restored_extensions(self.session, self.databases, self._next_primary(primary))

    async def match_releases(self) -> None:
        await forget_migrations(_app_servers(self.session, self.fleet))
        await match_releases(self.session, self.plan.changes, self.request.release)

    async def record_undone(self, begun: PastRestore | None) -> None:
        """Record the end of `--undo`. This comes last: once it is recorded, the same command would undo itself."""
        if begun and begun.is_undo:
            await record_restore(self.databases, replace(begun, is_finished=True))

    async def start_backup(self) -> None:
        """Start a backup, since the restore has begun a new timeline."""
        await self.databases.run_on(lambda remote: remote.run("systemctl start --no-block colonnade-backup"))

    async def _find_primary(self, within: float) -> str | None:
        return await primary_by_files(self.session.layout().postgres, self.databases, within)

    def _next_primary(self, primary: str | None) -> str:
        return primary or next(iter(self.databases.remotes))

    def _replacement(self, primary: str | None) -> DatabaseReplacement:
        return DatabaseReplacement(self.session.layout(), self.databases, self._next_primary(primary), self.session.log)


async def match_releases(session: Session, changes: list[tuple[Releases, AppRelease]], choice: Choice) -> None:
    """Gives each app the release that fits its restored database, also in the bucket."""
    for releases, change in changes:
        await match_release(releases, change, choice)
        if change.fitting(choice) is Choice.THEN:
            await choose_in_bucket(session, releases, change.then)


def _require_none_unmounted(unmounted: Mapping[App, UserError]) -> None:
    if unmounted:
        lines = [
            f"{error}\n  then: colonnade maintenance off --app {app.spec_name}" for app, error in unmounted.items()
        ]
        problem = "stays in maintenance without its uploaded files; the database is restored"
        raise UserError(" and ".join(app.spec_name for app in unmounted), problem, detail="\n".join(lines))


async def update_restored_extensions(session: Session, databases: Fleet, primary: str) -> None:
    """Updates the extensions whose packages are newer than the restored state. A failure is a warning."""
    try:
        await update_extensions(session.site, databases, databases.remotes[primary], server_lines(session.log))
    except UserError as error:
        session.log(f"warning: {error}")


async def _plan(session: Session, fleet: Fleet, databases: Fleet, request: RestoreRequest) -> RestorePlan:
    backups, past = await read_all_backups(session.site, databases), await read_past_restores(databases)
    if request.moment:
        require_within(request.moment, backups, datetime.now(UTC))
        goal = goal_at(past, request.moment)
    else:
        goal = goal_before(restore_to_undo(session.site, past))
    target = await find_target(next(iter(databases.remotes.values())), goal, skip=request.skip)
    all_releases = [Releases(steps, session.visitor_cas, session.log) for steps in _app_servers(session, fleet)]
    unfinished = past[-1] if past and not past[-1].is_finished else None
    return RestorePlan(goal, target, unfinished, await changed_since(all_releases, goal.moment))


def _app_servers(session: Session, fleet: Fleet) -> list[AppServers]:
    all_servers = (AppServers(session.layout(), fleet, app) for app in session.site.apps)
    return [servers for servers in all_servers if servers.apps]


def _describe(plan: RestorePlan, request: RestoreRequest) -> str:
    lost = describe_length((datetime.now(UTC) - plan.moment).total_seconds())
    lines = [
        f"The database goes back to {describe_moment(plan.moment)}. What was written in the {lost} since then is lost.",
        *(f"  {change.describe(request.release)}" for _, change in plan.changes),
        CLEARED,
        "Visitors get the maintenance page meanwhile.",
        *((UNPROTECTED,) if plan.target.is_earlier_database else ()),
        *plan.target.warnings,
    ]
    return "\n".join(lines)


async def _record_last_commit(
    replacement: DatabaseReplacement, plan: RestorePlan, request: RestoreRequest
) -> PastRestore | None:
    """Archive and record the last commit, so that `--undo` can return to it.

    Raises UserError while nothing has changed yet.
    """
    primary, restore = replacement.fleet.remotes[replacement.primary], None
    try:
        end = await replacement.archive()
        is_undo = request.moment is None
        last = PastRestore(datetime.now(UTC), plan.moment, end.timeline, end.position, is_undo, is_finished=False)
        # After a failed attempt, `--undo` returns to the state before that attempt.
        if not plan.unfinished:
            await _require_undoable(primary, last)
        restore = last
    except UserError as error:
        if not request.without_undo:
            raise
        replacement.log(f"warning: {error.where}: {error.problem}")
    # What the storage did not take may have been dropped meanwhile.
    await find_target(primary, plan.goal, skip=request.skip)
    if restore:
        await record_restore(replacement.fleet, restore)
    return restore


async def _require_undoable(primary: Remote, restore: PastRestore) -> None:
    try:
        await find_target(primary, goal_before(restore))
    except UserError as error:
        hint = "colonnade backup now, and run the command again; --without-undo gives the present state up"
        raise UserError(error.where, "this restore could not be undone", hint, detail=error.problem) from error
