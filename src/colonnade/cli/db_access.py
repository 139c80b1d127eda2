"""`colonnade db tunnel` and `colonnade db reader`: SQL from outside the site."""

from __future__ import annotations

import asyncio
from contextlib import suppress
from typing import Annotated

import typer

from colonnade.cli.common.app_option import AppOption, selected_app
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption
from colonnade.cli.common.session import log, open_session
from colonnade.cli.output.at_work import end_at_work
from colonnade.operations.sql_access.reader import find_reader, tested_settings
from colonnade.operations.sql_access.tunnel import run_tunnel


def tunnel(
    app: AppOption = None,
    read_only: Annotated[bool, typer.Option("--read-only", help="with a role that cannot change a table")] = False,
    port: Annotated[int, typer.Option("--port", min=0, max=65535, help="on this computer; 0: any free port")] = 0,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
) -> None:
    """Print a URL on 127.0.0.1 at which any client reaches an app's database, until Ctrl-C."""
    session = open_session(file, environment)
    chosen = selected_app(session.site, app)
    rights = "read-only" if read_only else "with the app's rights"

    def announce(url: str) -> None:
        end_at_work()
        print(url, flush=True)
        log(f"leads to {chosen.name} of {session.site.name}, {rights}. Ctrl-C closes the tunnel.")

    with suppress(KeyboardInterrupt):
        asyncio.run(run_tunnel(session, chosen, port, announce, read_only=read_only))


def reader(
    name: Annotated[str, typer.Argument(metavar="NAME", help="its name in the app's table of readers")],
    app: AppOption = None,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
) -> None:
    """Test a reader's login, and print the settings for its tool, with the password."""
    session = open_session(file, environment)
    chosen = find_reader(selected_app(session.site, app), name)
    for setting, value in asyncio.run(tested_settings(session, chosen)).items():
        print(f"{setting:<15}{value}")
