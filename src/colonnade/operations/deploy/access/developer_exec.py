"""A developer's `exec` and `run-once`. A developer cannot send probes, so a deploy's survey chooses the server."""

from __future__ import annotations

import shlex
from collections.abc import AsyncIterator, Collection, Sequence
from contextlib import asynccontextmanager

from colonnade.errors import Exit, UserError
from colonnade.model.app import App, Job
from colonnade.model.site import runs_on
from colonnade.onhost.lib.developer_keys import EXEC
from colonnade.onhost.lib.live_record import RELEASE, SETTINGS, behind
from colonnade.operations.deploy.access.developer import DeveloperKey
from colonnade.operations.deploy.access.key_servers import KeyServers
from colonnade.operations.deploy.record.fleet_state import AppState, ServerAppState
from colonnade.operations.deploy.run_command import app_servers
from colonnade.remote.command_event import current_run
from colonnade.remote.connection import Remote


def exec_line(words: Sequence[str], *, terminal: bool) -> str:
    """Returns the command line for sshd. The server adds the unit, with the app's user and sandbox."""
    return shlex.join([EXEC, current_run(), "--pty" if terminal else "--pipe", "--", *words])


def job_line(job: Job, *, terminal: bool) -> str:
    """Returns the command line that runs a job. The server has the job's command from the last apply."""
    return shlex.join([EXEC, current_run(), "--pty" if terminal else "--pipe", "--job", job.name])


@asynccontextmanager
async def chosen_server(
    developer: DeveloperKey, app: App, on: str | None, job: Job | None = None
) -> AsyncIterator[Remote]:
    """Connects, and yields the server `on`, or else the best server of the app or of its job."""
    await developer.require_serving(app)
    async with developer.reach(app, app_servers(developer.site, on) if on else developer.site.servers) as servers:
        fleet = servers.fleet
        if not fleet.remotes:
            raise next(iter(fleet.failures.values()))
        yield fleet.remotes[on or await _choose(servers, job)]


async def _choose(servers: KeyServers, job: Job | None) -> str:
    """Surveys the app servers, and returns the best of those that answer."""
    fleet, app = servers.fleet, servers.app
    surveys, errors = await fleet.run_on(lambda remote: servers.survey_of([remote.server]), fleet.reached(servers.apps))
    state = AppState(tuple(found for (found,) in surveys.values()))
    drained = [found.server.name for found in state.all if await _is_drained(servers, found)]
    if name := best_server(app, state, drained, job):
        return name
    detail = "\n".join(map(str, (*fleet.failures.values(), *errors.values())))
    hint = "colonnade releases shows where it is live; --on SERVER uses a server anyway"
    problem = "no app server that answers has the live release"
    raise UserError(app.spec_name, problem, hint, detail=detail, exit_code=Exit.UNREACHABLE if detail else Exit.FAILED)


def best_server(app: App, state: AppState, drained: Collection[str], job: Job | None = None) -> str | None:
    """Returns the first server of the app whose workers run, or else one with a release: the command may be a repair.

    A server that is behind is never chosen. A drained server comes last, because it may be switched off soon.
    """
    late = {*behind(state.reports(RELEASE)), *behind(state.reports(SETTINGS))}
    usable = [found for found in state.all if found.current and not found.is_held and found.server.name not in late]
    candidates = [found for found in usable if runs_on(found.server, app, job)]
    best = min(candidates, key=lambda it: (not it.runs(it.taken_over), it.server.name in drained), default=None)
    return best.server.name if best else None


async def _is_drained(servers: KeyServers, state: ServerAppState) -> bool:
    """Returns whether an operator has drained the server on all web servers that answer."""
    drains = tuple(it for it in servers.drains(state.server, state.serving) if it.run_on in servers.fleet.remotes)
    return bool(drains) and not await servers.without_operator_drains(drains)
