"""`colonnade deploy`: builds the app's bundle here and ships it to the site."""

from __future__ import annotations

import asyncio
from dataclasses import asdict
from typing import Annotated

import typer

from colonnade.cli.common.app_option import AppsOption, selected_apps
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, OutputOption
from colonnade.cli.common.session import Session, lower_priority, open_session, print_json
from colonnade.model.app import App
from colonnade.operations import deploy as operation
from colonnade.operations.deploy import Deployed, bundles
from colonnade.release.build.bundle import Bundle
from colonnade.spec.checks.unanswered import refuse_unanswered

ReachableOption = Annotated[
    bool, typer.Option("--reachable", help="skip servers that cannot be reached; they keep their release")
]
AgainOption = Annotated[
    bool, typer.Option("--again", help="start new workers even if nothing has changed since the live release")
]
VERSION = 1


def show_deployed(done: Deployed) -> None:
    if done.shipped:
        print(f"{done.app}: release {done.release} is live, {done.seconds:.1f} s")
    else:
        print(f"{done.app}: release {done.release} is live already; nothing was shipped")


def deploy(
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    app: AppsOption = None,
    reachable: ReachableOption = False,
    again: AgainOption = False,
    output: OutputOption = "text",
) -> None:
    """Build a release and deploy it, one server at a time. Rolls back if it is unhealthy."""
    session = open_session(file, environment)
    refuse_unanswered(session.loaded.path)
    lower_priority(session)
    deployed = list[Deployed]()
    report = deployed.append if output == "json" else show_deployed
    try:
        built = bundles(session, selected_apps(session.site, app))
        asyncio.run(operation.deploy(session, built, reachable=reachable, again=again, on_live=report))
    finally:
        # Also of the apps that are live when the next one fails.
        if output == "json":
            print_json({"version": VERSION, "apps": [asdict(done) for done in deployed]})


async def deploy_apps(session: Session, built: list[tuple[App, Bundle]]) -> None:
    await operation.deploy(session, built, on_live=show_deployed)
