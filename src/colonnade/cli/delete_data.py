"""`colonnade delete-data`: deletes what an app has left behind."""

from __future__ import annotations

import asyncio
from typing import Annotated

import typer

from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, YesOption
from colonnade.cli.common.session import open_session
from colonnade.operations import delete_data as operation

NameArgument = Annotated[str, typer.Argument(metavar="APP", help="the name that `plan` or `doctor` has printed")]
UploadsOption = Annotated[
    bool, typer.Option("--uploads", help="only the files of an app that has no `uploads` any more")
]


def delete_data(
    name: NameArgument,
    uploads: UploadsOption = False,
    yes: YesOption = False,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
) -> None:
    """Delete the data of a removed app. That is its database, uploaded files, cache and releases."""
    session = open_session(file, environment)
    for item in asyncio.run(operation.delete_data(session, name, only_uploads=uploads, yes=yes)):
        print(f"{'not deleted' if item.kind == 'bucket' else 'deleted'}: {item}")
