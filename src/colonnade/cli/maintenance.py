"""`colonnade maintenance on|off`: visitors get a page that says so, at once and on every balancer."""

from __future__ import annotations

import asyncio
from typing import Annotated, Literal

import typer

from colonnade.apply.maintenance import switch_maintenance
from colonnade.cli.common.app_option import AppsOption, selected_apps
from colonnade.cli.common.locked_fleet import locked_fleet
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption
from colonnade.cli.common.session import Session, log, open_session

StateArgument = Annotated[Literal["on", "off"], typer.Argument(help="on or off", show_default=False)]


def maintenance(
    state: StateArgument, app: AppsOption = None, file: FileOption = DEFAULT_FILE, environment: EnvironmentOption = None
) -> None:
    """Turn the maintenance page on or off. Health checks and networks in [balance] trusted still reach the app."""
    session = open_session(file, environment)
    asyncio.run(_switch(session, state, [selected.name for selected in selected_apps(session.site, app)]))


async def _switch(session: Session, state: Literal["on", "off"], apps: list[str]) -> None:
    async with locked_fleet(session, "maintenance") as fleet:
        away = await switch_maintenance(session.site, fleet, state, apps)
    for name in away:
        log(f"{name} cannot be reached: run the command again when it is reachable")
    print(f"maintenance is {state} for {', '.join(apps)}")
