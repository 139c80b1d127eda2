"""Failures that Patroni detects late or never: a lost or frozen primary, or a stuck replica."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.patroni.configuration import CONFIG, DYNAMIC, ETCD_PORT, rest_url
from colonnade.components.pgbackrest.api import STANZA, repositories
from colonnade.components.shared.postgres.options import PatroniOptions, has_fast_failover
from colonnade.components.shared.postgres.paths import SOCKETS
from colonnade.components.shared.programs import python_daemon
from colonnade.components.shared.rendering import render
from colonnade.model.layout import Layout
from colonnade.model.resources import File, Package, Resource, Unit
from colonnade.model.site import Role, Server, host_port
from colonnade.onhost.lib.etcd import Access
from colonnade.onhost.lib.patroni import ClusterSettings
from colonnade.onhost.programs.patroni import failover, hang_detector, member

FAILOVER = "/etc/colonnade/patroni/failover"
HANG_DETECTOR = "/etc/colonnade/patroni/canary"
HEAL = "/etc/colonnade/patroni/heal"
COPY_ANEW = "/etc/colonnade/patroni/copy-anew"
UNITS = "/etc/systemd/system"
HANG_DETECTOR_SERVICE = "colonnade-canary.service"
FAILOVER_SERVICE = "colonnade-failover.service"
HEAL_SERVICE = "colonnade-heal.service"
BOOT_SERVICE = "colonnade-failover-boot.service"


def guards(layout: Layout, server: Server) -> Iterable[Resource]:
    """Yields the resources of the daemons that guard PostgreSQL on this server."""
    if HANG_DETECTOR_SERVICE in guard_units(layout):
        # For an operator: no program here needs etcdctl.
        yield Package("etcd-client")
        yield from _hang_detector(layout, server)
        yield from _heal(layout, server)
    if FAILOVER_SERVICE in guard_units(layout):
        yield from _failover(layout, server)


def guard_units(layout: Layout) -> tuple[str, ...]:
    """Returns the units that run on every database server."""
    if len(layout.with_role(Role.DB)) < 2:
        return ()
    return (HANG_DETECTOR_SERVICE, HEAL_SERVICE, *((FAILOVER_SERVICE,) if has_fast_failover(layout.site) else ()))


def start_command(layout: Layout) -> str:
    """Returns the command that starts Patroni and its guards."""
    guards = "".join(f"systemctl start --no-block {unit} 2>/dev/null; " for unit in guard_units(layout))
    return f"{guards}systemctl start --no-block patroni"


def _etcd_access(layout: Layout, server: Server) -> Access:
    """Returns etcd's URLs, with this server's first, and the paths of the client certificate."""
    client = layout.certificate("patroni", server)
    # This server's own member first: another member may be lost with the primary.
    voters = sorted(layout.with_role(Role.ETCD), key=lambda voter: voter != server)
    urls = [f"https://{host_port(voter.address, ETCD_PORT)}" for voter in voters]
    return {"urls": urls, "ca": client.ca_path, "certificate": client.certificate_path, "key": client.key_path}


def cluster_settings(layout: Layout, server: Server) -> ClusterSettings:
    etcd = _etcd_access(layout, server)
    return {
        "server": server.name,
        "site": layout.site.name,
        "url": rest_url(server),
        "etcd": etcd["urls"],
        "paths": {
            "data": layout.postgres.data,
            "sockets": SOCKETS,
            "psql": f"{layout.postgres.bin}/psql",
            "config": CONFIG,
            "dynamic": DYNAMIC,
            "ca": layout.certificate("postgres", server).ca_path,
            "etcd_ca": etcd["ca"],
            "certificate": etcd["certificate"],
            "key": etcd["key"],
        },
    }


def _hang_detector(layout: Layout, server: Server) -> Iterable[Resource]:
    """Returns the resources of the hang detector's daemon."""
    settings: hang_detector.Settings = {
        "server": server.name,
        "site": layout.site.name,
        "data": layout.postgres.data,
        "socket": f"{SOCKETS}/.s.PGSQL.5432",
        "user": "postgres",
        "frozen_after": layout.site.option(PatroniOptions).frozen_after,
        "etcd": _etcd_access(layout, server),
    }
    return python_daemon(HANG_DETECTOR, "patroni.hang_detector", settings, _unit_file(HANG_DETECTOR_SERVICE))


def _heal(layout: Layout, server: Server) -> Iterable[Resource]:
    """Returns the resources of the `heal` daemon."""
    # Its own repository first.
    numbered = sorted(enumerate(repositories(layout.site, server), 1), key=lambda pair: pair[1] != server)
    settings: member.Settings = {
        **cluster_settings(layout, server),
        "members": [database.name for database in layout.with_role(Role.DB)],
        "copy_anew": COPY_ANEW,
        "repositories": [[f"--stanza={STANZA}", f"--repo={number}"] for number, _ in numbered],
    }
    return python_daemon(HEAL, "patroni.heal", settings, _unit_file(HEAL_SERVICE))


def _failover(layout: Layout, server: Server) -> Iterable[Resource]:
    """Returns the resources of the `failover` daemon and of its boot service."""
    settings: failover.Settings = {
        "server": server.name,
        "members": {database.name: database.address for database in layout.with_role(Role.DB)},
        "site": layout.site.name,
        "data": layout.postgres.data,
        "ca": layout.certificate("postgres", server).ca_path,
        "etcd": _etcd_access(layout, server),
    }
    *files, unit = python_daemon(FAILOVER, "patroni.failover", settings, _unit_file(FAILOVER_SERVICE))
    return (*files, _unit_file(BOOT_SERVICE), Unit(BOOT_SERVICE), unit)


def _unit_file(service: str) -> File:
    return File(f"{UNITS}/{service}", render("patroni", f"{UNITS}/{service}"))
