"""How many requests an app handles at once: see docs/design/overload.md."""

from __future__ import annotations

from functools import lru_cache
from math import ceil

from colonnade.components.shared.postgres.connections import budgets, own_connections
from colonnade.components.shared.sizing import MB, steady_memory
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.site import Role, Server, runs_on
from colonnade.model.sizes import size_in_bytes

LEAST_THREADS, MOST_THREADS = 4, 32
THREAD_MEMORY = 16 * MB
"""An allowance for a thread's stack and for the objects of its request."""
SPARE_CONNECTIONS = 5
"""For jobs and commands."""
WITHOUT_THREADS = 100
"""Requests of a worker whose threads colonnade does not set. Such a worker may wait for many requests in one thread."""
LONG_REQUEST_THREADS = 500
"""An application server starts a thread only when all others are busy."""


@lru_cache(maxsize=64)
def concurrency(layout: Layout, app: App) -> int:
    """Return how many requests one worker handles at once."""
    if app.concurrency:
        return app.concurrency
    if not app.wsgi:
        return WITHOUT_THREADS
    fitting = min(MOST_THREADS, _worker_memory(layout, app) // THREAD_MEMORY)
    if app.database.pool == "session":
        fitting = min(fitting, _worker_connections(layout, app))
    return max(LEAST_THREADS, fitting)


def worker_threads(layout: Layout, app: App) -> int | None:
    """Return the most threads of a WSGI worker, or None for the default of its application server."""
    if not app.wsgi or not (app.limit_requests or app.concurrency):
        return None
    return concurrency(layout, app) + (LONG_REQUEST_THREADS if app.long_requests else 0)


def request_slots(layout: Layout, app: App) -> int:
    """Return how many of the app's requests each web server passes on at once."""
    workers = app.workers * _count_serving(worker_servers(layout, app))
    # One page gets half of the slots, and must be able to keep each worker busy.
    slots = workers * max(2, concurrency(layout, app))
    return max(2, ceil(slots / _count_serving(layout.with_role(Role.WEB))))


@lru_cache(maxsize=64)
def worker_servers(layout: Layout, app: App) -> tuple[Server, ...]:
    return tuple(server for server in layout.with_role(Role.APP) if runs_on(server, app))


def _count_serving(servers: tuple[Server, ...]) -> int:
    return max(1, sum(not server.backup for server in servers))


def _worker_memory(layout: Layout, app: App) -> int:
    """Return the app's `memory`, or else a worker's share of half of the smallest server."""
    if app.memory:
        return size_in_bytes(app.memory)
    smallest = min((steady_memory(layout, server) for server in worker_servers(layout, app)), default=0)
    return smallest // 2 // app.workers


def _worker_connections(layout: Layout, app: App) -> int:
    """Return a worker's share of the connections that the app's other programs leave."""
    site = layout.site
    available = budgets(layout)[app.name].limit - own_connections(site, app.name) - SPARE_CONNECTIONS
    # A deploy does not wait for an old generation to end, so all servers can run two generations at once.
    free = available // 2
    for server in site.with_role(Role.APP):
        free -= sum(process.count for process in app.processes if runs_on(server, app, process))
    return free // (app.workers * max(1, len(worker_servers(layout, app))))
