"""Turns the maintenance page of apps on and off, and pauses their processes and jobs."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import Literal

from colonnade.components.haproxy.api import turn_off, turn_on
from colonnade.components.shared.haproxy_admin import BALANCER
from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.model.progress import Log, server_lines
from colonnade.model.site import Role, Site
from colonnade.onhost.steps import pausing
from colonnade.onhost.steps.background import pause_mark
from colonnade.operations.deploy.gates.process_gate import LOOK_EVERY, ProcessGate, ProcessWatch, require_running
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.operations.detached import require_no_detached
from colonnade.operations.opening.opening import open_operation
from colonnade.operations.opening.unfinished_restore import app_restore_mark, note_path
from colonnade.operations.session import Session
from colonnade.remote.fleet import Fleet
from colonnade.remote.marks import set_mark
from colonnade.remote.waiting import Wait, wait_for_all, waiting_for


async def maintenance(
    session: Session, state: Literal["on", "off"], apps: Sequence[App], *, pause: bool = False
) -> None:
    """Switches the page. `pause` also stops the apps' processes and jobs; `off` ends a pause before the page goes."""
    async with open_operation(session, "maintenance") as fleet:
        all_servers = [AppServers(session.layout(), fleet, app) for app in apps]
        lost = [server.name for server in session.site.with_role(Role.APP) if server.name not in fleet.remotes]
        if pause and lost:
            problem = f"{', '.join(lost)} cannot be reached, and may go on writing; nothing was changed"
            raise UserError("--pause", problem, "bring them back, or remove them", exit_code=Exit.UNREACHABLE)
        if pause:
            danger, names = "which may go on writing; nothing was changed", [app.name for app in apps]
            await require_no_detached(
                session.site, fleet, fleet.reached(session.site.with_role(Role.APP)), danger, names
            )
        if pause or state == "off":
            await _take_over_pauses(all_servers)
        resumed = [await _resume(servers) for servers in all_servers] if state == "off" else []
        away = await switch_maintenance(session.site, fleet, state, [app.name for app in apps])
        if state == "off":
            # The operator gives up an interrupted restore of these apps.
            databases = fleet.reached(session.site.with_role(Role.DB))
            for app in apps:
                with suppress(UserError):
                    await set_mark(fleet, app_restore_mark(app.name), None, "cannot be written to", databases)
        if pause:
            await pause_apps(all_servers, session.log)
        await wait_for_all(_require_running(gates, session.log) for gates in resumed)
    for name in dict.fromkeys((*away, *(lost if state == "off" else ()))):
        session.log(f"{name} cannot be reached: run the command again when it is reachable")


async def _take_over_pauses(all_servers: Sequence[AppServers]) -> None:
    """Makes the pauses the operator's, so that the repeat of an interrupted restore does not end them."""
    for servers in all_servers:
        names = servers.fleet.reached(servers.apps)
        await set_mark(servers.fleet, note_path("pause", servers.app.name), None, "the pause cannot be recorded", names)


async def resume(all_servers: Sequence[AppServers], log: Log) -> None:
    """Ends a pause, and raises UserError unless the processes stay up."""
    await wait_for_all([_require_running(await _resume(servers), log) for servers in all_servers])


async def pause_apps(all_servers: Sequence[AppServers], log: Log, *, finish_jobs: bool = False) -> None:
    """Waits until no process or job runs. Each gets SIGTERM, and has its `drain` seconds to finish.

    With `finish_jobs`, running jobs end by themselves first. The processes go on meanwhile, since a job may need them.
    """
    if finish_jobs:
        await _repeat_until_ended(all_servers, pausing.hold_jobs, log)
    await _repeat_until_ended(all_servers, pausing.pause, log)


async def _repeat_until_ended(all_servers: Sequence[AppServers], step: Callable[[str], list[str]], log: Log) -> None:
    """Repeats a step on all app servers until it returns no running unit."""
    wait = Wait(math.inf, LOOK_EVERY)
    with waiting_for(server_lines(log), "pause", "processes and jobs to end") as waiting:
        while running := [
            f"{unit} on {server}"
            for servers in all_servers
            for server, units in (await servers.run_on(servers.apps, step)).items()
            for unit in units
        ]:
            waiting.what = f"{', '.join(running)} to end"
            await wait.pause()


async def _resume(servers: AppServers) -> list[ProcessGate]:
    """Resumes the app's paused processes, and returns a gate for each server that has resumed a slot."""
    slots = await servers.run_on(servers.apps, pausing.resume)
    resumed = ((server, slots[server.name]) for server in servers.apps)
    return [
        ProcessGate(servers, server, slot, ProcessWatch(servers.app)) for server, slot in resumed if slot is not None
    ]


async def _require_running(gates: Sequence[ProcessGate], log: Log) -> None:
    """Watches one app's processes. Until they have stayed up, each further `maintenance off` watches them again."""
    await require_running(gates, log, "maintenance is off")
    if gates:
        await gates[0].servers.run_on((gate.server for gate in gates), pausing.finish_resume)


async def switch_maintenance(site: Site, fleet: Fleet, state: Literal["on", "off"], apps: Sequence[str]) -> list[str]:
    """Switches the page, and returns the load balancers that cannot be reached. Raises UserError if another fails.

    The page is the operator's from then on, also if an interrupted restore has turned it on.
    """
    turn = turn_on if state == "on" else turn_off
    balancers, problem = site.with_role(Role.LB), f"maintenance could not be switched {state}"
    for app in apps:
        await set_mark(fleet, note_path("page", app), None, problem, fleet.reached(balancers))
    await fleet.require(
        " && ".join(turn(app, BALANCER) for app in apps), problem, fleet.reached(balancers), hint="try again"
    )
    return [server.name for server in balancers if server.name not in fleet.remotes]


async def paused_apps(site: Site, fleet: Fleet) -> set[str]:
    """Returns the apps whose processes and jobs are paused on some server that answers."""
    marks = {pause_mark(app.name): app.name for app in site.apps if app.processes or app.jobs}
    servers = fleet.reached(site.with_role(Role.APP)) if marks else ()
    answers, _ = await fleet.run_on(lambda remote: remote.run(f"ls {' '.join(marks)}"), servers)
    return {marks[path] for result in answers.values() for path in result.output.decode().split() if path in marks}
