"""`colonnade db`: an app's database from another place, and to a file."""

from __future__ import annotations

import asyncio
import shlex
from pathlib import Path
from time import perf_counter
from typing import Annotated

import typer

from colonnade.cli.common.app_option import AppOption, selected_app
from colonnade.cli.common.confirmation import confirm
from colonnade.cli.common.database_servers import find_primary, find_replica
from colonnade.cli.common.locked_fleet import locked_fleet
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, YesOption
from colonnade.cli.common.session import Session, log, open_session
from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.model.site import Role
from colonnade.release.deploy import Releases
from colonnade.release.server_steps import AppServers
from colonnade.remote.fleet import Fleet, open_fleet
from colonnade.restore.dumps import Source, export_command, import_dump, source_of
from colonnade.restore.follow import copied, finish, follow

SourceArgument = Annotated[
    str, typer.Argument(metavar="DUMP_OR_URL", help="a file of pg_dump, or postgresql://USER:PASSWORD@HOST/DATABASE")
]
UrlArgument = Annotated[str, typer.Argument(metavar="URL", help="postgresql://USER:PASSWORD@HOST/DATABASE")]
TargetArgument = Annotated[Path, typer.Argument(metavar="FILE", help="for pg_restore, or `colonnade db import`")]

app = typer.Typer(help="Import an app's database, or export it to a file.", no_args_is_help=True)


@app.command("import")
def import_database(
    source: SourceArgument,
    app: AppOption = None,
    yes: YesOption = False,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
) -> None:
    """Replace an app's database by a dump or by a running database, in one transaction."""
    origin = source_of(source)
    session = open_session(file, environment)
    chosen = selected_app(session.site, app)
    if not yes:
        log(f"Everything in the database of {chosen.name} is replaced by {origin.name}, in one transaction.")
        if origin.variables:
            log("Stop the writes to it first: what is written there from now on stays there.")
        confirm("Go on?")
    asyncio.run(_import(session, chosen, origin))


async def _import(session: Session, app: App, source: Source) -> None:
    started = perf_counter()
    async with locked_fleet(session, "db import") as fleet:
        await import_dump(await find_primary(session, fleet), app.name, source)
        log(f"loaded, {perf_counter() - started:.0f} s")
        await _migrate(session, fleet, app)
    print(f"{app.name} has the data of {source.name}, after {perf_counter() - started:.0f} s")


async def _migrate(session: Session, fleet: Fleet, app: App) -> None:
    """The data may be older than the live release."""
    servers = AppServers(session.layout(), fleet, app)
    if servers.apps and (await servers.survey()).live:
        await Releases(servers, session.visitor_cas, log).migrate()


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
    if not finish and not yes:
        log(f"Everything in the database of {chosen.name} is replaced by {origin.name}.")
        confirm("Go on?")
    asyncio.run((_finish if finish else _follow)(session, chosen, origin))


async def _follow(session: Session, app: App, source: Source) -> None:
    async with locked_fleet(session, "db follow") as fleet:
        primary = await find_primary(session, fleet)
        await follow(primary, app.name, source)
        print(f"{app.name} follows {source.name}: {await copied(primary, app.name)} tables are copied")
    chosen = f" --app {app.name}" if len(session.site.apps) > 1 else ""
    command = f"colonnade db follow --finish {shlex.quote(source.url)}{chosen}"
    log(f"Then stop the writes there, and with PGPASSWORD set: {command}")


async def _finish(session: Session, app: App, source: Source) -> None:
    started = perf_counter()
    async with locked_fleet(session, "db follow") as fleet:
        await finish(await find_primary(session, fleet), app.name, source)
        await _migrate(session, fleet, app)
    print(f"{app.name} has the data of {source.name}, after {perf_counter() - started:.0f} s")


@app.command("export")
def export_database(
    target: TargetArgument,
    app: AppOption = None,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
) -> None:
    """Save an app's database to a file, from a replica."""
    if target.exists():
        raise UserError(str(target), "exists already", "name another file", exit_code=Exit.USAGE)
    if not (folder := target.parent).is_dir():
        raise UserError(str(folder), "there is no such folder", f"mkdir -p {folder}", exit_code=Exit.USAGE)
    session = open_session(file, environment)
    asyncio.run(_export(session, selected_app(session.site, app), target))
    print(f"{target}: {target.stat().st_size / 1e6:,.1f} MB")


async def _export(session: Session, app: App, target: Path) -> None:
    half = target.with_name(f".{target.name}.part")
    async with open_fleet(session.site.with_role(Role.DB), session.site.access) as fleet:
        replica = await find_replica(session, fleet)
        try:
            half.touch(mode=0o600)
            status, errors = await replica.save(export_command(app.name), half, lambda size: None)
            if status:
                detail = errors.decode(errors="replace")
                raise UserError(replica.server.name, "the database could not be read", detail=detail)
            half.replace(target)
        finally:
            half.unlink(missing_ok=True)
