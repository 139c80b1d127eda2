"""PostgreSQL under Patroni: one primary, replicas in quorum-synchronous replication, promotion by etcd's lease."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace

from colonnade.components.patroni import configuration as conf
from colonnade.components.patroni import corruption
from colonnade.components.patroni import drains as draining
from colonnade.components.patroni import faults as breaking
from colonnade.components.patroni.alerts import alerts
from colonnade.components.patroni.configuration import CONFIG, DYNAMIC
from colonnade.components.patroni.diagnostics import diagnostics
from colonnade.components.patroni.guards import guards
from colonnade.components.patroni.journals import JOURNALS
from colonnade.components.patroni.probes import PROGRESS, is_unknown, probes, promotable, role_of
from colonnade.components.patroni.tools import APPLY_DYNAMIC, FORGET, LAUNCHER, ROOT, cluster_files
from colonnade.components.pgbackrest.api import backup_servers
from colonnade.components.shared.managed import for_plan
from colonnade.components.shared.postgres.direct import host_names
from colonnade.components.shared.postgres.memory import memory_settings
from colonnade.components.shared.postgres.options import PatroniOptions
from colonnade.components.shared.postgres.replication import as_primary_sees
from colonnade.components.shared.postgres.zones import confirming_replicas
from colonnade.components.shared.rendering import render
from colonnade.components.shared.server_certificate import server_certificate
from colonnade.model.authority import Authority, trusted_path
from colonnade.model.cleanup import Cleanup
from colonnade.model.component import Component, Objection, Primary, Tier
from colonnade.model.fault import Fault
from colonnade.model.layout import Layout, Listener, Offer
from colonnade.model.probe import Reading
from colonnade.model.resources import Directory, File, Package, Resource, Task, Unit
from colonnade.model.site import Role, Server, Site
from colonnade.onhost.lib.patroni import BAR_FILE

RESTART_SETTINGS = f"{ROOT}/restart-settings"
MEMORY = f"{ROOT}/memory"
DROP_IN = "/etc/systemd/system/patroni.service.d/50-colonnade.conf"
NO_CLUSTER = "/etc/postgresql-common/createcluster.conf"


def listen(site: Site, server: Server) -> Iterable[Offer]:
    """Yields the listeners and the certificates of PostgreSQL and Patroni."""
    yield Listener(
        "patroni",
        "postgres",
        server.name,
        conf.POSTGRES_PORT,
        allow=(Role.APP, Role.DB),
        clients=conf.POSTGRES_CLIENTS,
    )
    readers = (Role.APP, Role.DB, Role.MONITOR)
    yield Listener(
        "patroni", "rest", server.name, conf.REST_PORT, allow=readers, metrics="/metrics", clients=conf.CLIENTS
    )
    serving = server_certificate("postgres", site, server, "postgres", role=Role.DB, loopback=True)
    yield replace(serving, names=(*serving.names, *host_names(site)))
    # What Patroni shows to etcd and to other Patronis, and a replica to the primary. Its paths must stay: Patroni takes
    # those for etcd over only at its start.
    yield server_certificate("patroni", site, server, "postgres", authority=Authority.DATABASE, servers=Authority.ETCD)


def resources(layout: Layout, server: Server) -> Iterable[Resource]:
    certificates = (layout.certificate("postgres", server), layout.certificate("patroni", server))
    trusted = (trusted_path(*conf.CLIENTS), trusted_path(*conf.POSTGRES_CLIENTS))
    archives = bool(backup_servers(layout.site))
    if archives:
        # It makes the folders into which PostgreSQL's sandbox lets it write.
        yield Package("pgbackrest")
    for name in (layout.postgres.package(), "patroni", "python3-etcd", "python3-dnspython", "curl"):
        yield Package(name)
    yield File(NO_CLUSTER, render("patroni", NO_CLUSTER), early=True)
    yield Directory("/etc/patroni")
    # Before the configuration that names them: a Patroni that misses its hook promotes nothing.
    yield from cluster_files(layout, server)
    yield File(CONFIG, conf.local(layout, server), group="postgres", mode=0o640, secret=True)
    links = {"config": CONFIG, "bar": BAR_FILE, "folder": draining.FOLDER}
    yield File(DROP_IN, render("patroni", DROP_IN, **links, archives=archives))
    yield File(RESTART_SETTINGS, conf.restart_settings(layout, server))
    yield File(MEMORY, for_plan(memory_settings(layout, server)))
    yield Unit(
        "patroni.service",
        restart_on=(DROP_IN, RESTART_SETTINGS, LAUNCHER),
        reload_on=(CONFIG, *trusted, *(path for certificate in certificates for path in certificate.paths)),
        ready=conf.rest_check(layout, server, "/health"),
        ready_within=120,
        progress=PROGRESS,
        reverts=(CONFIG, RESTART_SETTINGS),
        effect="replica: none; primary: writes wait a few seconds for the switchover",
    )
    yield from guards(layout, server)
    yield from corruption.resources(layout, server)
    yield Task("cluster configuration", APPLY_DYNAMIC, on=(DYNAMIC, APPLY_DYNAMIC), within=900, needs_primary=True)


def faults(layout: Layout, server: Server) -> Iterable[Fault]:
    yield from breaking.faults(layout, server)
    if len(layout.with_role(Role.DB)) > 1:
        yield breaking.switchover(CONFIG, layout.site.name, server, conf.rest_check(layout, server, "/primary"))


def cleanups(layout: Layout, server: Server) -> Iterable[Cleanup]:
    members = tuple(member.name for member in layout.with_role(Role.DB))
    yield Cleanup("patroni", server.name, members, "its replication slot and member key", f"{FORGET} {server.name}")


def survives(site: Site, alive: frozenset[str]) -> Tier:
    """Returns the tier with these servers. From three servers on, a primary needs a replica to acknowledge a commit.

    A primary adapts to one loss after another. But if it is lost together with as many replicas as confirm a commit,
    the others may lack that commit, and elect no primary.
    """
    members = site.with_role(Role.DB)
    up = sum(member.name in alive for member in members)
    is_strict = site.option(PatroniOptions).durability != "none" and len(members) >= 3
    needed = 2 if is_strict else 1
    at_once = confirming_replicas(site) if is_strict else None
    return Tier("database", up >= needed, max(0, up - needed), len(members), up, at_once=at_once)


def stop_objection(site: Site, readings: Mapping[str, tuple[Reading, ...]], server: Server) -> Objection | None:
    """Returns why Patroni must not stop on this server yet, or None. A primary first needs a switchover."""
    # The only one has nobody to wait for. The plan says that its restart interrupts the site.
    if [member.name for member in site.with_role(Role.DB)] == [server.name]:
        return None
    if is_unknown(readings.get(server.name, ())):
        return Objection(f"Patroni on {server.name} does not answer in time, and may be the primary")
    roles = {name: role_of(server_readings) for name, server_readings in as_primary_sees(readings).items()}
    others = [name for name, role in roles.items() if role == "streaming" and name != server.name]
    if roles.get(server.name) == "primary":
        return _primary_objection(site, server, {name: readings[name] for name in others})
    if survives(site, frozenset({*others, *(n for n, r in roles.items() if r == "primary")})).serving:
        return None
    return Objection(f"without {server.name} no replica would be left to acknowledge writes")


def _primary_objection(site: Site, primary: Server, replicas: Mapping[str, tuple[Reading, ...]]) -> Objection:
    """Return a switchover to one of the streaming replicas, or why there is none."""
    if not replicas:
        return Objection(f"{primary.name} is the primary and no replica streams from it")
    corrupt = [name for name, readings in replicas.items() if corruption.is_corrupt(readings)]
    candidates = [name for name, readings in replicas.items() if promotable(readings) and name not in corrupt]
    if not candidates:
        causes = " or ".join(sorted({"corrupt" if name in corrupt else "drained" for name in replicas}))
        return Objection(f"{primary.name} is the primary, and {' and '.join(replicas)} may not become it: {causes}")
    switchover = f"patronictl -c {CONFIG} switchover {site.name} --force --leader {primary.name}"
    # Patroni learns a few seconds late that it must not choose a corrupt member that was the primary.
    return Objection(
        f"{primary.name} is the primary", switchover + (f" --candidate {candidates[0]}" if corrupt else "")
    )


def loss_budget(reading: Reading, fault: Fault) -> str | None:
    return "primary-lost" if reading.facts.role == "primary" else None


COMPONENT = Component(
    name="patroni",
    section="postgres",
    options=PatroniOptions,
    roles=frozenset({Role.DB}),
    # A PgBouncer shows its certificate before PostgreSQL asks for it.
    after=("etcd", "pgbouncer"),
    listen=listen,
    resources=resources,
    probes=probes,
    diagnostics=diagnostics,
    alerts=alerts,
    faults=faults,
    journals=JOURNALS,
    cleanups=cleanups,
    admits_members=True,
    data_paths=lambda layout: (layout.postgres.data,),
    drains=draining.drains,
    survives=survives,
    stop_objection=stop_objection,
    manual_upgrades=("postgresql", "libpq5", "patroni", "python3-etcd"),
    primary=Primary("database"),
    serves_while_drained=True,
    loss_budget=loss_budget,
    reserved_names=("postgres", "template0", "template1", "public", "none", "prometheus", "replicator", "rewind"),
    rests_on_standby=True,
)
