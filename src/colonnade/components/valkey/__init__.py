"""Valkey for sessions and caching: for each app a primary and replicas, and Sentinels that promote one of them when the
primary is lost."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace
from functools import partial

from colonnade.components.shared.daemon_faults import Daemon, daemon_faults, frozen, killed, starved, stopped
from colonnade.components.shared.journals import RESTARTS
from colonnade.components.shared.programs import json_settings, python_program
from colonnade.components.shared.rendering import render
from colonnade.components.shared.server_certificate import server_certificate
from colonnade.components.valkey import instance, users
from colonnade.components.valkey.alerts import alerts
from colonnade.components.valkey.instance import DATA, DROP_IN, GUARD, GUARD_UNIT
from colonnade.components.valkey.options import ValkeyOptions
from colonnade.components.valkey.probes import primaries_on, probes
from colonnade.model.cleanup import Cleanup
from colonnade.model.component import (
    Component,
    Objection,
    Primary,
    Tier,
    healthy_servers,
    majority_tier,
    stop_ends_tier,
)
from colonnade.model.fault import Fault
from colonnade.model.journal import Journal
from colonnade.model.layout import Layout, Listener, Offer
from colonnade.model.probe import Reading, Status
from colonnade.model.recovery import FIRST_CACHE, LOST, ONLY_SERVER
from colonnade.model.resources import Directory, File, Package, Resource, Unit
from colonnade.model.site import Role, Server, Site
from colonnade.onhost.lib.metrics import FOLDER
from colonnade.onhost.lib.valkey import ASK, ASK_SENTINEL, ROOT
from colonnade.onhost.programs.valkey import connection
from colonnade.onhost.programs.valkey.settings import Settings
from colonnade.onhost.steps.cache_hand_over import hand_over_caches

SENTINEL_PORT = 26379
SENTINEL_CONF = f"{ROOT}/sentinel.conf"
FORGET = f"{ROOT}/forget"
WITHOUT_MAJORITY = f"{ROOT}/without-majority"
PROGRAMS = {
    f"{ROOT}/keep-sentinel-state": "keep_sentinel_state",
    f"{ROOT}/find-primary": "find_primary",
    f"{ROOT}/reload": "reload",
    FORGET: "forget_peers",
    GUARD: "guard_password",
    WITHOUT_MAJORITY: "without_majority",
}
STATE = f"{DATA}/sentinel"
SENTINEL_DROP_IN = "/etc/systemd/system/valkey-sentinel.service.d/50-colonnade.conf"
# A file of its own, because a change of DROP_IN restarts Valkey.
STOP_DROP_IN = "/etc/systemd/system/valkey-server@.service.d/60-stop.conf"
JOURNAL = Journal(
    "sentinel",
    "Sentinel",
    ("valkey-sentinel.service", "valkey-server@*.service"),
    (
        (r"\+(sdown|odown) master", r"+\1"),
        (r"\+switch-master \S+ (\S+) \d+ (\S+) \d+", r"switches from \1 to \2"),
        (r"\+elected-leader master", "leads the failover"),
        (r"-sdown (master|slave|sentinel) (\S+)", r"sees \2 again"),
        *RESTARTS,
    ),
)


def listen(site: Site, server: Server) -> Iterable[Offer]:
    """Yields the port of each app's Valkey, Sentinel's port, and their certificate."""
    for app in site.apps:
        yield Listener("valkey", app.name, server.name, app.cache_port, allow=(Role.APP, Role.CACHE))
    if not site.has_one_server:
        yield Listener("valkey", "sentinel", server.name, SENTINEL_PORT, allow=(Role.CACHE,))
    yield server_certificate("valkey", site, server, "valkey", role=Role.CACHE)


def resources(layout: Layout, server: Server) -> Iterable[Resource]:
    """Yields the packages, Sentinel, and a Valkey for each app."""
    for name in ("valkey-server", "valkey-sentinel", "valkey-tools"):
        yield Package(name)
    yield Directory(FOLDER)
    yield Directory(ROOT)
    yield Directory(f"{ROOT}/apps")
    yield Directory(f"{DATA}/apps", group="valkey", mode=0o750)
    # The state holds passwords that open every app's Valkey.
    yield Directory(STATE, "valkey", "valkey", 0o700)
    yield from _files(layout, server)
    # On a site of one server Sentinel would have no replica to promote.
    if not layout.site.has_one_server:
        yield Unit(
            "valkey-sentinel.service",
            # Programs that run at each start need no restart, although they list the members.
            restart_on=(SENTINEL_CONF, SENTINEL_DROP_IN, *layout.certificate("valkey", server).paths),
            ready=f"{ASK_SENTINEL} PING | grep -q PONG",
            interrupts=False,
            effect="none while the other Sentinels are up",
        )
    for app in layout.site.apps:
        yield from instance.resources(layout, server, app)
    # Debian starts one for everybody, without a password.
    yield Unit("valkey-server.service", running=False, effect="none, each app has a Valkey of its own")


def _files(layout: Layout, server: Server) -> Iterable[File]:
    """Yields the configuration and unit files that the server's Valkeys and its Sentinel share."""
    site, password = layout.site, layout.vault.password
    context = {
        "server": server,
        "members": layout.with_role(Role.CACHE),
        "tls": layout.certificate("valkey", server),
        "apps": site.apps,
        "state": STATE,
        "sentinel_port": SENTINEL_PORT,
        "sentinel_password": password("valkey/sentinel"),
    }

    def passwords(user: str) -> dict[str, object]:
        return {"user": user, "passwords": {app.name: password(users.purpose(app, user)) for app in site.apps}}

    if not site.has_one_server:
        hashes = instance.hashes(layout, "valkey/sentinel")
        groups = render("valkey", SENTINEL_CONF, **context, **passwords(users.SENTINEL), sentinel_hashes=hashes)
        yield File(SENTINEL_CONF, groups, mode=0o600, secret=True)
        yield File(ASK_SENTINEL, render("valkey", ASK_SENTINEL, **context), mode=0o700, secret=True)
    yield File(ASK, render("valkey", ASK, **context, **passwords(users.OPERATOR)), mode=0o700, secret=True)
    settings: Settings = {
        "address": server.address,
        "members": [member.address for member in layout.with_role(Role.CACHE)],
        "apps": [app.name for app in site.apps],
        "state": STATE,
        "data": DATA,
        "lost": LOST,
        "only_server": ONLY_SERVER,
        "first_cache": FIRST_CACHE,
    }
    yield File(f"{ROOT}/settings.json", json_settings(settings))
    for path, program in PROGRAMS.items():
        yield from python_program(path, f"valkey.{program}")
    guard: connection.Settings = {
        "address": server.address,
        "ca": layout.certificate("valkey", server).ca_path,
        "user": users.OPERATOR,
        "ports": {app.name: app.cache_port for app in site.apps},
        "passwords": {app.name: password(users.purpose(app, users.OPERATOR)) for app in site.apps},
    }
    yield File(f"{GUARD}.json", json_settings(guard), mode=0o600, secret=True)
    only_server = ONLY_SERVER if site.has_one_server else None
    for path in (DROP_IN, STOP_DROP_IN, SENTINEL_DROP_IN, GUARD_UNIT):
        yield File(path, render("valkey", path, state=STATE, program=GUARD, only_server=only_server, metrics=FOLDER))


def faults(layout: Layout, server: Server) -> Iterable[Fault]:
    """Yields the faults of each app's Valkey and of Sentinel."""
    for app in layout.site.apps:
        daemon = Daemon("valkey", instance.unit(app), server.name)
        # A primary that stood still takes writes for a moment when it goes on, and they are lost.
        broken = (killed(daemon), frozen(daemon, safe=False), stopped(daemon), starved(daemon))
        yield from (replace(fault, app=app.name) for fault in broken)
    if not layout.site.has_one_server:
        yield from daemon_faults(Daemon("valkey", "valkey-sentinel.service", server.name, "-sentinel"))


def cleanups(layout: Layout, server: Server) -> Iterable[Cleanup]:
    """Yields a reset of each Sentinel after a server's removal.

    Sentinels never drop a peer by themselves, and would wait for a removed peer's vote.
    """
    members = layout.with_role(Role.CACHE)
    for member in members:
        text = f"Sentinel {member.name} counts anew"
        yield Cleanup("valkey", server.name, (member.name,), text, f"{FORGET} {len(members)}")


def survives(site: Site, alive: frozenset[str]) -> Tier:
    """Returns the state of the cache tier with the servers in `alive`. It needs a majority, and is not essential."""
    return replace(majority_tier("cache", site.with_role(Role.CACHE), alive), essential=False)


def stop_objection(site: Site, readings: Mapping[str, tuple[Reading, ...]], server: Server) -> Objection | None:
    """Returns why the server's cache must not stop now, or None.

    It must not while the server has a primary, or unless the other Sentinels are a majority.
    """
    healthy = healthy_servers("valkey", readings, server, (Status.OK,))
    if stop_ends_tier(survives, site, healthy, server):
        return Objection(f"stopping the cache on {server.name} would leave no majority of Sentinels")
    apps = primaries_on(readings.get(server.name, ()))
    if not apps or not healthy - {server.name}:
        return None
    of = f" of {' and '.join(apps)}" if len(site.apps) > 1 else ""
    remedy = partial(hand_over_caches, server.address, list(apps))
    return Objection(f"{server.name} is the cache's primary{of}", remedy)


def loss_budget(reading: Reading, fault: Fault) -> str | None:
    return "cache-lost" if reading.facts.role == "primary" else None


COMPONENT = Component(
    name="valkey",
    section="cache",
    options=ValkeyOptions,
    roles=frozenset({Role.CACHE}),
    after=("nftables",),
    listen=listen,
    resources=resources,
    probes=probes,
    alerts=alerts,
    faults=faults,
    journals=(JOURNAL,),
    cleanups=cleanups,
    data_paths=(STATE,),
    survives=survives,
    stop_objection=stop_objection,
    manual_upgrades=("valkey",),
    primary=Primary("cache", required=False),
    loss_budget=loss_budget,
    reserved_names=users.OWN_USERS,
)
