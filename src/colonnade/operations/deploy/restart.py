"""Gives an app a new generation of the release that it has: for `restart`, `apply` and `patch`."""

from __future__ import annotations

import time
from collections.abc import Iterable, Sequence
from dataclasses import replace

from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.model.progress import server_lines
from colonnade.model.site import Server, runs_on
from colonnade.onhost.generations import finish_process, start_process
from colonnade.onhost.in_use import prune_settings
from colonnade.operations.deploy.connect import open_apps
from colonnade.operations.deploy.fleet_state import Generation, ServerAppState
from colonnade.operations.deploy.process_gate import ProcessFailed, ProcessGate, ProcessWatch, require_running
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.deploy.rolling_update import RollbackFailed, RollingUpdate
from colonnade.operations.deploy.server_update import Turn
from colonnade.operations.opening.run_record import recorded_run
from colonnade.operations.session import Session
from colonnade.remote.waiting import waiting_for
from colonnade.spec.checks.problems import nearest


async def restart(session: Session, apps: Sequence[App], process: str | None = None, *, reachable: bool) -> list[App]:
    """Restarts the apps with their live release and settings, or only one process. Returns the apps that it chose."""
    chosen = _with_process(apps, process) if process else list(apps)
    async with open_apps(session, "restart", chosen, reachable) as all_releases:
        for releases in all_releases:
            servers = releases.servers
            async with recorded_run(session.site, servers.fleet, "restart", process or "", app=servers.app.name):
                await (_restart_process(releases, process) if process else restart_app(releases, servers.apps))
    return chosen


def _with_process(apps: Sequence[App], process: str) -> list[App]:
    if chosen := [app for app in apps if any(own.name == process for own in app.processes)]:
        return chosen
    names = [own.name for app in apps for own in app.processes]
    is_app = any(process in app.names for app in apps)
    hint = f"colonnade restart --app {process}" if is_app else nearest(process, names) or "colonnade restart"
    raise UserError(process, "there is no such process", hint, exit_code=Exit.USAGE)


async def restart_app(releases: Releases, servers: Iterable[Server]) -> None:
    """Replaces the workers and processes on these servers, and changes nothing else."""
    states = await _with_release(releases, servers)
    releases.servers.require_applied(states)
    same = {state.server.name: state.generation_of(state.current) for state in states}
    updates = replace(releases.updates(states, same, same), again=True, patient=True)
    update = RollingUpdate(updates, _turn(releases.servers.app, states), lambda generation: generation.release)
    try:
        await update.run(states)
    except RollbackFailed as error:
        raise UserError(error.where, error.problem, "repair it, then restart again", detail=error.detail) from error


async def apply_settings(releases: Releases, servers: Iterable[Server]) -> None:
    """Gives these servers the settings that `apply` has written there. Each keeps its release."""
    app, states = releases.servers.app, await _with_release(releases, servers)
    target = {state.server.name: state.generation_of(state.current, applied=True) for state in states}
    base = {state.server.name: state.generation_of(state.current) for state in states}

    def describe(generation: Generation) -> str:
        return f"{app.name} with the {'new' if generation in target.values() else 'old'} settings"

    update = RollingUpdate(replace(releases.updates(states, target, base), patient=True), _turn(app, states), describe)
    try:
        await update.run(states)
    except UserError as error:
        hint = "correct the spec or the secret and apply again; settings that need new code: colonnade deploy --apply"
        is_back = not isinstance(error, RollbackFailed)
        problem = f"{error.problem}; {app.name} {'keeps' if is_back else 'is not healthy with'} its old settings"
        hint = f"{error.hint}. Or {hint}" if is_back and error.hint else hint
        raise UserError(error.where, problem, hint, detail=error.detail, exit_code=error.exit_code) from error
    await releases.servers.run_on((state.server for state in states), prune_settings)


def _turn(app: App, states: Sequence[ServerAppState]) -> Turn:
    """Returns a deploy's checks. Servers that are all new replace nothing, and have no pages to compare with."""
    replaces = all(any(slot.serves for slot in state.slots) for state in states)
    return Turn(app.start, app.canary if states[0].live else 0, judge_pages=replaces, judge_processes=True)


async def _with_release(releases: Releases, servers: Iterable[Server]) -> list[ServerAppState]:
    app, states = releases.servers.app, [state for state in await releases.servers.survey_of(servers) if state.current]
    if not states:
        raise UserError(app.name, "has no release yet", "colonnade deploy")
    if any(state.lacks_disk(app, state.current) for state in states):
        releases.log(f"warning: {app.spec_name} does not write to its disk before its next deploy")
    return states


async def _restart_process(releases: Releases, process: str) -> None:
    """Replaces a process on one server after the other. An instance that does not stay up replaces nothing."""
    servers, app = releases.servers, releases.servers.app
    chosen = next(own for own in app.processes if own.name == process)
    if not (reached := [server for server in servers.apps if runs_on(server, app, chosen)]):
        raise UserError(process, "none of its servers can be reached", "bring one back", exit_code=Exit.UNREACHABLE)
    states = await _with_release(releases, reached)
    for server in (state.server for state in states):
        since = time.time()
        gate = ProcessGate(servers, server, await servers.on(server, start_process, process), ProcessWatch(servers.app))
        try:
            with waiting_for(server_lines(releases.log), server.name, f"{process} to stay up"):
                await gate.wait_until_settled()
        except ProcessFailed as failed:
            printed = await servers.last_lines(server, gate.slot, since)
            await servers.on(server, finish_process, process, keep=False)
            raise UserError(server.name, str(failed), failed.hint, detail=printed) from failed
        await servers.on(server, finish_process, process, keep=True)
        for line in gate.watch.unchecked():
            releases.log(f"warning: on {server.name}, {line}")
        releases.log(f"{server.name} has restarted {process}")
    if chosen.once:
        # Until the old instance ended, the new one only stood by.
        gates = [ProcessGate(servers, state.server, state.serving, ProcessWatch(app)) for state in states]
        await require_running(gates, releases.log, f"{process} has restarted")
