"""Gives an app a new generation of the release that it has: for `restart`, `apply` and `patch`."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from contextlib import suppress

from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.model.site import Server, runs_on
from colonnade.onhost.lib.live_record import RELEASE, SETTINGS, behind, live_value, settings_digest
from colonnade.onhost.steps.generations import stop_surplus_processes
from colonnade.onhost.steps.in_use import prune_settings
from colonnade.onhost.steps.unfinished import mark_finished, mark_unfinished
from colonnade.operations.deploy.access.connect import Deployer, open_apps
from colonnade.operations.deploy.gates.process_gate import ProcessGate, ProcessWatch, require_running
from colonnade.operations.deploy.record.fleet_state import AppState, Generation, ServerAppState
from colonnade.operations.deploy.record.record_lines import record_settings, record_settings_of, share_live_line
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.deploy.servers.old_copies import naming_old_copies
from colonnade.operations.deploy.servers.rolling_update import RollbackFailed, RollingUpdate
from colonnade.operations.deploy.servers.rollout import Checks, Goal
from colonnade.operations.deploy.visitors.visitor_errors import read_visitors, report_errors
from colonnade.operations.opening.run_record import recorded_run
from colonnade.remote.waiting import wait_for_all
from colonnade.spec.checks.problems import nearest


async def restart(deployer: Deployer, apps: Sequence[App], process: str | None = None, *, reachable: bool) -> list[App]:
    """Restarts the apps with their live release and settings, or only one process. Returns the apps that it chose."""
    chosen = _with_process(apps, process) if process else list(apps)
    async with open_apps(deployer, "restart", chosen, reachable) as all_releases:
        visitors = await read_visitors(releases.servers for releases in all_releases)
        for releases in all_releases:
            servers = releases.servers
            async with recorded_run(deployer.site, servers.fleet, "restart", process or "", app=servers.app.name):
                await (_restart_process(releases, process) if process else restart_app(releases, servers.apps))
        await report_errors(visitors, "restart", deployer.operator.log)
    return chosen


def _with_process(apps: Sequence[App], process: str) -> list[App]:
    """Returns the apps that declare the process. Raises if none does."""
    if chosen := [app for app in apps if any(declared.name == process for declared in app.processes)]:
        return chosen
    names = [declared.name for app in apps for declared in app.processes]
    is_app = any(process in app.names for app in apps)
    hint = f"colonnade restart --app {process}" if is_app else nearest(process, names) or "colonnade restart"
    raise UserError(process, "there is no such process", hint, exit_code=Exit.USAGE)


async def restart_app(releases: Releases, servers: Iterable[Server], process: str = "") -> list[ServerAppState]:
    """Replaces the workers and processes on these servers, or one process. Returns the servers as they were."""
    app, states = releases.servers.app, await _with_release(releases, servers)
    for state in (state for state in states if state.is_held):
        releases.log(f"warning: {state.server.name} is behind, and starts {app.spec_name} only after: colonnade apply")
    if not (states := [state for state in states if not state.is_held]):
        return []
    if not process:
        releases.servers.require_applied(states)
    same = {state.server.name: state.generation_of(state.current) for state in states}
    checks = Checks(app.start, judge_processes=True) if process else _checks(app, states)
    update = RollingUpdate(releases.updates(states, Goal(same, same, again=True, process=process)), checks)
    try:
        await _run_marked(update, states, f"restart-{process}" if process else "restart")
    except RollbackFailed as error:
        raise UserError(error.where, error.problem, "repair it, then restart again", detail=error.detail) from error
    return states


async def apply_settings(releases: Releases, servers: Iterable[Server], only_stopping: Collection[str] = ()) -> None:
    """Gives these servers the settings that `apply` has written. A server that is behind gets the live release.

    On the servers `only_stopping`, the new settings only have fewer copies of processes.
    """
    chosen = {state.server for state in await _with_release(releases, servers)}
    before = await releases.servers.survey()
    states = [state for state in before.in_order if state.server in chosen]
    late = behind(before.reports(SETTINGS))
    current = [server for server in releases.servers.apps if server.name not in late]
    if applied := states[0].applied:
        # Beforehand, so that no interruption leaves new settings that a returning server cannot learn of.
        await record_settings(releases.servers, before, settings_digest(applied["fingerprints"]), current)
    try:
        target = _with_applied_settings(before)
        kept = [state for state in states if state.server.name in only_stopping and _keeps_workers(state, target)]
        await wait_for_all(
            releases.servers.on(state.server, stop_surplus_processes, target[state.server.name].settings)
            for state in kept
        )
        if replaced := [state for state in states if state not in kept]:
            await _roll_out_settings(releases, replaced, target)
    except UserError:
        with suppress(UserError):
            await record_settings_of(releases.servers, current[0])
        raise
    await share_live_line(releases.servers, await record_settings_of(releases.servers, states[0].server))
    await releases.servers.run_on((state.server for state in states), prune_settings)


def _keeps_workers(state: ServerAppState, target: Mapping[str, Generation]) -> bool:
    """Returns whether one generation serves, with the target's release. Its health does not matter."""
    serving = [slot.generation.release for slot in state.slots if slot.serves]
    return not state.is_held and serving == [state.current] == [target[state.server.name].release]


def _with_applied_settings(app_state: AppState) -> dict[str, Generation]:
    """Returns each server's generation with the applied settings. A late server gets the live release if it has it."""
    reports = app_state.reports(RELEASE)
    live, late, target = live_value(reports.values()), behind(reports), {}
    for state in app_state.in_order:
        catches_up = state.server.name in late and live in state.releases
        target[state.server.name] = state.generation_of(live if catches_up else state.current, applied=True)
    return target


async def _roll_out_settings(
    releases: Releases, states: Sequence[ServerAppState], target: Mapping[str, Generation]
) -> None:
    app = releases.servers.app
    base = {state.server.name: state.generation_of(state.current) for state in states}

    def describe(generation: Generation) -> str:
        return f"{app.name} with the {'new' if generation in target.values() else 'old'} settings"

    update = RollingUpdate(releases.updates(states, Goal(target, base)), _checks(app, states), describe)
    try:
        async with naming_old_copies([releases.servers]):
            await _run_marked(update, states, "apply")
    except UserError as error:
        hint = "correct the spec or the secret and apply again; settings that need new code: colonnade deploy --apply"
        is_back = not isinstance(error, RollbackFailed)
        problem = f"{error.problem}; {app.name} {'keeps' if is_back else 'is not healthy with'} its old settings"
        hint = f"{error.hint}. Or {hint}" if is_back and error.hint else hint
        raise UserError(error.where, problem, hint, detail=error.detail, exit_code=error.exit_code) from error


async def _run_marked(update: RollingUpdate, states: Sequence[ServerAppState], change: str) -> None:
    """Runs the update. Until all servers have it or are back, they name the change as unfinished."""
    servers, marked = update.updates.servers, [state.server for state in states]
    await servers.run_on(marked, mark_unfinished, change)
    try:
        await update.run(states)
    except UserError as error:
        if not isinstance(error, RollbackFailed):
            with suppress(UserError):
                await servers.run_on(marked, mark_finished, change)
        raise
    await servers.run_on(marked, mark_finished, change)


def _checks(app: App, states: Sequence[ServerAppState]) -> Checks:
    """Returns a deploy's checks. Servers that are all new replace nothing, and have no pages to compare with."""
    replaces = all(any(slot.serves for slot in state.slots) for state in states)
    return Checks(app.start, app.canary if states[0].live else 0, judge_pages=replaces, judge_processes=True)


async def _with_release(releases: Releases, servers: Iterable[Server]) -> list[ServerAppState]:
    """Withdraws leftovers, and returns the states of the servers that have a release. Raises if none has."""
    app, surveyed = releases.servers.app, await releases.servers.survey_of(servers)
    if await releases.servers.withdraw_leftovers(surveyed):
        surveyed = await releases.servers.survey_of(state.server for state in surveyed)
    if not (states := [state for state in surveyed if state.current]):
        raise UserError(app.name, "has no release yet", "colonnade deploy")
    if any(state.lacks_disk(app, state.current) for state in states):
        releases.log(f"warning: {app.spec_name} does not write to its disk before its next deploy")
    return states


async def _restart_process(releases: Releases, process: str) -> None:
    """Replaces a process on one server after the other. An instance that does not stay up replaces nothing."""
    servers, app = releases.servers, releases.servers.app
    chosen = next(declared for declared in app.processes if declared.name == process)
    if not (reached := [server for server in servers.apps if runs_on(server, app, chosen)]):
        raise UserError(process, "none of its servers can be reached", "bring one back", exit_code=Exit.UNREACHABLE)
    states = await restart_app(releases, reached, process)
    if chosen.once:
        # Until the old instance ended, the new one only stood by.
        gates = [ProcessGate(servers, state.server, state.serving, ProcessWatch(app)) for state in states]
        await require_running(gates, releases.log, f"{process} has restarted")
