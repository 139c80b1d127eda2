"""`colonnade releases`: what the servers keep of an app, and where it is live."""

from __future__ import annotations

import asyncio

from colonnade.cli.common.app_option import AppOption, selected_app
from colonnade.cli.common.developer import own_developer
from colonnade.cli.common.given_options import with_given_options
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, OutputOption
from colonnade.cli.common.session import Session, log, open_session, print_json
from colonnade.cli.output.releases import as_document, as_text
from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.operations.deploy.access.developer import DeveloperKey
from colonnade.operations.deploy.record.fleet_state import AppState
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.remote.fleet import open_fleet


def releases(
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    app: AppOption = None,
    output: OutputOption = "text",
) -> None:
    """List the releases that rollback can use. Shows who deployed them, when, and where they are live."""
    developer = own_developer(file, environment, app)
    session = developer or open_session(file, environment)
    which = developer.app(app) if developer else selected_app(session.site, app)
    state = asyncio.run(_survey(session, which))
    if output == "json":
        print_json(as_document(which.name, state))
        return
    if state.intent:
        log(f"{state.intent.who} left a deploy of {state.intent.target} unfinished: deploy again, or roll back")
    print(with_given_options(as_text(which.name, state)))


async def _survey(session: Session | DeveloperKey, app: App) -> AppState:
    """Reads the app's releases from all servers that answer."""
    access = session.site.access if isinstance(session, Session) else session.access(app)
    async with open_fleet(session.site.servers, access) as fleet:
        for error in fleet.failures.values():
            log(f"warning: {error}")
        if not fleet.remotes:
            raise UserError(session.site.name, "no server can be reached", exit_code=Exit.UNREACHABLE)
        return await AppServers(session.layout(), fleet, app).survey()
