"""`colonnade uploads`: the files of visitors, from another place and to a folder."""

from __future__ import annotations

import asyncio
from pathlib import Path
from time import perf_counter
from typing import Annotated

import typer

from colonnade.cli.common.app_option import AppOption
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption
from colonnade.cli.common.session import open_session
from colonnade.errors import Exit, UserError
from colonnade.operations.uploads.uploads import app_with_uploads, copy_uploads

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
    count = asyncio.run(copy_uploads(session, chosen, folder, to_site=True))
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
        # Visitors' files may be private, as a dump is.
        folder.mkdir(mode=0o700, parents=True, exist_ok=True)
    except OSError as error:
        raise UserError(str(folder), f"cannot be created: {error.strerror}", exit_code=Exit.USAGE) from error
    started = perf_counter()
    count = asyncio.run(copy_uploads(session, chosen, folder, to_site=False))
    print(f"{folder} has the files of {chosen.name}: {count} were fetched, {perf_counter() - started:.0f} s")
