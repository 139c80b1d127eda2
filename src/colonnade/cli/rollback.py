"""`colonnade rollback`: back to a release that the servers still have; nothing is built or sent."""

from __future__ import annotations

import asyncio
from time import perf_counter
from typing import Annotated

import typer

from colonnade.cli.common.app_option import AppOption, selected_app
from colonnade.cli.common.locked_fleet import locked_fleet
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption
from colonnade.cli.common.session import Session, log, lower_priority, open_session
from colonnade.cli.deploy import ReachableOption
from colonnade.model.app import App
from colonnade.release.deploy import Releases
from colonnade.release.server_steps import AppServers


def rollback(
    release: Annotated[
        str | None, typer.Argument(help="A name from `colonnade releases`; default: the release before the live one.")
    ] = None,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    app: AppOption = None,
    across: Annotated[
        bool, typer.Option("--across-irreversible", help="even if a migration since then is irreversible")
    ] = False,
    reachable: ReachableOption = False,
) -> None:
    """Return to an earlier release, one server at a time. Also reverts an interrupted deploy."""
    session = open_session(file, environment)
    lower_priority(session)
    asyncio.run(_roll_back(session, selected_app(session.site, app), release, across, reachable))


async def _roll_back(session: Session, app: App, release: str | None, across: bool, reachable: bool) -> None:
    started = perf_counter()
    async with locked_fleet(session, "rollback") as fleet:
        steps = AppServers(session.layout(), fleet, app)
        steps.require(reachable)
        back = await Releases(steps, session.visitor_cas, log).rollback(release, across)
    print(f"{app.name}: release {back} is live, {perf_counter() - started:.1f} s")
