"""`colonnade maintenance on|off`: visitors get a page that says so, at once and on every balancer."""

from __future__ import annotations

import asyncio
from typing import Annotated, Literal

import typer

from colonnade.cli.common.app_option import AppsOption, selected_apps
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption
from colonnade.cli.common.session import log, open_session
from colonnade.operations import maintenance as operation
from colonnade.spec.environments import LAB

StateArgument = Annotated[Literal["on", "off"], typer.Argument(help="on or off", show_default=False)]


def maintenance(
    state: StateArgument, app: AppsOption = None, file: FileOption = DEFAULT_FILE, environment: EnvironmentOption = None
) -> None:
    """Turn the maintenance page on or off. Health checks and networks in [balance] trusted still reach the app."""
    session = open_session(file, environment)
    apps = [selected.name for selected in selected_apps(session.site, app)]
    asyncio.run(operation.maintenance(session, state, apps))
    print(f"maintenance is {state} for {', '.join(apps)}")
    if state == "on" and environment == LAB:
        log("note: this computer still reaches the app, because the lab counts it as a trusted network")
