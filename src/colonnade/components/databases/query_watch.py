"""The daemon on each database server that ends the overdue queries and the leaked connections of workers."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.shared.postgres.paths import SOCKETS
from colonnade.components.shared.programs import python_daemon
from colonnade.components.shared.rendering import render
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.resources import File, Package, Resource
from colonnade.onhost.lib.unit_names import AppUnit
from colonnade.onhost.programs.databases.watch_queries import Limits, Settings

PROGRAM = "/etc/colonnade/databases/watch-queries"
UNIT = "/etc/systemd/system/colonnade-overdue-query-watch.service"


def resources(layout: Layout) -> Iterable[Resource]:
    apps = [_limits(app) for app in layout.site.apps if app.limit_requests]
    if apps:
        unit = File(UNIT, render("databases", UNIT, program=PROGRAM))
        yield Package("python3-psycopg2")
        yield from python_daemon(PROGRAM, "databases.watch_queries", Settings(sockets=SOCKETS, apps=apps), unit)


def _limits(app: App) -> Limits:
    # Threads that colonnade has counted stay well below the limit. An app's own pools may be meant to reach it.
    crowded_percent = 90 if app.wsgi and not app.concurrency else 100
    return {
        "app": app.name,
        "workers": AppUnit(app.name, instance="").stem,
        "timeout": app.timeout,
        "crowded_percent": crowded_percent if app.database.pool == "session" else None,
    }
