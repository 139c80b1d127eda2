"""`colonnade uploads`: the files of visitors, from another place and to a folder."""

from __future__ import annotations

import asyncio
from pathlib import Path
from time import perf_counter
from typing import Annotated

import typer

from colonnade.cli.common.app_option import AppOption
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption
from colonnade.cli.common.session import Session, log, open_session
from colonnade.components.shared.uploaded_files import apps_with_uploads, uploads_unit
from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.model.probe import Readings, Status
from colonnade.model.site import Role, Site
from colonnade.observe.run_probes import run_probes
from colonnade.release.transfer_uploads import Transfer
from colonnade.remote.fleet import open_fleet

FolderArgument = Annotated[Path, typer.Argument(metavar="FOLDER", help="folder of this computer", file_okay=False)]

app = typer.Typer(help="Import uploaded files, or export them to a folder.", no_args_is_help=True)


@app.command("import")
def import_uploads(
    folder: FolderArgument,
    app: AppOption = None,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
) -> None:
    """Copy a folder's files to the site, except those that are newer there. Run it again to resume."""
    if not folder.is_dir():
        raise UserError(str(folder), "is not a folder", exit_code=Exit.USAGE)
    session = open_session(file, environment)
    chosen = app_with_uploads(session.site, app)
    started = perf_counter()
    count = asyncio.run(_run(session, chosen, folder, to_site=True))
    print(f"{chosen.name} has the files of {folder}: {count} were sent, {perf_counter() - started:.0f} s")


@app.command("export")
def export_uploads(
    folder: FolderArgument,
    app: AppOption = None,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
) -> None:
    """Copy the site's files to a folder, except those that are newer there. Run it again to resume."""
    session = open_session(file, environment)
    chosen = app_with_uploads(session.site, app)
    try:
        folder.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise UserError(str(folder), f"cannot be created: {error.strerror}", exit_code=Exit.USAGE) from error
    started = perf_counter()
    count = asyncio.run(_run(session, chosen, folder, to_site=False))
    print(f"{folder} has the files of {chosen.name}: {count} were fetched, {perf_counter() - started:.0f} s")


async def _run(session: Session, app: App, folder: Path, *, to_site: bool) -> int:
    # Here, not above: rich takes 0.15 s to load.
    from colonnade.cli.output.upload_progress import UploadTable

    async with open_fleet(session.site.with_role(Role.APP), session.site.access) as fleet:
        for error in fleet.failures.values():
            log(f"warning: {error}")
        server = mounted_server(app, await run_probes(session.layout(), fleet))
        with UploadTable() as progress:
            transfer = Transfer(fleet.remotes[server], app, folder, progress)
            return await (transfer.import_files() if to_site else transfer.export_files())


def app_with_uploads(site: Site, name: str | None) -> App:
    """The one that is named, or the only one."""
    apps = [app for app in apps_with_uploads(site) if name in (None, app.name)]
    if not apps:
        hint = 'add uploads = "media" to the spec, and apply'
        raise UserError(name or site.name, "has no folder for uploaded files", hint, exit_code=Exit.USAGE)
    if len(apps) > 1:
        hint = f"--app {' or --app '.join(app.name for app in apps)}"
        raise UserError(site.name, "several apps have uploaded files", hint, exit_code=Exit.USAGE)
    return apps[0]


def mounted_server(app: App, readings: Readings) -> str:
    """An app server that has the files. UserError when there is none."""
    for server, server_readings in readings.items():
        if any(reading.name == uploads_unit(app) and reading.status is Status.OK for reading in server_readings):
            return server
    raise UserError(app.name, "no app server has the uploaded files", "after a new key in the spec: colonnade apply")
