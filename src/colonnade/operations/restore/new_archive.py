"""Begins a new archive for the present data, after a reset to an earlier disk: docs/design/backups.md."""

from __future__ import annotations

from colonnade.components.pgbackrest.api import ROOT
from colonnade.errors import UserError
from colonnade.onhost.programs.pgbackrest.keeper import NEW_ARCHIVE
from colonnade.operations.database_servers import database_fleet, find_primary, last_primary, primary_by_files
from colonnade.operations.opening.opening import open_operation
from colonnade.operations.opening.unfinished_restore import mark_restore, require_no_restore, unfinished_restore
from colonnade.operations.restore.closing import hide_page, show_page
from colonnade.operations.restore.former_data import discard_former_data
from colonnade.operations.restore.replace_database import DatabaseReplacement, empty_command
from colonnade.operations.session import Session
from colonnade.operations.uploads.mounts import await_mounts, unmounted_uploads
from colonnade.remote.fleet import Fleet

PROGRAM = f"{ROOT}/new-archive"
EFFECTS = """The database keeps its data, restarts, and begins a new archive. The former archive can still be restored.
Visitors get the maintenance page meanwhile. Any other site that writes to this archive is shut out of it."""


async def begin_new_archive(session: Session, *, yes: bool = False) -> None:
    """Restarts the database with a new system identifier. The caller makes the first backup of it."""
    site = session.site
    async with open_operation(session, "restore", record="restore", subject=NEW_ARCHIVE) as fleet:
        layout, databases = session.layout(), database_fleet(site, fleet)
        if await unfinished_restore(site, databases) != NEW_ARCHIVE:
            await _confirm(session, databases, yes)
        primary = await primary_by_files(layout.postgres, databases) or await last_primary(layout.postgres, databases)
        if not primary:
            raise UserError(site.name, "no database server has the data of a primary", "colonnade status")
        replacement = DatabaseReplacement(layout, databases, primary, session.log, NEW_ARCHIVE)
        # With the mark, `restore --abort` would put back a copy that a lost server still has.
        await discard_former_data(databases)
        await mark_restore(databases, NEW_ARCHIVE)
        await show_page(session, fleet, site.apps, "site")
        async with unmounted_uploads(site, fleet):
            await replacement.stop()
            await replacement.replace({primary: f"{PROGRAM} begin"}, "has a new archive")
            # Only now, when the primary's data has started with its new identifier.
            emptying = dict.fromkeys(replacement.replicas, empty_command(layout.postgres))
            await replacement.replace(emptying, f"copies the data of {primary}")
            await replacement.start_anew()
        for error in (await await_mounts(session, fleet, site.apps)).values():
            session.log(f"warning: {error}")
        await hide_page(session, fleet, site.apps, "site")
        await mark_restore(databases, None)


async def _confirm(session: Session, databases: Fleet, yes: bool) -> None:
    """Checks that the primary can begin a new archive, prints the effects, and asks unless `yes` is set."""
    await require_no_restore(session.site, databases)
    primary = await find_primary(session, databases)
    await primary.require(f"test -x {PROGRAM}", "has no program for a new archive", hint="colonnade apply")
    await primary.require(f"{PROGRAM} check >&2", "cannot begin a new archive; nothing was changed")
    session.log(EFFECTS)
    if len(databases.remotes) > 1:
        session.log("The page stays until the replicas have copied the database anew.")
    if not yes:
        await session.operator.ask("Go on?")
