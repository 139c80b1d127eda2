"""`colonnade backup`: what backups there are, and one more."""

from __future__ import annotations

import asyncio
from datetime import datetime
from typing import Annotated

import typer

from colonnade.cli.common.database_servers import find_replica
from colonnade.cli.common.given_options import with_given_options
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, OutputOption
from colonnade.cli.common.recovery_sheet import confirm_sheet, recovery_sheet
from colonnade.cli.common.session import Session, log, open_session, print_json
from colonnade.components.pgbackrest import ROOT
from colonnade.components.shared.backup_options import BackupOptions, backup_servers
from colonnade.errors import UserError
from colonnade.model.site import Role
from colonnade.observe.backups import Backup, read_backups, read_continuous_since
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import open_fleet
from colonnade.restore.moments import describe_moment

app = typer.Typer(help="List, make and verify backups of the database.", no_args_is_help=True)
VERSION = 1
ROW = "{:<22}{:<8}{:<12}{:>12}"
OFF = UserError("backups", "this site has no backups", "add [backups] with days = 14 to the spec, and apply")


@app.command("list")
def list_backups(
    file: FileOption = DEFAULT_FILE, environment: EnvironmentOption = None, output: OutputOption = "text"
) -> None:
    """List the backups, and the earliest time that can be restored."""
    session = open_session(file, environment)
    backups, since = asyncio.run(_read(session))
    if output == "json":
        listed = [{**vars(backup), "end": backup.end.isoformat()} for backup in backups]
        print_json({"version": VERSION, "since": since and since.isoformat(), "backups": listed})
        return
    if not since:
        print("no backup yet: colonnade backup now")
        return
    print(ROW.format("END", "TYPE", "ON", "SIZE"))
    for backup in backups:
        end = f"{backup.end.astimezone():%Y-%m-%d %H:%M:%S}"
        print(ROW.format(end, backup.type, backup.server, f"{backup.size / 1e6:,.1f} MB"))
    print(f"The database can be restored to any second since {describe_moment(since)}.")


@app.command()
def now(file: FileOption = DEFAULT_FILE, environment: EnvironmentOption = None) -> None:
    """Back the database up on each server that keeps backups."""
    session = open_session(file, environment)
    asyncio.run(_back_up(session))
    if session.site.option(BackupOptions).bucket:
        log("to print what else a restore needs: colonnade backup sheet")
    else:
        log("these backups are on the site's own servers; [backups] bucket names a safer place")


@app.command()
def verify(file: FileOption = DEFAULT_FILE, environment: EnvironmentOption = None) -> None:
    """Restore the newest backup beside the database and check it. Prints how long that took."""
    asyncio.run(_verify(open_session(file, environment)))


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


async def _verify(session: Session) -> None:
    if not backup_servers(session.site):
        raise OFF
    async with open_fleet(session.site.with_role(Role.DB), session.site.access) as fleet:
        replica = await find_replica(session, fleet)
        log(f"on {replica.server.name}")
        status, output, errors = await replica.run(f"{ROOT}/verify now")
        if status:
            detail = (output + errors).decode(errors="replace")
            raise UserError(replica.server.name, "the newest backup cannot be restored", detail=detail)
    print(output.decode().strip().splitlines()[-1])


async def _read(session: Session) -> tuple[tuple[Backup, ...], datetime | None]:
    """The backups, and since when no WAL is missing. Raises UserError for a site without backups."""
    keepers = backup_servers(session.site)
    if not keepers:
        raise OFF
    async with open_fleet(keepers, session.site.access) as fleet:
        backups = await read_backups(session.site, fleet)
        return backups, await read_continuous_since(fleet) if backups else None


async def _back_up(session: Session) -> None:
    keepers = backup_servers(session.site)
    if not keepers:
        raise OFF

    async def back_up(remote: Remote) -> None:
        status, _, _ = await remote.run("systemctl start colonnade-backup.service")
        if status:
            _, lines, _ = await remote.run("journalctl -u colonnade-backup -o cat -n 5 --no-pager")
            raise UserError(remote.server.name, "the backup failed", detail=lines.decode(errors="replace"))
        log(f"{remote.server.name}: done")

    async with open_fleet(keepers, session.site.access) as fleet:
        # One after the other: each locks the server that it reads from.
        errors = dict(fleet.failures)
        for name in fleet.remotes:
            errors |= (await fleet.run_on(back_up, [name]))[1]
        for error in errors.values():
            raise error
