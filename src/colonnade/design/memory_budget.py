"""What each server's memory is for, what that leaves to the apps, and how many workers fit there."""

from __future__ import annotations

from colonnade.components.shared.postgres.connections import budgets
from colonnade.components.shared.postgres.memory import expected_use
from colonnade.components.shared.sizing import MB, PROXIES, Derived, daemon_memory, proxy_memory
from colonnade.components.valkey.api import memory as cache_limits
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.site import Role, Server, apps_with_uploads, part_on, runs_on
from colonnade.model.sizes import size_in_bytes
from colonnade.onhost.lib.sizes import format_size
from colonnade.spec.scaling import MOST_WORKERS

MOUNT = 60
"""MB of an app's uploaded files on an app server."""
SMALL_WORKER, USUAL_WORKER = 64 * MB, 256 * MB
"""Of an app without `memory`: the least that a server must have room for, and what more workers are counted with."""
LEAST_WORKERS = 2


def budget(layout: Layout, server: Server) -> dict[str, Derived]:
    """Returns the bytes of the server's memory by what uses them. The rest is for larger apps and the page cache."""
    parts = _beside_apps(layout, server)
    for app in layout.site.apps_on(server):
        count, size = (1 if app.disk else 2) * app.workers + _process_count(app), _size(app, SMALL_WORKER)
        workers = "its worker" if app.disk else "twice its workers during a deploy"
        reason = f"{count} of {format_size(size, 'MB')} each: its processes{f', and {workers}' if app.workers else ''}"
        parts[f"app {app.name}"] = Derived(count * size, reason)
    return parts


def shortage(layout: Layout, server: Server) -> str | None:
    """Returns why the server has too little memory for its roles, or None."""
    parts, memory = budget(layout, server), layout.size(server).memory
    if (needed := sum(part.value for part in parts.values())) <= memory:
        return None
    largest = max(parts, key=lambda name: parts[name].value)
    return (
        f"has {format_size(memory, 'MB')} of memory, and its roles can take {format_size(needed, 'MB')}, "
        f"{format_size(parts[largest].value, 'MB')} of it for {largest}"
    )


def fitting_workers(layout: Layout, app: App) -> Derived:
    """Returns how many of the app's workers fit on each app server.

    The tightest of cores, memory and connections on any of them decides.
    """
    if app.disk:
        return Derived(1, "an app with a disk has one worker")
    servers = layout.site.general_app_servers
    bounds = [bound(layout, server, app) for server in servers for bound in (_by_cores, _by_memory)]
    if app.database.pool == "session":
        limit = budgets(layout)[app.name].limit
        bounds.append(Derived(limit // (2 * len(servers)), f"its {limit} connections, of which a deploy takes twice"))
    fitting = min(*bounds, Derived(MOST_WORKERS, "the most for an app"), key=lambda bound: bound.value)
    # The app's size is a guess unless the spec has it, and a guess takes no worker away.
    least = 1 if app.memory else LEAST_WORKERS
    return fitting if fitting.value >= least else Derived(least, f"the least; {fitting.reason}")


def _by_cores(layout: Layout, server: Server, app: App) -> Derived:
    """Returns how many workers the server's cores allow."""
    cores = layout.size(server).cpus
    if server.has(Role.DB):
        return Derived(max(LEAST_WORKERS, cores // 2), f"half of the {cores} cores of {server.name}, beside a database")
    return Derived(max(LEAST_WORKERS, cores), f"the {cores} cores of {server.name}")


def _by_memory(layout: Layout, server: Server, app: App) -> Derived:
    """Returns how many workers the server's memory allows. Apps get equal parts, and none takes what another has."""
    parts = budget(layout, server)
    free = layout.size(server).memory - sum(part.value for part in parts.values())
    for_apps = layout.size(server).memory - sum(part.value for part in _beside_apps(layout, server).values())
    sharing = sum(runs_on(server, other) for other in layout.site.apps)
    room = max(0, min(for_apps // sharing, free + parts[f"app {app.name}"].value))
    size = _size(app, USUAL_WORKER)
    whole, each = format_size(room, "MB"), format_size(size, "MB")
    reason = f"its {whole} on {server.name}, at {each} a worker and twice as many in a deploy"
    return Derived((room // size - _process_count(part_on(server, app))) // 2, reason)


def _beside_apps(layout: Layout, server: Server) -> dict[str, Derived]:
    """Returns the bytes that everything but the apps uses on the server, by name."""
    mounts = len(apps_with_uploads(layout.site)) if server.has(Role.APP) else 0
    daemons = daemon_memory(server) + mounts * MOUNT * MB
    parts = {"daemons": Derived(daemons, "Debian and the daemons of its roles, without data")}
    if PROXIES & server.roles:
        parts["connections"] = proxy_memory(layout, server)
    if server.has(Role.DB):
        reason = "buffers, maintenance, all connections, and work_mem for a quarter of them"
        parts["PostgreSQL"] = Derived(expected_use(layout, server), reason)
    if server.has(Role.CACHE):
        largest = max(sum(cache_limits(layout, member).values()) for member in layout.with_role(Role.CACHE))
        parts["the cache"] = Derived(largest, "the limit on the largest cache server: a replica holds all of it")
    return parts


def _process_count(app: App) -> int:
    return sum(process.count for process in app.processes)


def _size(app: App, assumed: int) -> int:
    """Returns the app's memory limit in bytes, or `assumed` if it has none."""
    return size_in_bytes(app.memory) if app.memory else assumed
