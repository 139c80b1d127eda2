"""The daemon on each app server that replaces hung workers, and restarts processes."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.app.process_index import has_watched_process
from colonnade.components.app.sandbox import APPLIED, root
from colonnade.components.app.workers import instances
from colonnade.components.local_proxy.api import SOCKET
from colonnade.components.shared.concurrency import concurrency, worker_servers
from colonnade.components.shared.programs import python_daemon
from colonnade.components.shared.rendering import render
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.resources import Directory, File, Resource
from colonnade.model.site import Server, runs_on
from colonnade.onhost.lib.metrics import FOLDER
from colonnade.onhost.lib.unit_names import instance_name
from colonnade.onhost.programs.app.watch_workers import AppSettings, Settings

PROGRAM = f"{APPLIED}/watch-workers"
UNIT = "/etc/systemd/system/colonnade-hung-worker-watch.service"
MOST_TURNS = 3


def resources(layout: Layout, server: Server) -> Iterable[Resource]:
    apps = [app_settings(layout, server, app) for app in layout.site.apps if runs_on(server, app)]
    process_apps = [app.name for app in layout.site.apps if has_watched_process(app)]
    if apps or process_apps:
        yield Directory(FOLDER)
        settings = Settings(address=server.address, proxy_socket=SOCKET, apps=apps, process_apps=process_apps)
        yield from python_daemon(
            PROGRAM, "app.watch_workers", settings, File(UNIT, render("app", UNIT, metrics=FOLDER))
        )


def app_settings(layout: Layout, server: Server, app: App) -> AppSettings:
    servers = worker_servers(layout, app)
    turns = min(MOST_TURNS, len(servers)) if app.workers == 1 else 1
    return {
        "name": app.name,
        "folder": root(app),
        "instances": [instance_name(worker, slot) for worker, slot in instances(app)],
        "health_request": f"GET {app.health} HTTP/1.1\r\nHost: {layout.site.host_of(app)}\r\nConnection: close\r\n\r\n",
        "timeout": app.timeout,
        "start": app.start,
        "drain": app.drain,
        "most_overdue": max(1, concurrency(layout, app) // 4) if app.limit_requests else None,
        "is_only_worker": app.workers * len(servers) == 1,
        "turn": servers.index(server) % turns if turns > 1 else 0,
        "turns": turns,
    }
