"""`colonnade db`: an app's database from another place, and to a file."""

from __future__ import annotations

import asyncio
import shlex
from pathlib import Path
from typing import Annotated

import typer

from colonnade.cli import db_access
from colonnade.cli.common.app_option import AppOption, selected_app
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, YesOption
from colonnade.cli.common.session import log, open_session
from colonnade.errors import Exit, UserError
from colonnade.onhost.lib.sizes import format_size
from colonnade.operations.dumps import copy_data
from colonnade.operations.dumps import dumps as operation
from colonnade.operations.dumps.sources import source_of
from colonnade.operations.make_room import make_room
from colonnade.operations.restore.beside import export_beside
from colonnade.spec.environments import PRODUCTION

SourceArgument = Annotated[
    str,
    typer.Argument(
        metavar="DUMP_OR_URL", help="a file or folder of pg_dump, or postgresql://USER:PASSWORD@HOST/DATABASE"
    ),
]
UrlArgument = Annotated[str, typer.Argument(metavar="URL", help="postgresql://USER:PASSWORD@HOST/DATABASE")]
TargetArgument = Annotated[Path, typer.Argument(metavar="FILE", help="for pg_restore, or `colonnade db import`")]

app = typer.Typer(help="Move an app's data, open a tunnel to it, or free disk space.", no_args_is_help=True)
app.command("tunnel")(db_access.tunnel)
app.command("reader")(db_access.reader)


@app.command("import")
def import_database(
    source: SourceArgument,
    app: AppOption = None,
    yes: YesOption = False,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
) -> None:
    """Replace an app's database by a dump or by a running database, all at once."""
    origin = source_of(source)
    session = open_session(file, environment)
    chosen = selected_app(session.site, app)
    seconds = asyncio.run(operation.import_database(session, chosen, origin, yes=yes))
    print(f"{chosen.name} has the data of {origin.name}, after {seconds:.0f} s")


@app.command("follow")
def follow_database(
    source: UrlArgument,
    app: AppOption = None,
    finish: Annotated[
        bool, typer.Option("--finish", help="stop following, after writes to the old database have stopped")
    ] = False,
    yes: YesOption = False,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
) -> None:
    """Copy a running database that cannot pause, and keep up with it until --finish."""
    origin = source_of(source)
    if not origin.variables:
        raise UserError(source, "a file does not change", "colonnade db import", exit_code=Exit.USAGE)
    session = open_session(file, environment)
    chosen = selected_app(session.site, app)
    if finish:
        seconds = asyncio.run(operation.finish_following(session, chosen, origin, yes=yes))
        print(f"{chosen.name} has the data of {origin.name}, after {seconds:.0f} s")
        return
    tables = asyncio.run(operation.follow_database(session, chosen, origin, yes=yes))
    print(f"{chosen.name} follows {origin.name}: {tables} tables are copied")
    option = f" --app {chosen.name}" if len(session.site.apps) > 1 else ""
    command = f"colonnade db follow --finish {shlex.quote(origin.url)}{option}"
    log(f"Then stop the writes there, and with PGPASSWORD set: {command}")


@app.command("export")
def export_database(
    target: TargetArgument,
    app: AppOption = None,
    beside: Annotated[
        bool, typer.Option("--beside", help="from the copy that `colonnade restore --beside` has made")
    ] = False,
    tables: Annotated[
        list[str] | None,
        typer.Option("--table", metavar="NAME", help="with --beside: only this table; may be repeated"),
    ] = None,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
) -> None:
    """Save an app's database to a file, from a replica if that has all rows."""
    if tables and not beside:
        hint = "colonnade restore --to TIME --beside, and add --beside here"
        raise UserError("--table", "expected with --beside", hint, exit_code=Exit.USAGE)
    if target.exists():
        raise UserError(str(target), "exists already", "name another file", exit_code=Exit.USAGE)
    if not (folder := target.parent).is_dir():
        raise UserError(str(folder), "there is no such folder", f"mkdir -p {folder}", exit_code=Exit.USAGE)
    session = open_session(file, environment)
    chosen = selected_app(session.site, app)
    if beside:
        asyncio.run(export_beside(session, chosen, tables or (), target))
    else:
        asyncio.run(operation.export_database(session, chosen, target))
    print(f"{target}: {format_size(target.stat().st_size)}")
    if tables:
        load = f"pg_restore -1 -O -f - {shlex.quote(str(target))} | colonnade psql --app {chosen.spec_name}"
        log(f"`db import` would replace the whole database by this file. To add a table that was dropped: {load}")


@app.command("copy")
def copy_database(
    source: Annotated[str, typer.Option("--from", metavar="ENVIRONMENT", help=f"{PRODUCTION}, or the name for -e")],
    target: Annotated[str, typer.Option("--to", metavar="ENVIRONMENT", help="the site that is overwritten")],
    mask: Annotated[
        Path | None, typer.Option("--mask", metavar="FILE", help="SQL that runs before the app can see the data")
    ] = None,
    app: AppOption = None,
    yes: YesOption = False,
    file: FileOption = DEFAULT_FILE,
) -> None:
    """Copy an app's database and uploaded files to another environment. Its jobs stay off."""
    origin, session = (open_session(file, None if name == PRODUCTION else name) for name in (source, target))
    chosen = selected_app(session.site, app)
    asyncio.run(copy_data.copy_data(origin, session, chosen, mask, yes=yes))
    print(f"{chosen.name} on {session.site.name} has the data of {origin.site.name}")
    if chosen.jobs:
        options = ("" if target == PRODUCTION else f"-e {target} ") + f"--app {chosen.name}"
        log(f"its jobs are off: colonnade db start-jobs {options}")


@app.command("start-jobs")
def start_jobs(app: AppOption = None, file: FileOption = DEFAULT_FILE, environment: EnvironmentOption = None) -> None:
    """Let scheduled jobs run on a database that `db copy` has made."""
    session = open_session(file, environment)
    chosen = selected_app(session.site, app)
    asyncio.run(copy_data.start_jobs(session, chosen))
    print(f"the jobs of {chosen.name} run from their next scheduled time")


@app.command("make-room")
def make_room_for_commits(file: FileOption = DEFAULT_FILE, environment: EnvironmentOption = None) -> None:
    """Free room on full database disks, so that a table can be dropped. Lists the largest tables."""
    tables = asyncio.run(make_room(open_session(file, environment)))
    print(f"{'SIZE':>12}  {'DATABASE':<16}  TABLE")
    for table in tables:
        print(f"{format_size(table.size):>12}  {table.database:<16}  {table.name}")
    log('The database takes commits until this room is used up. Free more at once: colonnade psql -- -c "TRUNCATE …"')
