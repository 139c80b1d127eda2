"""Starts and stops a command that outlives the operator's connection, and keeps operations from ending it."""

from __future__ import annotations

import math
import secrets
from collections.abc import Awaitable, Collection, Iterable, Sequence

from colonnade.apply.drain.status import read_drained
from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.model.plan import Plan
from colonnade.model.progress import server_lines
from colonnade.model.site import Role, Site
from colonnade.observe.detached import read_detached
from colonnade.observe.run_probes import Readings, run_probes
from colonnade.onhost.lib.unit_names import detached_unit, parse_unit
from colonnade.onhost.steps.detached import Detached, Start, public_words, start_detached, stop_detached
from colonnade.operations.deploy.access.developer import DeveloperKey
from colonnade.operations.deploy.access.developer_exec import chosen_server
from colonnade.operations.deploy.run_command import (
    PROBED,
    app_servers,
    find_healthy_server,
    in_live_generation,
    in_release,
)
from colonnade.operations.session import Session
from colonnade.remote.agent import StepFailed, ask, ask_granted
from colonnade.remote.command_event import current_run, note_detail
from colonnade.remote.connection import LOST
from colonnade.remote.fleet import Fleet, open_fleet
from colonnade.remote.waiting import Wait, waiting_for
from colonnade.spec.checks.problems import nearest

POLL_SECONDS = 0.5


async def start(session: Session, app: App, on: str | None, command: Sequence[str], who: str) -> tuple[str, Detached]:
    """Starts the command in the live release. Returns its server, and its state after the first seconds."""
    site = session.site
    async with open_fleet(app_servers(site, on) if on else site.servers, site.access) as fleet:
        if on and on in fleet.failures:
            raise fleet.failures[on]
        server = on or await _choose_server(session, fleet, app)
        invocation = await in_live_generation(fleet.remotes[server], app, in_release(app, command))
        name = detached_unit(app.name, secrets.token_hex(3)).stem
        record = Start(app=app.name, release=invocation.release, command=public_words(command), who=who)
        answer = ask(fleet.remotes[server], start_detached, name, record, invocation.command, invocation.properties)
        return server, await _started(server, name, answer)


async def start_as_developer(
    developer: DeveloperKey, app: App, on: str | None, command: Sequence[str]
) -> tuple[str, Detached]:
    """Starts the command like `start`. The server builds the unit and the record."""
    async with chosen_server(developer, app, on) as remote:
        server, name = remote.server.name, detached_unit(app.name, secrets.token_hex(3)).stem
        request = {"verb": "detached", "op": "start", "name": name, "words": command, "run": current_run()}
        return server, await _started(server, name, ask_granted(remote, request))


async def _started(server: str, name: str, answer: Awaitable[Detached]) -> Detached:
    """Returns the server's answer to the start. Raises a UserError that says whether the command may run."""
    note_detail(f"{name} on {server}")
    try:
        return await answer
    except StepFailed as error:
        raise UserError(server, error.problem, "check the command after --", detail=error.detail) from None
    except (UserError, *LOST) as error:
        hint = f"see whether colonnade status lists {name}, before you start the command again"
        problem = "has not answered, and may have started the command"
        raise UserError(server, problem, hint, detail=str(error), exit_code=Exit.UNREACHABLE) from None


async def _choose_server(session: Session, fleet: Fleet, app: App) -> str:
    """Returns a healthy server. A drained server comes last, because it may be switched off soon."""
    layout, names = session.layout(), [server.name for server in session.site.servers_of(app, None)]
    drained = {server for _, server in await read_drained(layout, fleet)}

    async def look() -> Readings:
        readings = await run_probes(layout, fleet, names, PROBED)
        return dict(sorted(readings.items(), key=lambda item: item[0] in drained))

    return await find_healthy_server(app, look, server_lines(session.log))


async def stop(session: Session | DeveloperKey, name: str, who: str) -> tuple[str, Detached]:
    """Stops the command and waits for its end. Returns its server and its state, also if it had ended before."""
    access = session.site.access
    if isinstance(session, DeveloperKey):
        access = session.access(session.app(parse_unit(name).app or None))
    async with open_fleet(session.site.with_role(Role.APP), access) as fleet:
        server, command = await _find(session.site, fleet, name)
        await ask(fleet.remotes[server], stop_detached, name, who)
        # systemd kills the command after the app's `drain`.
        wait = Wait(math.inf, POLL_SECONDS)
        with waiting_for(server_lines(session.operator.log), server, "the command to end"):
            while command["state"] == "running" and await wait.pause():
                server, command = await _find(session.site, fleet, name)
    return server, command


async def _find(site: Site, fleet: Fleet, name: str) -> tuple[str, Detached]:
    """Returns the server and the record of the named detached command. Raises UserError if it is not found."""
    listed = await read_detached(fleet, fleet.remotes, site.access.patience)
    for server, command in listed.commands:
        if command["name"] == name:
            return server, command
    for error in (*fleet.failures.values(), *listed.failures):
        problem = f"{name} may run there, and was not seen to end: {error.problem}"
        raise UserError(error.where, problem, error.hint, exit_code=Exit.UNREACHABLE)
    hint = nearest(name, [command["name"] for _, command in listed.commands]) or "colonnade status lists them"
    raise UserError(name, "no detached command has this name", hint, exit_code=Exit.USAGE)


async def require_no_detached(
    site: Site, fleet: Fleet, servers: Iterable[str], danger: str, apps: Collection[str] | None = None
) -> None:
    """Raises UserError if a detached command runs on these servers. `danger` ends the error's sentence."""
    listed = await read_detached(fleet, servers, site.access.patience)
    for failure in listed.failures:
        raise failure
    for server, command in listed.running:
        if apps is None or command["app"] in apps:
            problem = f"runs the detached command {command['name']} of {command['who']}, {danger}"
            raise UserError(server, problem, f"wait for its end, or stop it: colonnade exec --stop {command['name']}")


async def require_none_removed(site: Site, fleet: Fleet, plan: Plan) -> None:
    """Raises UserError if the plan takes an app off a server on which a detached command of that app runs."""
    for change in plan.changes:
        if change.step["op"] == "stop-app" and change.step["forget"]:
            danger = "which this apply would end; nothing was changed"
            await require_no_detached(site, fleet, [change.server], danger, [change.step["app"]])
