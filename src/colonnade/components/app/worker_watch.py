"""The daemon on each app server that replaces hung workers, and restarts processes."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.app.process_index import has_watched_process
from colonnade.components.app.sandbox import APPLIED, root
from colonnade.components.app.workers import instances
from colonnade.components.local_proxy.api import SOCKET
from colonnade.components.shared.concurrency import concurrency, worker_servers
from colonnade.components.shared.postgres.clients import GUARD, Client
from colonnade.components.shared.programs import python_daemon
from colonnade.components.shared.rendering import render
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.resources import Directory, File, Resource
from colonnade.model.site import Role, Server, runs_on
from colonnade.onhost.lib.metrics import FOLDER
from colonnade.onhost.lib.unit_names import instance_name
from colonnade.onhost.programs.app.watch_workers import AppSettings, Settings

PROGRAM = f"{APPLIED}/watch-workers"
UNIT = "/etc/systemd/system/colonnade-hung-worker-watch.service"
MOST_TURNS = 3
FEWEST_OVERDUE = 2
"""A single overdue request, such as an import, restarts no worker."""
MOST_OVERDUE = 16
"""For a worker with room for hundreds of requests. Each overdue request may keep a connection."""


def resources(layout: Layout, server: Server) -> Iterable[Resource]:
    apps = [app_settings(layout, server, app) for app in layout.site.apps if runs_on(server, app)]
    process_apps = [app.name for app in layout.site.apps if has_watched_process(app)]
    if apps or process_apps:
        yield Directory(FOLDER)
        ends_queries = any(app["ends_queries"] for app in apps)
        settings = Settings(
            address=server.address,
            proxy_socket=SOCKET,
            apps=apps,
            process_apps=process_apps,
            database_logins=_database_logins(layout, server) if ends_queries else [],
        )
        yield from python_daemon(
            PROGRAM, "app.watch_workers", settings, File(UNIT, render("app", UNIT, metrics=FOLDER))
        )


def _database_logins(layout: Layout, server: Server) -> list[dict[str, str]]:
    """Returns the guard's login at each database server: a query may run on a replica."""
    tls = layout.certificate(Client.MIGRATIONS, server)
    target = {"host": layout.site.role_name(Role.DB), "user": GUARD, "dbname": "postgres"}
    keys = {"sslmode": "verify-full", "sslrootcert": tls.ca_path, "sslcert": tls.bundle_path, "sslkey": tls.bundle_path}
    return [{"hostaddr": member.address, **target, **keys} for member in layout.with_role(Role.DB)]


def _most_overdue(layout: Layout, app: App) -> int | None:
    """Returns how many overdue requests make a worker restart, or None without `limit_requests`."""
    if not app.limit_requests:
        return None
    return min(max(FEWEST_OVERDUE, concurrency(layout, app) // 2), MOST_OVERDUE)


def app_settings(layout: Layout, server: Server, app: App) -> AppSettings:
    """Returns the settings with which this server watches the app's workers."""
    servers = worker_servers(layout, app)
    turns = min(MOST_TURNS, len(servers)) if app.workers == 1 else 1
    return {
        "name": app.name,
        "folder": root(app),
        "instances": [instance_name(worker, slot) for worker, slot in instances(app)],
        "health_request": (
            f"GET {app.probed_path} HTTP/1.1\r\nHost: {layout.site.host_of(app)}\r\nConnection: close\r\n\r\n"
        ),
        "timeout": app.timeout,
        "start": app.start,
        "drain": app.drain,
        "most_overdue": _most_overdue(layout, app),
        "ends_queries": app.limit_requests,
        "turn": servers.index(server) % turns if turns > 1 else 0,
        "turns": turns,
    }
