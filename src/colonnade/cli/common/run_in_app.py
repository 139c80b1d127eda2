"""What `exec` and `run-once` do: one command in an app's environment, on a healthy app server."""

from __future__ import annotations

import asyncio
import secrets
from collections.abc import Callable
from functools import partial
from pathlib import Path
from time import monotonic
from typing import Annotated

import typer

from colonnade.cli.common.app_option import selected_apps
from colonnade.cli.common.attach import attach
from colonnade.cli.common.completion import app_names, server_names
from colonnade.cli.common.session import Session, log, open_session
from colonnade.model.app import App
from colonnade.model.progress import server_lines
from colonnade.observe.run_probes import run_probes
from colonnade.onhost.lib.unit_names import AppUnit
from colonnade.operations.deploy.run_command import (
    PROBED,
    Invocation,
    app_servers,
    exec_command,
    find_healthy_server,
    in_live_generation,
)
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import open_fleet
from colonnade.remote.terminal import on_terminal

AppOption = Annotated[
    str | None, typer.Option("--app", metavar="NAME", autocompletion=app_names, help="the app; default: the first one")
]
ServerOption = Annotated[
    str | None, typer.Option("--on", metavar="SERVER", autocompletion=server_names, help="app server; any healthy one")
]


def run_in_app(
    file: Path, environment: str | None, app: str | None, on: str | None, command: Callable[[App], Invocation]
) -> int:
    """Runs a command in the app's environment, and returns its exit status. `command` chooses it for the app."""
    session = open_session(file, environment)
    chosen = selected_apps(session.site, app)[0]
    return asyncio.run(_run(session, chosen, on, command(chosen)))


async def _run(session: Session, app: App, on: str | None, command: Invocation) -> int:
    """Runs the command on the server `on`, or else on a healthy server of the app. Returns its exit status."""
    servers = app_servers(session.site, on) if on else session.site.servers_of(app, command.job)
    async with open_fleet(servers, session.site.access) as fleet:
        if on and on in fleet.failures:
            raise fleet.failures[on]
        if on:
            return await _run_attached(fleet.remotes[on], app, command)
        look = partial(run_probes, session.layout(), fleet, [server.name for server in servers], PROBED)
        server = await find_healthy_server(app, look, server_lines(log))
        return await _run_attached(fleet.remotes[server], app, command)


async def _run_attached(remote: Remote, app: App, command: Invocation) -> int:
    """Runs the command on this server, with the operator's terminal if there is one. Returns its exit status."""
    terminal, job = on_terminal(), command.job
    # A name of its own, so that exactly this one is stopped when the operator goes.
    unit = AppUnit(app.name, f"exec-{secrets.token_hex(4)}").stem
    command = await in_live_generation(remote, app, command)
    began = monotonic()
    status = await attach(remote, exec_command(unit, command, terminal=terminal))
    # systemd stops the unit without a word.
    if status and job and monotonic() - began >= job.limit:
        log(f"{job.name} has reached its limit of {job.limit} s: raise apps.{app.spec_name}.jobs.{job.name}.limit")
    return status
