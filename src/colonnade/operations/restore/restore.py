"""Restores the site to a point in time: maintenance page, database, releases."""

from __future__ import annotations

from dataclasses import dataclass, replace
from datetime import UTC, datetime
from time import perf_counter

from colonnade.errors import UserError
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
from colonnade.operations.database_servers import FAILOVER, database_fleet, primary_by_files
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.deploy.server_steps import AppServers
from colonnade.operations.maintenance import switch_maintenance
from colonnade.operations.opening.opening import open_operation
from colonnade.operations.opening.unfinished_restore import mark_restore, unfinished_restore
from colonnade.operations.patch.extensions import update_extensions
from colonnade.operations.restore.moments import describe_length, describe_moment, require_within
from colonnade.operations.restore.past_restores import read_past_restores, record_restore
from colonnade.operations.restore.replace_database import UNPROTECTED, DatabaseReplacement, restore_commands
from colonnade.operations.restore.restore_releases import (
    AppRelease,
    Choice,
    changed_since,
    forget_migrations,
    match_release,
)
from colonnade.operations.session import Session
from colonnade.operations.uploads.mounts import unmounted_uploads
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet


@dataclass(frozen=True)
class RestoreRequest:
    moment: datetime | None
    """None: the last commit before the last restore."""
    release: Choice = Choice.THEN
    without_undo: bool = False
    """The present state may be given up where it cannot be archived."""
    lost: tuple[str, ...] = ()
    """Database servers that are left out."""

    @property
    def command(self) -> str:
        """The same again: `10min` is another moment by then."""
        words = [f'--to "{self.moment.isoformat(" ")}"' if self.moment else "--undo"]
        words += [] if self.release is Choice.THEN else [f"--release {self.release}"]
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
    """Since the confirmation."""


async def restore_in_place(session: Session, request: RestoreRequest, *, yes: bool = False) -> Restored:
    """Raises UserError on any failure; the maintenance page stays up once the database has been touched."""
    site, layout = session.site, session.layout()
    async with open_operation(session, "restore", record="restore", subject=request.command) as fleet:
        databases = database_fleet(site, fleet, request.lost)
        plan = await _plan(session, fleet, databases, request)
        earlier = await unfinished_restore(site, databases)
        had_primary = await primary_by_files(layout.postgres, databases, 0 if earlier or plan.unfinished else FAILOVER)
        session.log(_describe(plan, request))
        if not (had_primary or plan.unfinished):
            session.log(
                "The database has no primary, so this cannot be undone. To keep its data instead: colonnade recover"
            )
        if not yes:
            session.operator.confirm("Go on?")
        started = perf_counter()
        leader = await primary_by_files(layout.postgres, databases, FAILOVER if had_primary else 0)
        if had_primary and not leader:
            raise UserError(had_primary, "is no longer the primary; nothing was changed", "colonnade status")
        replacement = DatabaseReplacement(layout, databases, leader or next(iter(databases.remotes)), session.log)
        apps = [app.name for app in site.apps]
        await switch_maintenance(site, fleet, "on", apps)
        # Before the last commits are archived: what an app has just written must be among them.
        async with unmounted_uploads(site, fleet):
            begun = plan.unfinished
            await mark_restore(databases, request.command)
            if leader:
                try:
                    begun = await _record_last_commit(replacement, plan, request) or begun
                except UserError:
                    await mark_restore(databases, earlier)
                    await replacement.start(replacement.replicas)
                    await switch_maintenance(site, fleet, "off", apps)
                    raise
            # After a failure from here on the page stays: a partly restored database must not serve.
            await replacement.run(
                restore_commands(layout.postgres, databases.remotes, replacement.primary, plan.target)
            )
        # The database is whole. If its release fails below, a deploy may be what helps.
        await mark_restore(databases, None)
        if begun and not begun.is_undo:
            # The site may go on from here, whatever becomes of its releases. An undoing, run again, would undo itself.
            await record_restore(databases, replace(begun, is_finished=True))
        if not request.lost:
            await update_restored_extensions(session, databases, replacement.primary)
        await forget_migrations(_app_servers(session, fleet))
        for releases, change in plan.changes:
            await match_release(releases, change, request.release)
        await switch_maintenance(site, fleet, "off", apps)
        if begun and begun.is_undo:
            await record_restore(databases, replace(begun, is_finished=True))
        # From a moment that was left behind no later one can be reached.
        await databases.run_on(lambda remote: remote.run("systemctl start --no-block colonnade-backup"))
    return Restored(plan.moment, perf_counter() - started)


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
    target = await find_target(next(iter(databases.remotes.values())), goal)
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
        "Visitors get the maintenance page meanwhile.",
        *((UNPROTECTED,) if plan.target.is_earlier_database else ()),
        *plan.target.warnings,
    ]
    return "\n".join(lines)


async def _record_last_commit(
    replacement: DatabaseReplacement, plan: RestorePlan, request: RestoreRequest
) -> PastRestore | None:
    """So that `--undo` can return to the last commit. Raises UserError while nothing has changed yet."""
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
    await find_target(primary, plan.goal)
    if restore:
        await record_restore(replacement.fleet, restore)
    return restore


async def _require_undoable(primary: Remote, restore: PastRestore) -> None:
    try:
        await find_target(primary, goal_before(restore))
    except UserError as error:
        hint = "colonnade backup now, and run the command again; --without-undo gives the present state up"
        raise UserError(error.where, "this restore could not be undone", hint, detail=error.problem) from error
