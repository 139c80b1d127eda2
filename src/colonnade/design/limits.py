"""The limits of a server that follow the machine, each with its reason, for `explain`."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from colonnade.components.shared import kernel_limits, sizing
from colonnade.components.shared.postgres.connections import (
    budgets,
    database_connections,
    pooling_servers,
    stated_connections,
)
from colonnade.components.shared.postgres.memory import memory_parameters, memory_settings, stated_settings
from colonnade.components.shared.sizing import MB, Derived
from colonnade.components.valkey.api import ValkeyOptions
from colonnade.components.valkey.api import memory as cache_limits
from colonnade.design.memory_budget import budget, fitting_workers
from colonnade.model.layout import Layout
from colonnade.model.site import Role, Server, runs_on
from colonnade.onhost.lib.sizes import format_size

STATED = "set in the spec"


class Row(NamedTuple):
    name: str
    value: str
    reason: str


def limits(layout: Layout, server: Server) -> Iterator[Row]:
    """Yields a row for each limit of the server that follows its size, with the reason."""
    if sizing.PROXIES & server.roles:
        yield _count_row("open files of each proxy", sizing.open_files(layout, server))
    yield _count_row("tracked connections", kernel_limits.tracked_connections(layout, server))
    if server.has(Role.LB):
        files = sizing.balancer_files(layout)
        reason = f"2/5 of the smallest load balancer's {files:,} open files"
        yield _count_row("client connections", Derived(int(files * sizing.VISITORS), reason))
    if server.has(Role.WEB):
        yield _count_row("nginx worker_processes", Derived(layout.size(server).cpus, "one for each core"))
        yield _count_row("nginx worker_connections", sizing.nginx_connections(layout, server))
    if server.has(Role.WEB) or server.has(Role.APP):
        yield _count_row("threads of the local proxy", sizing.local_proxy_threads(layout, server))
    if server.has(Role.APP):
        yield from _app_limits(layout, server)
    if server.has(Role.DB):
        yield from _postgres_limits(layout, server)
    if server.has(Role.CACHE):
        yield from _cache_limits(layout, server)


def memory_rows(layout: Layout, server: Server) -> Iterator[Row]:
    """Yields a row for each use of the server's memory. The rows add up to all of it."""
    parts = budget(layout, server)
    yield from (_size_row(name, part) for name, part in parts.items())
    rest = layout.size(server).memory - sum(part.value for part in parts.values())
    if rest >= 0:
        yield _size_row("left", Derived(rest, "for larger apps and the kernel's page cache"))
    else:
        yield _size_row("missing", Derived(-rest, "if all of it is used, the kernel kills the largest app or query"))


def _app_limits(layout: Layout, server: Server) -> Iterator[Row]:
    of_apps = kernel_limits.apps_share(layout, server)
    yield Row("memory of all apps", f"{of_apps.value / 10} %", of_apps.reason)
    for app in (app for app in layout.site.apps if runs_on(server, app) and not app.disk):
        fitting = fitting_workers(layout, app)
        reason = f"`colonnade scale {app.spec_name}.workers=auto` gives {fitting.value}: {fitting.reason}"
        yield Row(f"workers of {app.name}", str(app.workers), reason)
    for name, share in budgets(layout).items():
        pools = 2 * pooling_servers(layout.site, name)
        reason = f"each of {pools} pools; they and its sessions share {share.limit} connections"
        yield _count_row(f"pool of {name}", Derived(share.pool, reason))
    yield _count_row("PgBouncer max_client_conn", sizing.pool_clients(layout))


def _postgres_limits(layout: Layout, server: Server) -> Iterator[Row]:
    stated, derived = stated_settings(layout.site), memory_settings(layout, server)
    yield _size_row("memory of PostgreSQL", sizing.database_memory(layout, server))
    for name, megabytes in memory_parameters(layout, server).items():
        if name in derived:
            yield _size_row(name, Derived(megabytes.value * MB, megabytes.reason))
        elif name in stated:
            yield Row(name, stated[name], STATED)
    reason = "one for each 20 MB of the smallest database server, 100 to 800, or what the apps need"
    yield Row(
        "max_connections", str(database_connections(layout)), STATED if stated_connections(layout.site) else reason
    )
    name = "max_parallel_workers"
    yield Row(name, stated[name], STATED) if name in stated else Row(name, str(layout.size(server).cpus), "one a core")


def _cache_limits(layout: Layout, server: Server) -> Iterator[Row]:
    whole = "max_memory in [cache]" if layout.site.option(ValkeyOptions).max_memory else "1/4 of the server"
    shares = cache_limits(layout, server)
    for app in layout.site.apps:
        name, reason = f"cache of {app.name}", STATED if app.cache.max_memory else f"its part of {whole}"
        yield _size_row(name, Derived(shares[app.name], reason)) if shares[app.name] else Row(name, "no limit", STATED)


def _count_row(name: str, derived: Derived) -> Row:
    return Row(name, f"{derived.value:,}", derived.reason)


def _size_row(name: str, derived: Derived) -> Row:
    return Row(name, format_size(derived.value, "MB"), derived.reason)
