"""Stable local addresses: a HAProxy beside the clients knows who is primary, which replicas are fresh, which app
workers live. On app servers it proxies the database and the cache, on web servers the applications."""

from __future__ import annotations

from collections.abc import Iterable
from functools import cache, lru_cache

from colonnade.components.local_proxy import record_watch, relay, steering
from colonnade.components.local_proxy.alerts import alerts
from colonnade.components.local_proxy.options import LocalProxyOptions
from colonnade.components.local_proxy.paths import (
    CA,
    CANCEL_SOCKETS,
    CONFIG,
    NAME,
    PATRONI_SOCKET,
    POSITION_SOCKETS,
    ROOT,
    SOCKET,
)
from colonnade.components.local_proxy.private_apps import private_sections, web_server_drains
from colonnade.components.local_proxy.readers import reader_sections
from colonnade.components.local_proxy.scripts import (
    ADMISSION_RULES_LUA,
    QUEUE_SECONDS,
    has_own_replica,
    has_shares,
    lua_scripts,
    marking_apps,
    positions,
)
from colonnade.components.local_proxy.session_logins import session_logins
from colonnade.components.local_proxy.subsets import subset, subset_of
from colonnade.components.local_proxy.worker_members import relay_sections, worker_members, worker_rows
from colonnade.components.nginx.api import NginxOptions
from colonnade.components.pgbouncer.api import ENDPOINTS_USER, PGBOUNCER_USER
from colonnade.components.shared.cache_socket import cache_folder, cache_socket
from colonnade.components.shared.cached_resources import cached_resources
from colonnade.components.shared.concurrency import has_room_for_streams
from colonnade.components.shared.daemon_faults import Daemon, frozen, stopped, workers_killed
from colonnade.components.shared.generations import PLAIN
from colonnade.components.shared.haproxy_admin import FOLDER, NOTHING, Backend, Member
from colonnade.components.shared.haproxy_metrics import metrics_path
from colonnade.components.shared.journals import haproxy_journal
from colonnade.components.shared.postgres.clients import (
    GUARD_SOCKET,
    POOLS_FOLDER,
    POOLS_SOCKET,
    PORTS,
    PRIMARY_PORT,
    REPLICA_PORT,
    SOCKET_FOLDERS,
    Client,
    client_certificate,
    has_own_database,
    pools_certificate,
)
from colonnade.components.shared.postgres.direct import apps_on_tls, is_direct
from colonnade.components.shared.postgres.paths import SOCKET as POSTGRES_SOCKET
from colonnade.components.shared.rendering import render
from colonnade.components.shared.sizing import local_proxy_threads, open_files
from colonnade.components.uploads.api import file_server_name, mount_port
from colonnade.components.valkey.api import HEALTH, purpose
from colonnade.model.app import App
from colonnade.model.authority import Authority, trusted_path
from colonnade.model.component import Component
from colonnade.model.drain import Drain
from colonnade.model.fault import Fault
from colonnade.model.layout import Certificate, Layout, Listener, Offer
from colonnade.model.probe import Probe, unit_probe
from colonnade.model.resources import Directory, File, Package, Resource, Task, Unit, User
from colonnade.model.site import Role, Server, Site, apps_with_uploads
from colonnade.onhost.lib.unit_names import slot_of

UNIT = "/etc/systemd/system/colonnade-endpoints.service"
SOCKETS_DROP_IN = f"{UNIT}.d/50-sockets.conf"
WEIGHT_DROP_IN = f"{UNIT}.d/60-weight.conf"
USER = ENDPOINTS_USER
DRAINED = f"{FOLDER}/endpoints"
# `PASSWORD:WORKER` in a request; the worker that answered in its answer.
GATE_HEADER = "X-Colonnade-Worker"
WORKER_COOKIE = "colonnade-worker-"
"""With an app's name, the cookie that keeps a visitor of a sticky app with one worker. Apps may share a host."""
NO_WORKER = 424
"""The status that the health gate gets while no worker accepts connections."""
MAKE_POOLS_FOLDER = f"/usr/bin/install -d -o {USER} -g {PGBOUNCER_USER} -m 750 {POOLS_FOLDER}"
# PgBouncer has the third.
CLIENTS = (Client.SESSIONS, Client.MIGRATIONS)
METRICS_PORT = 9102
READINESS_PORT = 8445
# App servers that one of them asks whether they reach the primary.
WITNESSES = 4
MONITORS = (Authority.MONITORING,)
METRICS = metrics_path()


def listen(site: Site, server: Server) -> Iterable[Offer]:
    """Yield the ports that other servers may reach, and the certificates. The proxy's other ports are local."""
    yield Listener(
        "endpoints", "metrics", server.name, METRICS_PORT, allow=(Role.MONITOR,), metrics=METRICS, clients=MONITORS
    )
    if server.has(Role.APP) and is_ready_checked(site):
        # With uploads the primary announces a switchover there.
        allow = (Role.WEB, Role.APP, *((Role.DB,) if apps_with_uploads(site) else ()))
        yield Listener("endpoints", "readiness", server.name, READINESS_PORT, allow=allow)
    if server.has(Role.APP):
        # Also without such an app in the spec: the live release may still be an image.
        yield Listener("endpoints", "relay", server.name, relay.PORT, allow=(Role.WEB,))
    yield Certificate(
        component="endpoints",
        server=server.name,
        directory="/etc/colonnade/tls/endpoints",
        owner="root",
        group=USER,
        names=(server.name, f"{server.name}.{site.internal}"),
        common_name=server.name,
        bundle=True,
    )
    if server.has(Role.APP):
        yield from (client_certificate(client, site, server, USER) for client in CLIENTS)
        yield pools_certificate(site, server, USER)


def is_ready_checked(site: Site) -> bool:
    """Return whether app servers report their state: another server can serve in their place, or can fall behind."""
    has_several = len(site.with_role(Role.APP)) > 1 or len(site.with_role(Role.WEB)) > 1
    return bool(site.with_role(Role.DB)) and (has_several or bool(apps_with_uploads(site)))


def gate_password(layout: Layout) -> str:
    """Return the password with which a request may choose its worker, also a worker that gets no other requests."""
    return layout.vault.password("gate")


@lru_cache(maxsize=64)
def config(
    layout: Layout,
    app_role: bool,
    web_role: bool,
    threads: int,
    number: int = 0,
    own_replica: bool = False,
    own_database: bool = False,
    own_relay: str = "",
) -> str:
    """Render HAProxy's configuration.

    It is the same on all servers that agree in their roles, their threads, and the subset of app servers they use,
    unless a web server has a relay too. `own_relay` then names it.
    """
    site = layout.site
    return render(
        "local_proxy",
        CONFIG,
        site=site,
        threads=threads,
        databases=layout.with_role(Role.DB) if app_role else (),
        caches=layout.with_role(Role.CACHE) if app_role else (),
        cached=[(app, layout.vault.password(purpose(app, HEALTH))) for app in site.apps],
        apps=[(app, worker_rows(layout, app, own_relay)) for app in site.apps] if web_role else (),
        marking_apps=marking_apps(site),
        admission_rules=ADMISSION_RULES_LUA,
        has_room_for_streams=has_room_for_streams,
        tls_variants=layout.tls_variants,
        awaits_other_protocol=layout.awaits_other_protocol,
        relay=relay,
        relayed_apps=[app.name for app in site.apps if relay.is_relayed(layout, app)],
        used=subset(site, number),
        all_app_servers=frozenset(server.name for server in site.general_app_servers),
        worker_cookie=WORKER_COOKIE,
        mounts=apps_with_uploads(site) if app_role else (),
        mount_port=mount_port,
        is_ready_checked=is_ready_checked(site),
        patroni_socket=PATRONI_SOCKET,
        readiness_port=READINESS_PORT,
        witnesses=layout.with_role(Role.APP)[:WITNESSES],
        files=layout.listeners_of("uploads", "files") if web_role else (),
        files_name=file_server_name(site),
        by_name=site.by_name,
        db_name=site.role_name(Role.DB),
        cache_name=site.role_name(Role.CACHE),
        worker_name=(lambda app: site.role_name(Role.APP)) if layout.vault.shared_ca else site.worker_name,
        ca=CA,
        private_sections=private_sections(layout, CA) if app_role else "",
        tls=layout.certificate("endpoints", (*layout.with_role(Role.APP), *layout.with_role(Role.WEB))[0]),
        metrics_port=METRICS_PORT,
        monitors=trusted_path(*MONITORS),
        patience=QUEUE_SECONDS,
        ports={"primary": PRIMARY_PORT, "replica": REPLICA_PORT, **PORTS},
        logins=session_logins(layout),
        certificates={c: layout.certificate(c, layout.with_role(Role.APP)[0]) for c in CLIENTS if app_role},
        socket_folders=SOCKET_FOLDERS,
        cache_socket=cache_socket,
        pools_socket=POOLS_SOCKET,
        pools_tls=layout.certificate("pools", layout.with_role(Role.APP)[0]) if app_role else None,
        postgres_socket=POSTGRES_SOCKET if own_database else None,
        cancel_sockets=CANCEL_SOCKETS,
        guard_socket=GUARD_SOCKET,
        root=ROOT,
        has_own_replica=own_replica,
        has_direct_apps=app_role and any(map(is_direct, site.apps)),
        steers=app_role and bool(apps_on_tls(site)),
        # Only the proxy of an app server knows the primary.
        has_shares=web_role and app_role and has_shares(site),
        positions=positions(layout) if app_role else (),
        position_sockets=POSITION_SOCKETS,
        lag=site.option(LocalProxyOptions).replica_lag,
        health_user=HEALTH,
        web=site.option(NginxOptions),
        socket=SOCKET,
        drained=DRAINED,
        gate={"header": GATE_HEADER, "password": gate_password(layout), "no_worker": NO_WORKER},
    )


@cache
def unit(files: int) -> str:
    return render("local_proxy", UNIT, config=CONFIG, user=USER, files=files)


def make_socket_folders(site: Site) -> tuple[str, ...]:
    """Return the commands that make an app server's folders for sockets, each of which only one client may enter."""
    caches = (f"/usr/bin/install -d -o {USER} -g app-{app.name} -m 750 {cache_folder(app)}" for app in site.apps)
    return (MAKE_POOLS_FOLDER, *caches)


def resources(layout: Layout, server: Server) -> Iterable[Resource]:
    names = ("endpoints", *((*CLIENTS, "pools") if server.has(Role.APP) else ()))
    certificate_paths = tuple(path for name in names for path in layout.certificate(name, server).paths)
    number = subset_of(layout.site, server) if server.has(Role.WEB) else 0
    threads = local_proxy_threads(layout, server).value
    own_replica = has_own_replica(layout, server)
    own_database = has_own_database(layout.site, server)
    is_app_server = server.has(Role.APP)
    is_web_server, own_sections = server.has(Role.WEB), relay_sections(layout, server)
    own_relay = server.name if own_sections and is_web_server else ""
    configuration = config(layout, is_app_server, is_web_server, threads, number, own_replica, own_database, own_relay)
    if is_app_server:
        configuration += reader_sections(layout, CA) + own_sections
    files = open_files(layout, server).value
    make_folders = make_socket_folders(layout.site) if is_app_server else ()
    scripts = tuple(lua_scripts(layout, server))
    yield from common_resources(configuration, certificate_paths, scripts, files, make_folders)
    if is_app_server:
        yield from steering.resources(layout)
    else:
        # On an app server it belongs to the apps, and rests with them on a standby.
        yield from record_watch.resources(layout, server)


@cached_resources
def common_resources(
    configuration: str,
    certificate_paths: tuple[str, ...],
    scripts: tuple[File, ...],
    files: int,
    make_folders: tuple[str, ...],
) -> Iterable[Resource]:
    yield Package("haproxy")
    yield Package("socat")
    yield User(USER)
    yield Directory(ROOT)
    yield Directory(FOLDER)
    yield from scripts
    yield File(
        CONFIG,
        configuration,
        group=USER,
        mode=0o640,
        secret=True,
        # For a proxy that runs already. At a start the drop-in makes the folders.
        prepare=f"test ! -S {SOCKET} || ({' && '.join(make_folders)})" if make_folders else None,
        check="haproxy -c -f {path}",
    )
    yield File(UNIT, unit(files))
    yield File(WEIGHT_DROP_IN, render("local_proxy", WEIGHT_DROP_IN))
    if make_folders:
        yield File(SOCKETS_DROP_IN, render("local_proxy", SOCKETS_DROP_IN, make_folders=make_folders))
    yield Unit(
        NAME,
        restart_on=(UNIT,),
        reload_on=(CONFIG, *(script.path for script in scripts), trusted_path(*MONITORS), *certificate_paths),
        effect="connections are interrupted once",
    )
    yield Task("file of drained workers and replicas", NOTHING.format(file=DRAINED))
    if make_folders:
        # A reload returns before the new process listens, and the next step points PgBouncer at the socket.
        yield Task("socket for PgBouncer", f"until test -S {POOLS_SOCKET}; do sleep 0.1; done", within=60)


def probes(layout: Layout, server: Server) -> Iterable[Probe]:
    yield unit_probe("endpoints", NAME)
    if not server.has(Role.APP):
        yield from record_watch.probes(layout, server)


def faults(layout: Layout, server: Server) -> Iterable[Fault]:
    daemon = Daemon("endpoints", NAME, server.name)
    yield from (workers_killed(daemon), frozen(daemon), stopped(daemon))


def worker_drains(layout: Layout, server: Server, app: App, generations: tuple[int, ...] = (0, 1)) -> Iterable[Drain]:
    """Yield the drains of an app's workers on a server, one at every web server."""
    members = tuple(
        member
        for member, app_server, _ in worker_members(layout, app)
        if app_server.name == server.name and slot_of(member.name.removesuffix(PLAIN)) in generations
    )
    if members and not app.disk:
        backend = Backend(f"app-{app.name}", members, SOCKET, DRAINED, CONFIG)
        for web in layout.with_role(Role.WEB):
            yield Drain("app", server.name, web.name, *backend.commands, app=app.name)


def drains(layout: Layout, server: Server) -> Iterable[Drain]:
    """Yield the drains of workers at every web server, and of a replica or a web server at every app server."""
    yield from web_server_drains(layout, server, SOCKET, DRAINED)
    for app in layout.site.apps:
        yield from worker_drains(layout, server, app)
    if server.has(Role.DB):
        replica = Backend("replicas", (Member(server.name, 5432, 1, tls=False),), SOCKET, DRAINED)
        for app_server in layout.with_role(Role.APP):
            # PgBouncer keeps its connections until replicas.lua makes it reconnect, which can be delayed.
            yield Drain("patroni", server.name, app_server.name, *replica.commands, keeps_idle_connections=True)


COMPONENT = Component(
    name="endpoints",
    section="endpoints",
    options=LocalProxyOptions,
    roles=frozenset({Role.APP, Role.WEB}),
    after=("nftables",),
    needed_by=("nginx", "app"),
    listen=listen,
    resources=resources,
    probes=probes,
    alerts=alerts,
    faults=faults,
    journals=(haproxy_journal("colonnade-endpoints.service"),),
    drains=drains,
    manual_upgrades=("haproxy",),
    state_files=(DRAINED,),
)
