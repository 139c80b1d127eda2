"""Writes the lines of the record that no deploy writes: of settings, and for servers that have caught up."""

from __future__ import annotations

from collections.abc import Collection
from datetime import UTC, datetime

from colonnade.model.site import Role, Server
from colonnade.onhost.lib.live_record import RELEASE, RESULTS, SETTINGS, Line, lines_of, report_of
from colonnade.onhost.steps.release import add_to_history
from colonnade.operations.deploy.record.change_numbers import take_number
from colonnade.operations.deploy.record.fleet_state import AppState
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.spec.secrets.operator_key import own_name


def now() -> str:
    return datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


async def record_settings(servers: AppServers, state: AppState, digest: str, on: Collection[Server]) -> None:
    """Records on these servers that the settings with this digest are live."""
    lines = lines_of(state.history, SETTINGS)
    if lines and lines[-1][SETTINGS] == digest:
        await _add_where_missing(servers, state, SETTINGS, lines[-1], on)
    elif digest:
        change = {"number": await take_number(servers, state), "at": now(), "who": own_name(), "verb": "apply"}
        line = {**change, "from": state.live, RELEASE: state.live, SETTINGS: digest, "result": RESULTS[SETTINGS]}
        await servers.run_on(on, add_to_history, line)


async def record_settings_of(servers: AppServers, model: Server) -> AppState:
    """Records the settings of this server as live, on each server that runs them. Returns the state before that."""
    state = await servers.survey()
    reports = state.reports(SETTINGS)
    digest = reports[model.name].runs
    await record_settings(servers, state, digest, [s for s in servers.apps if reports[s.name].runs == digest])
    return state


async def share_live_line(servers: AppServers, state: AppState) -> None:
    """Gives the line of the live release to the app servers that have got this release by an apply."""
    for line in lines_of(state.history, RELEASE)[-1:]:
        running = [found.server for found in state.with_release(Role.APP) if found.current == line[RELEASE]]
        await _add_where_missing(servers, state, RELEASE, line, running)


async def _add_where_missing(
    servers: AppServers, state: AppState, part: str, line: Line, on: Collection[Server]
) -> None:
    order, reports = report_of([line], part, "").order, state.reports(part)
    await servers.run_on([server for server in on if reports[server.name].order < order], add_to_history, dict(line))
