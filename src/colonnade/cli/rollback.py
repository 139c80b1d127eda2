"""`colonnade rollback`: back to a release that the servers still have; nothing is built or sent."""

from __future__ import annotations

import asyncio
from time import perf_counter
from typing import Annotated

import typer

from colonnade.cli.common.app_option import AppOption, selected_app
from colonnade.cli.common.developer import own_developer
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, YesOption
from colonnade.cli.common.session import Session, check_addresses, lower_priority, open_session, terminal
from colonnade.cli.deploy import ReachableOption, may_ask
from colonnade.operations.deploy import rollback as operation
from colonnade.operations.deploy.access.deploy_key import take_deploy_key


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
    ignore_processes: Annotated[
        bool, typer.Option("--ignore-processes", help="even if a process does not stay up with that release")
    ] = False,
    reachable: ReachableOption = False,
    yes: YesOption = False,
) -> None:
    """Return to an earlier release, one server at a time. Also reverts an interrupted deploy."""
    key = take_deploy_key(file, environment, terminal()) or own_developer(file, environment, app)
    if key:
        check_addresses(key.loaded)
    session = key or open_session(file, environment)
    if isinstance(session, Session):
        lower_priority(session)
    chosen, started = key.app(app) if key else selected_app(session.site, app), perf_counter()
    options = {"across": across, "reachable": reachable, "judge_processes": not ignore_processes}
    live = asyncio.run(operation.rollback(session, chosen, release, ask=may_ask(session, yes), **options))
    print(f"{chosen.name}: release {live} is live, {perf_counter() - started:.1f} s")
