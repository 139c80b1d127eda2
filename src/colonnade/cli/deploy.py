"""`colonnade deploy`: builds the app's bundle here and ships it to the site."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import asdict
from typing import Annotated

import typer

from colonnade.cli.common.app_option import AppsOption, selected_apps
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, OutputOption
from colonnade.cli.common.session import Session, check_addresses, lower_priority, open_session, print_json, terminal
from colonnade.cli.output import rehearsal
from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.operations.deploy import deploy as operation
from colonnade.operations.deploy.build.bundle import Bundle
from colonnade.operations.deploy.connect import bundles
from colonnade.operations.deploy.deploy import Deployed
from colonnade.operations.deploy.deploy_key import take_deploy_key
from colonnade.operations.rehearse import rehearse as rehearsing
from colonnade.spec.checks.unanswered import refuse_unanswered

ReachableOption = Annotated[
    bool, typer.Option("--reachable", help="skip servers that cannot be reached; they keep their release")
]
AgainOption = Annotated[
    bool, typer.Option("--again", help="start new workers even if nothing has changed since the live release")
]
RehearseOption = Annotated[
    bool, typer.Option("--rehearse", help="only try the migration, on a throwaway copy of the database")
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
    rehearse: RehearseOption = False,
    output: OutputOption = "text",
) -> None:
    """Build a release and deploy it, one server at a time. Rolls back if it is unhealthy."""
    key = take_deploy_key(file, environment, terminal())
    if key and rehearse:
        raise UserError("--rehearse", "a deploy key cannot rehearse", "run it as an operator", exit_code=Exit.USAGE)
    if key:
        check_addresses(key.loaded)
    session = key or open_session(file, environment)
    refuse_unanswered(session.loaded.path)
    if isinstance(session, Session):
        lower_priority(session)
        if rehearse:
            return _rehearse(session, selected_apps(session.site, app), reachable, output)
    deployed = list[Deployed]()
    report = deployed.append if output == "json" else show_deployed
    try:
        built = bundles(session, key.apps(app) if key else selected_apps(session.site, app))
        asyncio.run(operation.deploy(session, built, reachable=reachable, again=again, on_live=report))
    finally:
        # Also of the apps that are live when the next one fails.
        if output == "json":
            print_json({"version": VERSION, "apps": [asdict(done) for done in deployed]})


def _rehearse(session: Session, apps: Sequence[App], reachable: bool, output: str) -> None:
    built = bundles(session, rehearsing.require_rehearsable(session, apps))
    results = asyncio.run(rehearsing.rehearse(session, built, reachable=reachable))
    if output == "json":
        print_json({"version": VERSION, "rehearsals": [asdict(result) for result in results]})
    else:
        print("\n".join(map(rehearsal.as_text, results)))
    if not all(result.passed for result in results):
        raise typer.Exit(Exit.FAILED)


async def deploy_apps(session: Session, built: list[tuple[App, Bundle]]) -> None:
    await operation.deploy(session, built, on_live=show_deployed)
