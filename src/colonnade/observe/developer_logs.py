"""The commands with which a developer reads an app's logs. A server builds the real command, and filters its lines."""

from __future__ import annotations

import shlex
from collections.abc import Iterable

from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.model.site import Role, Server, Site
from colonnade.observe.log_filter import NO_SUCH_LOGS, adds_requests
from colonnade.observe.logs import Reader, Selection, app_patterns, require_known
from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.developer_keys import LOGS
from colonnade.onhost.lib.entry_filter import LogFilter
from colonnade.onhost.lib.log_lines import parsed
from colonnade.onhost.programs.deploy_keys.developer_logs import (
    ACCESS,
    QUERIES,
    RECENT,
    REQUESTS,
    UNITS,
    checked_pattern,
)
from colonnade.remote.connection import Remote


def log_readers(site: Site, app: App, selection: Selection, wanted: LogFilter) -> dict[str, list[Reader]]:
    """Returns by server the commands that print what `logs --app` shows an operator."""
    require_known(site, selection)
    _require_own_units(app, selection.units)
    chosen = (server for server in site.servers if server.name in (selection.servers or site.by_name))
    readers = {server.name: list(_readers(server, app, selection, wanted)) for server in chosen}
    if not any(readers.values()):
        raise UserError("", NO_SUCH_LOGS, "leave out --on and --role", exit_code=Exit.USAGE)
    return {name: commands for name, commands in readers.items() if commands}


def unit_reader(units: Iterable[str]) -> str:
    return _reader(UNITS, *(f"--unit={unit}" for unit in units))


def filter_options(wanted: LogFilter) -> list[str]:
    """Returns the options with which a server searches the lines of the app's units."""
    priority = [] if wanted.priority is None else [f"--priority={wanted.priority}"]
    return [f"--text={wanted.text}", *priority, *(f"--status={status}" for status in wanted.statuses)]


def request_search(app: str, request_id: str, since: float) -> str:
    """Returns the command that prints the app's own lines with the ID of a request."""
    return f"{unit_reader(app_patterns(app))} {shlex.join(_search_options(request_id, since))}"


async def request_messages(remote: Remote, request_id: str, since: float) -> list[str]:
    """Returns what the server's proxies have logged about a request, if that was a request of the developer's app."""
    options, messages = _search_options(request_id, since), []
    for source in _request_logs(remote.server):
        lines = (await remote.run(_reader(source, *options))).output.splitlines()
        messages += [line.message for raw in lines if (line := parsed(remote.server.name, raw))]
    if remote.server.has(Role.LB):
        messages += (await remote.run(_reader(RECENT, *options))).text.splitlines()
    return messages


def _readers(server: Server, app: App, selection: Selection, wanted: LogFilter) -> Iterable[Reader]:
    """Yields the commands for one server."""
    if server.has(Role.APP) and server.has(selection.role or Role.APP):
        yield Reader(unit_reader(selection.units or app_patterns(app.name)), has_messages=True)
    if not adds_requests(selection):
        return
    for source in _request_logs(server):
        yield Reader(_reader(source, f"--grep={wanted.in_access_log}") if source == ACCESS else _reader(source))
    if app.limit_requests and server.has(Role.DB):
        yield Reader(_reader(QUERIES))


def _search_options(request_id: str, since: float) -> tuple[str, str]:
    return f"--since=@{since:.6f}", f"--grep={request_id}"


def _request_logs(server: Server) -> list[str]:
    journal = [REQUESTS] if server.has(Role.LB) or server.has(Role.WEB) else []
    return [*journal, ACCESS] if server.has(Role.WEB) else journal


def _reader(source: str, *options: str) -> str:
    return shlex.join([LOGS, source, *options])


def _require_own_units(app: App, units: Iterable[str]) -> None:
    """Raises the refusal once that each server would send."""
    for unit in units:
        try:
            checked_pattern(app.name, unit)
        except Failed as refusal:
            raise UserError("--unit", f"{refusal.problem}, so reading it needs an operator") from None
