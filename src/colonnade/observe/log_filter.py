"""Which entries `logs` shows, and which logs it must read for them. Pure."""

from __future__ import annotations

import re
from collections.abc import Callable

from colonnade.components.databases.api import SESSION_WATCH
from colonnade.errors import Exit, UserError
from colonnade.model.design import Design
from colonnade.model.site import Role, Server, Site
from colonnade.observe.logs import Reader, Selection, file_readers, journal_reader, selected_servers
from colonnade.onhost.lib.entry_filter import LogFilter
from colonnade.onhost.lib.journal import APP_FIELD
from colonnade.onhost.lib.log_entries import Entry
from colonnade.onhost.lib.log_lines import BALANCER, ERROR, LOCAL_PROXY, WARNING, WEB_SERVER

LEVELS = {"error": ERROR, "warning": WARNING, "warn": WARNING, "info": 7}
NO_SUCH_LOGS = "no server has such logs"


def parse_filter(text: str | None, level: str | None, statuses: list[str]) -> LogFilter:
    """Returns the filter for the options `--grep`, `--level` and `--status`."""
    if level and level.lower() not in LEVELS:
        raise UserError("--level", f"{level!r} is no level", "error, warning or info", exit_code=Exit.USAGE)
    words = [word.strip().lower() for status in statuses for word in status.split(",")]
    for word in words:
        if not re.fullmatch(r"[1-5](\d\d|\dx|xx)?", word):
            hint = "a status like 404, or a class like 5xx"
            raise UserError("--status", f"{word!r} is no HTTP status", hint, exit_code=Exit.USAGE)
    return LogFilter(text or "", LEVELS[level.lower()] if level else None, tuple(word.rstrip("x") for word in words))


def is_selected(entry: Entry, selection: Selection) -> bool:
    """Returns False for the lines of other apps, and of the proxies themselves, that come with an app's requests."""
    if not adds_requests(selection) or entry.lines[0].unit not in (BALANCER, WEB_SERVER, LOCAL_PROXY):
        return True
    request = entry.request
    return request is not None and request.app == selection.app


def log_readers(
    site: Site, design: Callable[[], Design], selection: Selection, wanted: LogFilter
) -> dict[str, list[Reader]]:
    """Returns by server the commands that print its logs. Raises UserError if no server has such logs."""
    units_on, readers = selected_servers(site, design, selection), {}
    for name, server in site.by_name.items():
        commands = []
        if units := units_on.get(name):
            commands.append(Reader(journal_reader(units), has_messages=True))
            commands += map(Reader, file_readers(server, units, wanted.in_access_log))
        if adds_requests(selection) and name in (selection.servers or (name,)):
            commands += map(Reader, _request_readers(server, wanted.in_access_log or f'"app":"{selection.app}"'))
            commands += map(Reader, _ended_query_readers(site, server, selection))
        if commands:
            readers[name] = commands
    if not readers:
        raise UserError("", NO_SUCH_LOGS, "colonnade check lists servers and roles", exit_code=Exit.USAGE)
    return readers


def adds_requests(selection: Selection) -> bool:
    return bool(selection.app) and not selection.units and selection.role is None


def _request_readers(server: Server, text: str) -> list[str]:
    """Returns readers of their own: in one with the app's, requests of other apps would displace its last lines."""
    units = [unit for role, unit in ((Role.LB, BALANCER), (Role.WEB, LOCAL_PROXY)) if server.has(role)]
    return [journal_reader(units), *file_readers(server, (WEB_SERVER,), text)] if units else []


def _ended_query_readers(site: Site, server: Server, selection: Selection) -> list[str]:
    """Returns a reader for the lines in which a database server says that it has ended a query of the app."""
    is_watched = any(app.name == selection.app and app.limit_requests for app in site.apps)
    if not is_watched or not server.has(Role.DB):
        return []
    return [f"{journal_reader([SESSION_WATCH])} {APP_FIELD}={selection.app}"]
