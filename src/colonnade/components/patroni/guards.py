"""Failures that Patroni detects late or never: the loss of the primary's server, and a primary that is frozen."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from colonnade.components.patroni.configuration import ETCD_PORT
from colonnade.components.shared.postgres_options import PatroniOptions, has_fast_failover
from colonnade.components.shared.postgres_paths import DATA, SOCKETS
from colonnade.components.shared.programs import json_settings, program
from colonnade.components.shared.rendering import render
from colonnade.model.layout import Layout
from colonnade.model.resources import File, Package, Resource, Unit
from colonnade.model.site import Role, Server, host_port

FAILOVER = "/etc/colonnade/patroni/failover"
CANARY = "/etc/colonnade/patroni/canary"
UNITS = "/etc/systemd/system"
CANARY_SERVICE = "colonnade-canary.service"
FAILOVER_SERVICE = "colonnade-failover.service"
BOOT_SERVICE = "colonnade-failover-boot.service"


def guards(layout: Layout, server: Server) -> Iterable[Resource]:
    if CANARY_SERVICE in guard_units(layout):
        yield Package("etcd-client")
        yield from _canary(layout, server)
    if FAILOVER_SERVICE in guard_units(layout):
        yield from _failover(layout, server)


def guard_units(layout: Layout) -> tuple[str, ...]:
    """Units that run on every database server."""
    if len(layout.with_role(Role.DB)) < 2:
        return ()
    return (CANARY_SERVICE, FAILOVER_SERVICE) if has_fast_failover(layout.site) else (CANARY_SERVICE,)


def _canary(layout: Layout, server: Server) -> Iterable[Resource]:
    settings = json_settings(
        server=server.name,
        site=layout.site.name,
        data=DATA,
        socket=f"{SOCKETS}/.s.PGSQL.5432",
        user="postgres",
        frozen_after=layout.site.option(PatroniOptions).frozen_after,
    )
    yield File(f"{CANARY}.json", settings)
    yield File(CANARY, program("patroni", "canary.py"), mode=0o755)
    yield from _unit_files(layout, server, CANARY_SERVICE)
    yield Unit(CANARY_SERVICE, restart_on=(CANARY, f"{CANARY}.json", f"{UNITS}/{CANARY_SERVICE}"), interrupts=False)


def _failover(layout: Layout, server: Server) -> Iterable[Resource]:
    addresses = {member.name: member.address for member in layout.with_role(Role.DB)}
    settings = json_settings(server=server.name, members=addresses, site=layout.site.name, data=DATA)
    yield File(f"{FAILOVER}.json", settings)
    yield File(FAILOVER, program("patroni", "failover.py"), mode=0o755)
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
