"""`colonnade recover`: brings back a database that does not heal by itself."""

from __future__ import annotations

import asyncio
from typing import Annotated

import typer

from colonnade.cli.common.given_options import with_given_options
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, LostOption, YesOption
from colonnade.cli.common.session import open_session
from colonnade.operations.recover import recover as operation
from colonnade.operations.visit import connect_and_visit


def recover(
    lost: LostOption = None,
    without_archive: Annotated[
        bool, typer.Option("--without-archive", help="give up the commits that only the archive of the backups has")
    ] = False,
    yes: YesOption = False,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
) -> None:
    """Bring back a database that takes no writes. Says what it finds and what may be lost, and asks once."""
    session = open_session(file, environment)
    primary, steps = asyncio.run(operation.recover(session, lost or (), yes=yes, without_archive=without_archive))
    print(f"{session.site.name} takes writes on {primary}" + ("" if steps else "; there was nothing to recover"))
    try:
        print(with_given_options(str(asyncio.run(connect_and_visit(session, lost or ())))))
    finally:
        if names := " and ".join(sorted(set(lost or ()))):
            hint = f"next: install {names} anew, or name other servers in the spec; then colonnade apply"
            print(with_given_options(hint))
