"""The daemon on each database server that ends sessions: overdue work, readers past a limit, and lost clients."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.databases.readers import WATCH
from colonnade.components.shared import timeouts
from colonnade.components.shared.postgres.paths import SOCKETS
from colonnade.components.shared.postgres.readers import readers_of
from colonnade.components.shared.programs import python_daemon
from colonnade.components.shared.rendering import render
from colonnade.model.layout import Layout
from colonnade.model.resources import File, Package, Resource
from colonnade.onhost.programs.databases.watch_sessions import Settings

PROGRAM = "/etc/colonnade/databases/watch-sessions"
SESSION_WATCH = "colonnade-overdue-query-watch.service"
UNIT = f"/etc/systemd/system/{SESSION_WATCH}"
SILENCE = timeouts.KEEPALIVE_IDLE + timeouts.KEEPALIVE_INTERVAL * timeouts.KEEPALIVE_PROBES


def resources(layout: Layout) -> Iterable[Resource]:
    settings: Settings = {
        "sockets": SOCKETS,
        "data": layout.postgres.data,
        "apps": [{"app": app.name, "timeout": app.timeout} for app in layout.site.apps if app.limit_requests],
        "readers": WATCH if readers_of(layout.site) else None,
        "silence": None if layout.site.has_one_server else SILENCE,
    }
    if settings["apps"]:
        yield Package("python3-psycopg2")
    if settings["silence"]:
        yield Package("iputils-ping")
    if settings["apps"] or settings["readers"] or settings["silence"]:
        unit = File(UNIT, render("databases", UNIT, program=PROGRAM))
        # A round that has begun would grant the former tables once more.
        reads = (WATCH,) if settings["readers"] else ()
        yield from python_daemon(PROGRAM, "databases.watch_sessions", settings, unit, restart_on=reads)
