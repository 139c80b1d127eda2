"""Gives new servers the database and the releases of lost servers, from the bucket."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from contextlib import suppress
from datetime import UTC, datetime, timedelta

from colonnade.components.pgbackrest.api import BackupOptions
from colonnade.components.standby.api import first_site
from colonnade.errors import Exit, UserError
from colonnade.model.progress import silent
from colonnade.model.recovery import HAS_DATABASE
from colonnade.model.site import Role
from colonnade.operations.apply import Applied, apply
from colonnade.operations.apply_guards import Allowed
from colonnade.operations.backup.backup import back_up
from colonnade.operations.backup.listing import read_all_backups
from colonnade.operations.backup.recovery_sheet import spec_name
from colonnade.operations.backup.recovery_target import RecoveryTarget
from colonnade.operations.backup.server_programs import find_target
from colonnade.operations.database_servers import database_fleet, primary_by_files
from colonnade.operations.deploy.deploy import Deployed
from colonnade.operations.opening.opening import open_operation
from colonnade.operations.opening.unfinished_restore import mark_restore, unfinished_restore
from colonnade.operations.restore.abort import return_to_former_data
from colonnade.operations.restore.earlier_backup import earlier_backup_hint, skip_options, with_hints
from colonnade.operations.restore.earlier_bucket import bring_back_uploads, revert_bucket
from colonnade.operations.restore.former_data import ABORT, discard_former_data, read_kept, room_warnings
from colonnade.operations.restore.moments import describe_moment
from colonnade.operations.restore.replace_database import (
    UNPROTECTED,
    DatabaseReplacement,
    NotRestored,
    recover_commands,
)
from colonnade.operations.restore.restore import update_restored_extensions
from colonnade.operations.restore.saved_releases import deploy_saved
from colonnade.operations.sequences.targets import Former
from colonnade.operations.serving_site import fetch_takeover
from colonnade.operations.session import Session
from colonnade.operations.unused_data import find_unused_data
from colonnade.operations.uploads.mounts import await_mounts, unmounted_uploads
from colonnade.operations.visit import Visit, connect_and_visit
from colonnade.remote.fleet import Fleet, open_fleet

COMMAND = "colonnade restore --from-nothing"
# A site that runs archives a segment at least every five minutes.
STILL_RUNNING = timedelta(minutes=7)
MAY_RUN = "warning: the old servers may still run. After this restore the bucket refuses their WAL and their backups"


async def restore_from_bucket(
    session: Session,
    skip: tuple[str, ...] = (),
    *,
    as_of: datetime | None = None,
    yes: bool = False,
    on_applied: Callable[[Applied], None] = silent,
    on_live: Callable[[Deployed], None] = silent,
) -> Visit:
    """Set up new servers, and give them the newest database and releases that the bucket has.

    With `as_of`, the bucket first becomes what it was at that moment.
    """
    bucket = _require_bucket(session)
    written = await _revert_bucket(session, as_of, yes) if as_of else None
    session.log(
        f"The servers of {session.site.name} get the newest state that {bucket} has. What they have now is lost."
    )
    agreed = None
    if not yes:
        agreed = await _foresee_warnings(session, skip)
        await session.operator.ask("Go on?")
    await _allow_empty_database(session)
    # A key that can only read must not stop a recovery.
    on_applied(await apply(session, Allowed(untried_bucket=True, lost_data=True), yes=True))
    primary, last_commit = await _restore_database(session, bucket, agreed, skip, as_of)
    await deploy_saved(session, primary, last_commit, on_live, written=written)
    visit = await connect_and_visit(session)
    await _await_backup(session, visit)
    return visit


def _require_bucket(session: Session) -> str:
    if bucket := session.site.option(BackupOptions).bucket:
        return bucket
    problem = "the site's own servers had the backups"
    raise UserError("backups.bucket", problem, "bring back one of the database servers that kept them")


async def _revert_bucket(session: Session, as_of: datetime, yes: bool) -> Mapping[str, float]:
    """Comes before `apply`, whose first backup would put the empty database into an emptied bucket."""
    async with open_operation(session, "restore") as fleet:
        await _require_last_to_serve(session, fleet)
        return await revert_bucket(session, fleet, as_of, yes=yes)


async def _allow_empty_database(session: Session) -> None:
    """Let the servers begin with an empty database, which the backup then replaces."""
    async with open_operation(session, "restore") as fleet:
        await _require_last_to_serve(session, fleet)
        databases = database_fleet(session.site, fleet)
        # `apply` needs a database that starts.
        if await unfinished_restore(session.site, databases) and (kept := await read_kept(databases)):
            await return_to_former_data(session, fleet, databases, kept)
        await fleet.require(f"rm -f {HAS_DATABASE}", f"{HAS_DATABASE} cannot be removed")
        await mark_restore(fleet, None)


async def _require_last_to_serve(session: Session, fleet: Fleet) -> None:
    """Raises UserError if the partner has served last. This site's folder in the bucket then has older data."""
    if not (partner := session.site.partner):
        return
    takeover, error = await fetch_takeover(session, fleet)
    if not error and (takeover["serving"] if takeover else first_site(session.site)) == partner.name:
        file = spec_name(session.loaded.path, partner.environment)
        problem = f"{partner.name} has served last, so the newest backups are its own; nothing was changed"
        hint = f"if it is lost too, write the new servers into {file}, and run the command {partner.option}"
        raise UserError(session.site.name, problem, hint)


async def _restore_database(
    session: Session, bucket: str, agreed: Collection[str] | None, skip: tuple[str, ...], as_of: datetime | None
) -> tuple[str, datetime]:
    """Restore the last commit in the archive, and return the primary and the time of that commit.

    Raises UserError for a warning about the archive that is not `agreed`. None agrees to every warning.
    """
    async with open_operation(session, "restore", record="restore", subject="from the bucket") as fleet:
        layout, databases = session.layout(), database_fleet(session.site, fleet)
        if not await read_all_backups(session.site, databases):
            hint = f"check [backups] and the site's name; if the backups were deleted: {COMMAND} --bucket-as-of TIME"
            raise UserError(bucket, f"there is no backup of {session.site.name}", hint)
        primary, target = await _newest_target(session, databases, skip)
        warnings = await _show_target(session, databases, target)
        if agreed is not None and set(warnings) - set(agreed):
            problem = "the servers are set up, but nothing was restored: your answer did not cover these warnings"
            hint = f"run the command again, which shows them and asks: {COMMAND}"
            raise UserError(session.site.name, problem, hint, exit_code=Exit.NEEDS_CONFIRMATION)
        replacement = DatabaseReplacement(layout, databases, primary, session.log, COMMAND)
        async with unmounted_uploads(session.site, fleet):
            await _replace(replacement, fleet, target, skip)
            if as_of:
                await bring_back_uploads(session, fleet, databases.remotes[primary], as_of)
        await mark_restore(databases, None)
        if last_commit := await replacement.last_commit():
            session.log(f"The last restored commit is from {describe_moment(last_commit)}.")
        await update_restored_extensions(session, databases, primary)
        session.log(UNPROTECTED)
        # It runs during the deploy, and also if the deploy fails.
        await databases.remotes[primary].run("systemctl start --no-block colonnade-backup")
        # A migration may need the files. The visit at the end fails without them.
        for error in (await await_mounts(session, fleet, session.site.apps)).values():
            session.log(f"warning: {error}")
        # The backup may have an app under a name that this spec lacks. An app of the spec may be empty then.
        for finding in await find_unused_data(session.site, fleet):
            session.log(f"warning: {finding.problem}")
    return primary, last_commit or target.archived


async def _replace(
    replacement: DatabaseReplacement, fleet: Fleet, target: RecoveryTarget, skip: tuple[str, ...]
) -> None:
    """Discards former data, keeps the present data, and restores the target on the database servers."""
    databases, primary = replacement.fleet, replacement.primary
    command = " ".join([COMMAND, *skip_options(skip)])
    await discard_former_data(databases)
    await mark_restore(databases, command)
    await replacement.keep_present(primary)
    commands = recover_commands(replacement.layout.postgres, databases.remotes, primary, target)
    try:
        await replacement.run(commands, fleet, Former.PARTIAL)
    except NotRestored as error:
        other = await earlier_backup_hint(databases.remotes[primary], None, target, skip)
        way_back = f"for the data that these servers had: {ABORT}" if await read_kept(databases) else ""
        earlier = "if WAL is damaged, name a moment before it: colonnade restore --to TIME"
        raise with_hints(error, command, other, earlier, way_back) from None


async def _foresee_warnings(session: Session, skip: tuple[str, ...]) -> tuple[str, ...]:
    """Shows what the archive has, and returns its warnings. Only servers that are set up can read the archive."""
    site = session.site
    with suppress(UserError):
        async with open_fleet(site.with_role(Role.DB), site.access) as fleet:
            if fleet.remotes:
                databases = database_fleet(site, fleet)
                _, target = await _newest_target(session, databases, skip)
                return await _show_target(session, databases, target)
    return ()


async def _newest_target(session: Session, databases: Fleet, skip: tuple[str, ...]) -> tuple[str, RecoveryTarget]:
    """Returns the server that becomes the primary, and its way to the end of the archive."""
    primary = await primary_by_files(session.layout().postgres, databases) or next(iter(databases.remotes))
    return primary, await find_target(databases.remotes[primary], None, skip=skip)


async def _show_target(session: Session, databases: Fleet, target: RecoveryTarget) -> tuple[str, ...]:
    """Says from when on commits are lost, and returns the warnings that it has shown."""
    session.log(f"The archive ends at {describe_moment(target.archived)}. What was not archived by then is lost.")
    is_recent = datetime.now(UTC) - target.archived < STILL_RUNNING
    without_room = await room_warnings(session.layout().postgres, databases)
    warnings = (*target.warnings, *without_room, *((MAY_RUN,) if is_recent else ()))
    for warning in warnings:
        session.log(warning)
    return warnings


async def _await_backup(session: Session, visit: Visit) -> None:
    """Makes the first backup. A failure is only a warning."""
    session.log(f"{'Visitors get answers. ' if visit.answered else ''}Waiting for the first backup.")
    try:
        await back_up(session)
    except UserError as error:
        # A key that can only read must not fail a recovery.
        session.log(f"warning: new writes cannot be restored until `colonnade backup now` succeeds: {error}")
