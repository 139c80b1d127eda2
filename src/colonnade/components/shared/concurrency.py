"""How many requests an app handles at once: see docs/design/overload.md."""

from __future__ import annotations

from dataclasses import dataclass
from functools import lru_cache
from math import ceil

from colonnade.components.shared.postgres.connections import budgets
from colonnade.components.shared.sizing import MB, steady_memory
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.site import Role, Server, runs_on
from colonnade.model.sizes import size_in_bytes

LEAST_THREADS = 4
MOST_THREADS = 256
THREAD_MEMORY = 4 * MB
"""An allowance for the stack of a thread that waits, and for the objects of its request."""
SPARE_CONNECTIONS = 5
"""For jobs and commands."""
WITHOUT_THREADS = 16_000
"""Requests of a worker whose threads colonnade does not set: more than the proxies pass on to one worker."""
STREAM_THREADS = 500
"""For event streams and `long_requests`. An application server starts a thread only when all others are busy."""


@dataclass(frozen=True, slots=True)
class Room:
    """What one web server may use of an app. slot-rule.lua reads these fields."""

    threads: int
    threads_by: str
    """What a refusal's log line says has set `threads`."""
    connections: int | None
    """None if the app's requests do not open connections of their own, or if the spec sets `concurrency`."""
    least: int
    """The requests that keep each worker busy."""


@lru_cache(maxsize=64)
def concurrency(layout: Layout, app: App) -> int:
    """Return how many requests one worker handles at once, if each of them uses the database."""
    threads = _request_threads(layout, app)
    if not _is_bound_by_connections(app):
        return threads
    workers = app.workers * max(1, len(worker_servers(layout, app)))
    return max(LEAST_THREADS, min(threads, _request_connections(layout, app) // workers))


def worker_threads(layout: Layout, app: App) -> int | None:
    """Return the most threads of a WSGI worker, or None for the default of its application server."""
    if not app.wsgi or not (app.limit_requests or app.concurrency):
        return None
    return _request_threads(layout, app) + (STREAM_THREADS if has_room_for_streams(app) else 0)


def kept_connections(layout: Layout, app: App) -> int | None:
    """Return how many connections a worker may keep between requests, or None if colonnade does not bound that.

    Each of a deploy's two generations gets a third of the connections. The rest is for the requests of a peak.
    """
    if not (app.limit_requests and _is_bound_by_connections(app)):
        return None
    workers = app.workers * max(1, len(worker_servers(layout, app)))
    return max(1, _request_connections(layout, app) // 3 // workers)


def has_room_for_streams(app: App) -> bool:
    """Return whether event streams need no slot. A WSGI app that states its threads may not be safe with more."""
    return not (app.wsgi and app.concurrency) or bool(app.long_requests)


def room(layout: Layout, app: App) -> Room:
    """Return each web server's equal part of the app's threads and connections."""
    web_servers = count_serving(layout.with_role(Role.WEB))
    workers = app.workers * count_serving(worker_servers(layout, app))
    least = max(2, ceil(workers / web_servers))
    # A page leaves one slot to the other pages, and must be able to keep each worker busy.
    threads = max(least + 1, ceil(workers * _request_threads(layout, app) / web_servers))
    connections = None
    if _is_bound_by_connections(app):
        connections = max(least + 1, _request_connections(layout, app) // web_servers)
    return Room(
        threads=threads,
        threads_by="concurrency" if app.concurrency else "threads",
        connections=connections,
        least=least,
    )


def web_servers_part(layout: Layout, app: App) -> float:
    """Return the factor between the app's requests on one of its servers and those that one web server passes on."""
    return count_serving(worker_servers(layout, app)) / count_serving(layout.with_role(Role.WEB))


@lru_cache(maxsize=64)
def worker_servers(layout: Layout, app: App) -> tuple[Server, ...]:
    return tuple(server for server in layout.with_role(Role.APP) if runs_on(server, app))


def count_serving(servers: tuple[Server, ...]) -> int:
    """Return how many of the servers get requests while all are well."""
    return max(1, sum(not server.backup for server in servers))


def _worker_memory(layout: Layout, app: App) -> int:
    """Return the app's `memory`, or else a worker's share of half of the smallest server."""
    if app.memory:
        return size_in_bytes(app.memory)
    smallest = min((steady_memory(layout, server) for server in worker_servers(layout, app)), default=0)
    return smallest // 2 // app.workers


def _request_threads(layout: Layout, app: App) -> int:
    if app.concurrency:
        return app.concurrency
    if not app.wsgi:
        return WITHOUT_THREADS
    return max(LEAST_THREADS, min(MOST_THREADS, _worker_memory(layout, app) // THREAD_MEMORY))


def _is_bound_by_connections(app: App) -> bool:
    return bool(app.wsgi) and not app.concurrency and app.database.pool == "session"


def _request_connections(layout: Layout, app: App) -> int:
    """Return the connections that the app's other programs leave to its requests."""
    site = layout.site
    free = budgets(layout)[app.name].of_role - SPARE_CONNECTIONS
    for server in site.with_role(Role.APP):
        # A deploy does not wait for an old generation to end, so all servers can run two generations at once.
        free -= 2 * sum(process.count for process in app.processes if runs_on(server, app, process))
    return free
