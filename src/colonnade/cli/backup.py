"""`colonnade backup`: what backups there are, and one more."""

from __future__ import annotations

import asyncio
from typing import Annotated

import typer

from colonnade.cli.common.given_options import with_given_options
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, OutputOption, YesOption
from colonnade.cli.common.session import log, open_session, print_json
from colonnade.components.pgbackrest.api import BackupOptions
from colonnade.errors import UserError
from colonnade.onhost.lib.sizes import format_size
from colonnade.operations.backup import backup as operation
from colonnade.operations.backup.recovery_sheet import confirm_sheet, recovery_sheet
from colonnade.operations.restore.moments import describe_moment
from colonnade.operations.restore.new_archive import begin_new_archive
from colonnade.operations.visit import connect_and_visit

app = typer.Typer(help="List, make and verify backups of the database.", no_args_is_help=True)
VERSION = 1
ROW = "{:<22}{:<8}{:<12}{:>12}"


@app.command("list")
def list_backups(
    file: FileOption = DEFAULT_FILE, environment: EnvironmentOption = None, output: OutputOption = "text"
) -> None:
    """List the backups, and the earliest time that can be restored."""
    session = open_session(file, environment)
    backups, since = asyncio.run(operation.list_backups(session))
    if output == "json":
        good = [{**vars(backup), "end": backup.end.isoformat()} for backup in backups if not backup.corrupt]
        corrupt = [{**vars(backup), "end": backup.end.isoformat()} for backup in backups if backup.corrupt]
        print_json({"version": VERSION, "since": since and since.isoformat(), "backups": good, "corrupt": corrupt})
        return
    if not backups:
        print(with_given_options("no backup yet: colonnade backup now"))
        return
    print(ROW.format("END", "TYPE", "ON", "SIZE"))
    for backup in backups:
        end = f"{backup.end.astimezone():%Y-%m-%d %H:%M:%S}"
        row = ROW.format(end, backup.type, backup.server, format_size(backup.size))
        print(f"{row}  corrupt, not restored: {backup.damage}" if backup.corrupt else row)
    if since:
        print(f"The database can be restored to any second since {describe_moment(since)}.")
    else:
        print(with_given_options("This database has no good backup: colonnade backup now"))


@app.command()
def now(
    full: Annotated[
        bool, typer.Option("--full", help="copy all, not only what has changed since the last full backup")
    ] = False,
    new_archive: Annotated[
        bool, typer.Option("--new-archive", help="after a reset to a disk snapshot: restart with a new archive first")
    ] = False,
    yes: YesOption = False,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
) -> None:
    """Back the database up on each server that keeps backups. Fails if it finds a corrupt page."""
    session = open_session(file, environment)
    if new_archive:
        asyncio.run(begin_new_archive(session, yes=yes))
    asyncio.run(operation.back_up(session, full=full))
    if new_archive:
        if partner := session.site.partner:
            log(f"warning: {partner.name} still follows the former archive: run stand-by {partner.option}")
        print(with_given_options(str(asyncio.run(connect_and_visit(session)))))
    if session.site.option(BackupOptions).bucket:
        log("to print what else a restore needs: colonnade backup sheet")
    else:
        log("these backups are on the site's own servers; [backups] bucket names a safer place")


@app.command()
def verify(file: FileOption = DEFAULT_FILE, environment: EnvironmentOption = None) -> None:
    """Restore the newest backup beside the database and check it. Prints how long that took."""
    print(asyncio.run(operation.verify_backup(open_session(file, environment))))


@app.command()
def sheet(
    kept: Annotated[bool, typer.Option("--kept", help="confirm that you have it in a safe place")] = False,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
) -> None:
    """Print the recovery sheet, for the loss of all servers. It contains secrets: keep it in a safe place."""
    session = open_session(file, environment)
    if not session.site.option(BackupOptions).bucket:
        problem = "the backups are on the site's own servers, and are lost with them"
        raise UserError("backups.bucket", problem, "name a bucket: colonnade explain backups")
    if kept:
        asyncio.run(confirm_sheet(session))
    else:
        print(with_given_options(recovery_sheet(session)), end="")
        log("once it is in a safe place: colonnade backup sheet --kept")
