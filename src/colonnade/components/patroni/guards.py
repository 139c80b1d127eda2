"""Failures that Patroni detects late or never: a lost or frozen primary, and a replica that cannot stream."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from colonnade.components.patroni.configuration import CONFIG, DYNAMIC, ETCD_PORT, rest_url
from colonnade.components.pgbackrest.api import STANZA, repositories
from colonnade.components.shared.postgres.options import PatroniOptions, has_fast_failover
from colonnade.components.shared.postgres.paths import SOCKETS
from colonnade.components.shared.programs import json_settings, python_program
from colonnade.components.shared.rendering import render
from colonnade.model.layout import Layout
from colonnade.model.resources import File, Package, Resource, Unit
from colonnade.model.site import Role, Server, host_port
from colonnade.onhost.lib.patroni import ClusterSettings
from colonnade.onhost.programs.patroni import heal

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
    if HANG_DETECTOR_SERVICE in guard_units(layout):
        yield Package("etcd-client")
        yield from _hang_detector(layout, server)
        yield from _heal(layout, server)
    if FAILOVER_SERVICE in guard_units(layout):
        yield from _failover(layout, server)


def guard_units(layout: Layout) -> tuple[str, ...]:
    """Units that run on every database server."""
    if len(layout.with_role(Role.DB)) < 2:
        return ()
    return (HANG_DETECTOR_SERVICE, HEAL_SERVICE, *((FAILOVER_SERVICE,) if has_fast_failover(layout.site) else ()))


def start_command(layout: Layout) -> str:
    """Of Patroni and its guards. A server that an earlier release has set up lacks some of these."""
    guards = "".join(f"systemctl start --no-block {unit} 2>/dev/null; " for unit in guard_units(layout))
    return f"{guards}systemctl start --no-block patroni"


def cluster_settings(layout: Layout, server: Server) -> ClusterSettings:
    client = layout.certificate("patroni", server)
    # This server's own member first: another member may be lost with the primary.
    voters = sorted(layout.with_role(Role.ETCD), key=lambda voter: voter != server)
    return {
        "server": server.name,
        "site": layout.site.name,
        "url": rest_url(server),
        "etcd": [f"https://{host_port(voter.address, ETCD_PORT)}" for voter in voters],
        "paths": {
            "data": layout.postgres.data,
            "sockets": SOCKETS,
            "psql": f"{layout.postgres.bin}/psql",
            "config": CONFIG,
            "dynamic": DYNAMIC,
            "ca": layout.certificate("postgres", server).ca_path,
            "etcd_ca": client.ca_path,
            "certificate": client.certificate_path,
            "key": client.key_path,
        },
    }


def _hang_detector(layout: Layout, server: Server) -> Iterable[Resource]:
    settings = json_settings(
        {
            "server": server.name,
            "site": layout.site.name,
            "data": layout.postgres.data,
            "socket": f"{SOCKETS}/.s.PGSQL.5432",
            "user": "postgres",
            "frozen_after": layout.site.option(PatroniOptions).frozen_after,
        }
    )
    yield File(f"{HANG_DETECTOR}.json", settings)
    yield from python_program(HANG_DETECTOR, "patroni.hang_detector")
    yield from _unit_files(layout, server, HANG_DETECTOR_SERVICE)
    yield Unit(
        HANG_DETECTOR_SERVICE,
        restart_on=(HANG_DETECTOR, f"{HANG_DETECTOR}.json", f"{UNITS}/{HANG_DETECTOR_SERVICE}"),
        interrupts=False,
    )


def _heal(layout: Layout, server: Server) -> Iterable[Resource]:
    # Its own repository first.
    numbered = sorted(enumerate(repositories(layout.site, server), 1), key=lambda pair: pair[1] != server)
    settings: heal.Settings = {
        **cluster_settings(layout, server),
        "members": [member.name for member in layout.with_role(Role.DB)],
        "copy_anew": COPY_ANEW,
        "repositories": [[f"--stanza={STANZA}", f"--repo={number}"] for number, _ in numbered],
    }
    yield File(f"{HEAL}.json", json_settings(settings))
    yield from python_program(HEAL, "patroni.heal")
    yield from _unit_files(layout, server, HEAL_SERVICE)
    yield Unit(HEAL_SERVICE, restart_on=(HEAL, f"{HEAL}.json", f"{UNITS}/{HEAL_SERVICE}"), interrupts=False)


def _failover(layout: Layout, server: Server) -> Iterable[Resource]:
    addresses = {member.name: member.address for member in layout.with_role(Role.DB)}
    ca = layout.certificate("postgres", server).ca_path
    settings = json_settings(
        {"server": server.name, "members": addresses, "site": layout.site.name, "data": layout.postgres.data, "ca": ca}
    )
    yield File(f"{FAILOVER}.json", settings)
    yield from python_program(FAILOVER, "patroni.failover")
    yield from _unit_files(layout, server, FAILOVER_SERVICE, BOOT_SERVICE)
    yield Unit(BOOT_SERVICE)
    files = (FAILOVER, f"{FAILOVER}.json", f"{UNITS}/{FAILOVER_SERVICE}")
    yield Unit(FAILOVER_SERVICE, restart_on=files, interrupts=False)


def _unit_files(layout: Layout, server: Server, *names: str) -> Iterable[File]:
    for name in names:
        path = f"{UNITS}/{name}"
        yield File(path, render("patroni", path, **_context(layout, server)))


def _context(layout: Layout, server: Server) -> dict[str, Any]:
    """Of the units' templates."""
    return {
        "tls": layout.certificate("patroni", server),
        "endpoints": ",".join(host_port(voter.address, ETCD_PORT) for voter in layout.with_role(Role.ETCD)),
    }
