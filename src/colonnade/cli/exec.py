"""`colonnade exec`: one command in the app's environment, on one app server."""

from __future__ import annotations

import asyncio
import fcntl
import sys
import termios
from contextlib import suppress
from typing import Annotated

import typer

from colonnade.cli.common.app_option import selected_apps
from colonnade.cli.common.attach import attach
from colonnade.cli.common.developer import own_developer
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption
from colonnade.cli.common.recorded_commands import client_name
from colonnade.cli.common.run_in_app import AppOption, ServerOption, run_in_app
from colonnade.cli.common.session import Session, log, open_session
from colonnade.cli.output.detached import state_text
from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.onhost.lib.unit_names import parse_unit
from colonnade.operations import detached
from colonnade.operations.deploy.access.developer import DeveloperKey
from colonnade.operations.deploy.access.developer_exec import chosen_server, exec_line
from colonnade.operations.deploy.run_command import in_release
from colonnade.remote.terminal import on_terminal

CommandArgument = Annotated[list[str] | None, typer.Argument(help="The command, after --", show_default=False)]
DetachOption = Annotated[
    bool, typer.Option("--detach", help="let the command run on without your connection, and print its name")
]
StopOption = Annotated[
    str | None, typer.Option("--stop", metavar="NAME", help="stop a detached command; `colonnade status` lists them")
]


def execute(
    command: CommandArgument = None,
    app: AppOption = None,
    on: ServerOption = None,
    detach: DetachOption = False,
    stop: StopOption = None,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
) -> None:
    """Run a command in the live release. Example: `colonnade exec -- python -m shop.tool`"""
    if stop is not None:
        if command or detach:
            raise UserError("--stop", "starts no command", "colonnade exec --stop NAME", exit_code=Exit.USAGE)
        developer = own_developer(file, environment, parse_unit(stop).app)
        return _stop(developer or open_session(file, environment, needs_code=False), stop)
    if not command:
        raise UserError("", "expected a command", "colonnade exec -- python manage.py shell", exit_code=Exit.USAGE)
    if detach:
        _refuse_input()
    developer = own_developer(file, environment, app)
    if detach:
        raise typer.Exit(_detach(developer or open_session(file, environment), app, on, command))
    if developer:
        raise typer.Exit(asyncio.run(_run_as_developer(developer, developer.apps(app)[0], on, command)))
    raise typer.Exit(run_in_app(file, environment, app, on, lambda chosen: in_release(chosen, command)))


async def _run_as_developer(developer: DeveloperKey, app: App, on: str | None, words: list[str]) -> int:
    """Runs the command with the developer's terminal if there is one, and returns its exit status."""
    async with chosen_server(developer, app, on) as remote:
        return await attach(remote, exec_line(words, terminal=on_terminal()))


def _detach(session: Session | DeveloperKey, app: str | None, on: str | None, words: list[str]) -> int:
    """Returns 0 while the command runs, and its exit status if it has ended at once."""
    if isinstance(session, Session):
        start = detached.start(session, selected_apps(session.site, app)[0], on, words, client_name())
    else:
        start = detached.start_as_developer(session, session.apps(app)[0], on, words)
    server, command = asyncio.run(start)
    name, is_running = command["name"], command["state"] == "running"
    print(name, flush=True)
    log(f"runs on {server}, in release {command['release']}" if is_running else f"{state_text(command)}, on {server}")
    log(f"  its output: colonnade logs --unit {name}{' --follow' if is_running else ''}")
    if is_running:
        log(f"  to stop it: colonnade exec --stop {name}")
        return Exit.OK
    return Exit.FAILED if command["exit_status"] is None else command["exit_status"]


def _stop(session: Session | DeveloperKey, name: str) -> None:
    """Stops a detached command, and prints how it ended."""
    server, command = asyncio.run(detached.stop(session, name, client_name()))
    print(f"{name} on {server} {state_text(command)}")


def _refuse_input() -> None:
    """Raises UserError if a file or a pipe has input for the command: `python - <script.py` would do nothing."""
    with suppress(OSError):
        if not sys.stdin.isatty() and any(fcntl.ioctl(sys.stdin, termios.FIONREAD, bytes(4))):
            hint = "deploy the script with your app, and name it; if the input is not for the command, add </dev/null"
            raise UserError("--detach", "a detached command gets no standard input", hint, exit_code=Exit.USAGE)
