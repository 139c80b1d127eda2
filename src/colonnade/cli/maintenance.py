"""`colonnade maintenance on|off`: visitors get a page that says so, at once and on every balancer."""

from __future__ import annotations

import asyncio
from typing import Annotated, Literal

import typer

from colonnade.cli.common.app_option import AppsOption, selected_apps
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption
from colonnade.cli.common.session import log, open_session
from colonnade.errors import Exit, UserError
from colonnade.operations import maintenance as operation
from colonnade.spec.environments import LAB

StateArgument = Annotated[Literal["on", "off"], typer.Argument(help="on or off", show_default=False)]
PauseOption = Annotated[bool, typer.Option("--pause", help="with on: also stop processes and jobs, until off")]


def maintenance(
    state: StateArgument,
    app: AppsOption = None,
    pause: PauseOption = False,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
) -> None:
    """Turn the maintenance page on or off. Health checks and networks in [balance] trusted still reach the app."""
    if pause and state == "off":
        raise UserError("--pause", "goes with on", "to end a pause: colonnade maintenance off", exit_code=Exit.USAGE)
    session = open_session(file, environment)
    apps = selected_apps(session.site, app)
    asyncio.run(operation.maintenance(session, state, apps, pause=pause))
    print(f"maintenance is {state} for {', '.join(selected.name for selected in apps)}")
    if pause:
        print("processes and jobs are paused")
    elif state == "on" and any(selected.processes or selected.jobs for selected in apps):
        log("note: this does not stop processes and jobs; --pause does")
    if state == "on" and environment == LAB:
        log("note: this computer still reaches the app, because the lab counts it as a trusted network")
