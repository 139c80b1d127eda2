"""The Lua scripts of the local proxy, and which of them a server gets."""

from __future__ import annotations

from collections.abc import Iterable
from functools import lru_cache

from colonnade.components.local_proxy.paths import (
    CANCEL_SOCKETS,
    PATRONI_SOCKET,
    POSITION_SOCKETS,
    ROOT,
    SOCKET,
    STEER_SOCKET,
)
from colonnade.components.local_proxy.readers import reading_logins
from colonnade.components.local_proxy.session_logins import SessionLogin, session_logins
from colonnade.components.pgbouncer.api import ENDPOINTS_USER, RECONNECT_SOCKET
from colonnade.components.shared.concurrency import count_serving, room, web_servers_part, worker_servers
from colonnade.components.shared.postgres.clients import POOLS_SOCKET
from colonnade.components.shared.postgres.direct import apps_on_tls, is_direct
from colonnade.components.shared.postgres.options import confirming_servers
from colonnade.components.shared.postgres.paths import SOCKET as POSTGRES_SOCKET
from colonnade.components.shared.rendering import render
from colonnade.components.valkey.api import keeps_writes
from colonnade.model.app import App
from colonnade.model.layout import Layout, Listener
from colonnade.model.resources import File
from colonnade.model.site import Role, Server, Site
from colonnade.onhost.lib.role_names import records_of

ON_EVERY_SERVER = ("wait", "checks", "one-primary", "replicas", "sessions", "replaced")
LOGIN_LUA = f"{ROOT}/login.lua"
BARRIER_LUA = f"{ROOT}/barrier.lua"
WRITE_BARRIER_LUA = tuple(f"{ROOT}/{name}.lua" for name in ("valkey-commands", "valkey-answers", "write-barrier"))
OWN_REPLICA_LUA = f"{ROOT}/own-replica.lua"
DIRECT_SESSIONS_LUA = f"{ROOT}/direct-sessions.lua"
STEER_LUA = f"{ROOT}/steer.lua"
SHARES_LUA = (f"{ROOT}/share-rule.lua", f"{ROOT}/shares.lua")
PAGE_VERSIONS_LUA = f"{ROOT}/page-versions.lua"
FAILED_ANSWERS_LUA = f"{ROOT}/failed-answers.lua"
ADMISSION_RULES = ("list", "pages", "slowdown", "overload-rule", "slot-rule", "wait-rule", "queue-rule")
ADMISSION_RULES_LUA = tuple(f"{ROOT}/{name}.lua" for name in ADMISSION_RULES)
ADMISSION_LUA = f"{ROOT}/admission.lua"
# Seconds that a new connection waits for a server. For a primary: above Patroni's worst case of 26 (ttl 20, its floor),
# below PgBouncer's own limit of 60.
QUEUE_SECONDS = {"primary": 55, "cache": 15}
# An app server's probes start four processes a second on a replica. More app servers rely on health checks alone.
MOST_PROBING_SERVERS = 8


def has_regular_probes(layout: Layout) -> bool:
    """Return whether app servers probe the replicas between health checks.

    A single replica stays in rotation in any case.
    """
    return len(layout.with_role(Role.DB)) > 2 and len(layout.with_role(Role.APP)) <= MOST_PROBING_SERVERS


def has_own_replica(layout: Layout, server: Server) -> bool:
    """Return whether the server's apps can choose between a replica on the same server and a replica elsewhere."""
    return server.has(Role.APP) and server.has(Role.DB) and len(layout.with_role(Role.DB)) > 2


def has_shares(site: Site) -> bool:
    """Return whether a server with workers can become the primary, and other servers could take its requests."""
    servers = site.general_app_servers
    return len(servers) > 1 and any(server.has(Role.DB) for server in servers)


def marking_apps(site: Site) -> list[str]:
    """Return the names of the apps whose workers cannot break an answer that fails halfway, and mark it instead."""
    return [app.name for app in site.apps if app.wsgi and app.server == "granian"]


def positions(layout: Layout) -> tuple[Listener, ...]:
    """Return where the read barrier asks the database servers. A site without the barrier has no such listeners."""
    return layout.listeners_of("positions", "position")


def lua_scripts(layout: Layout, server: Server) -> Iterable[File]:
    """Yield the server's scripts. HAProxy's configuration loads those that the server's roles need."""
    databases = len(positions(layout)) if server.has(Role.APP) else 0
    yield from _common_scripts(has_regular_probes(layout), has_barrier=bool(databases))
    if databases:
        yield _barrier_script(databases)
    if server.has(Role.APP) and len(layout.with_role(Role.CACHE)) > 1:
        yield from _write_barrier_scripts(layout)
    if server.has(Role.APP) and apps_on_tls(layout.site):
        yield File(STEER_LUA, render("local_proxy", STEER_LUA, steer_socket=STEER_SOCKET))
    if server.has(Role.APP) and server.has(Role.WEB) and any(map(is_direct, layout.site.apps)):
        yield File(DIRECT_SESSIONS_LUA, render("local_proxy", DIRECT_SESSIONS_LUA, pools_socket=POOLS_SOCKET))
    if has_own_replica(layout, server):
        yield File(OWN_REPLICA_LUA, render("local_proxy", OWN_REPLICA_LUA, name=server.name))
    if server.has(Role.WEB) and server.has(Role.APP) and has_shares(layout.site):
        yield from _share_scripts()
    if server.has(Role.WEB) and (apps := [app.name for app in layout.site.apps if app.page_cache]):
        yield File(PAGE_VERSIONS_LUA, render("local_proxy", PAGE_VERSIONS_LUA, apps=apps))
    if server.has(Role.WEB):
        yield from _request_scripts(layout, _apps_with_own_workers(layout, server))
    yield _login_script(session_logins(layout) + reading_logins(layout) if server.has(Role.APP) else ())


@lru_cache
def _common_scripts(has_probes: bool, has_barrier: bool) -> tuple[File, ...]:
    settings = {"patience": QUEUE_SECONDS, "has_regular_probes": has_probes, "has_barrier": has_barrier}
    sockets = {"socket": SOCKET, "patroni_socket": PATRONI_SOCKET, "reconnect_socket": RECONNECT_SOCKET}
    sockets["postgres_socket"] = POSTGRES_SOCKET
    paths = (f"{ROOT}/{name}.lua" for name in ON_EVERY_SERVER)
    return tuple(File(path, render("local_proxy", path, **settings, **sockets)) for path in paths)


def _apps_with_own_workers(layout: Layout, server: Server) -> tuple[App, ...]:
    """Return the apps whose sessions on this server are a sample of their sessions on all servers."""
    if server.backup:
        return ()
    return tuple(app for app in layout.site.apps if server in worker_servers(layout, app))


def _sessions(layout: Layout, app: App) -> dict[str, object]:
    """Returns where admission.lua counts the app's sessions, and the factor from that count to a web server's part."""
    if is_direct(app):
        return {"role": records_of(app.name), "scale": round(1 / count_serving(layout.with_role(Role.WEB)), 3)}
    backends = [f"sessions-{login.user}" for login in session_logins(layout) if login.app == app.name]
    return {"backends": sorted(set(backends)), "scale": round(web_servers_part(layout, app), 2)}


@lru_cache(maxsize=16)
def _request_scripts(layout: Layout, own_apps: tuple[App, ...]) -> tuple[File, ...]:
    apps = layout.site.apps
    paths = [FAILED_ANSWERS_LUA] if marking_apps(layout.site) else []
    limited = [(app, room(layout, app)) for app in apps if app.limit_requests]
    if limited:
        paths += [*ADMISSION_RULES_LUA, ADMISSION_LUA]
    sessions = {app.name: _sessions(layout, app) for app, limits in limited if limits.connections and app in own_apps}
    return tuple(File(path, render("local_proxy", path, apps=limited, sessions=sessions)) for path in paths)


@lru_cache
def _share_scripts() -> tuple[File, ...]:
    return tuple(File(path, render("local_proxy", path)) for path in SHARES_LUA)


@lru_cache
def _barrier_script(databases: int) -> File:
    settings = {"confirmations": confirming_servers(databases), "patience": QUEUE_SECONDS}
    return File(BARRIER_LUA, render("local_proxy", BARRIER_LUA, position_sockets=POSITION_SOCKETS, **settings))


@lru_cache(maxsize=16)
def _write_barrier_scripts(layout: Layout) -> tuple[File, ...]:
    apps = [app for app in layout.site.apps if keeps_writes(layout.site, app)]
    # With the primary they are a majority, so any majority of Sentinels reaches one of them.
    replicas = len(layout.with_role(Role.CACHE)) // 2
    return tuple(File(path, render("local_proxy", path, apps=apps, replicas=replicas)) for path in WRITE_BARRIER_LUA)


@lru_cache
def _login_script(logins: tuple[SessionLogin, ...]) -> File:
    text = render("local_proxy", LOGIN_LUA, logins=logins, cancel_sockets=CANCEL_SOCKETS)
    return File(LOGIN_LUA, text, group=ENDPOINTS_USER, mode=0o640, secret=True)
