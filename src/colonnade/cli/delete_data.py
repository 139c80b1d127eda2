"""`colonnade delete-data`: deletes what an app has left behind."""

from __future__ import annotations

import asyncio
from typing import Annotated

import typer

from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, YesOption
from colonnade.cli.common.session import open_session
from colonnade.errors import Exit, UserError
from colonnade.operations import delete_data as operation

NameArgument = Annotated[str, typer.Argument(metavar="APP", help="the name that `plan` or `doctor` has printed")]
UploadsOption = Annotated[
    bool, typer.Option("--uploads", help="only the files of an app that has no `uploads` any more")
]
DiskOption = Annotated[bool, typer.Option("--disk", help="only the disk on a server that the app has left")]


def delete_data(
    name: NameArgument,
    uploads: UploadsOption = False,
    disk: DiskOption = False,
    yes: YesOption = False,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
) -> None:
    """Delete the data of a removed app. That is its database, uploaded files, cache, disk and releases."""
    if uploads and disk:
        raise UserError("--disk", "does not go with --uploads", "run the command once for each", exit_code=Exit.USAGE)
    session = open_session(file, environment)
    for item in asyncio.run(operation.delete_data(session, name, only_uploads=uploads, only_disk=disk, yes=yes)):
        print(f"{'not deleted' if item.kind == 'bucket' else 'deleted'}: {item}")
