"""Default deny, in and out: a server accepts what its listeners declare and opens what others' listeners allow it."""

from __future__ import annotations

from collections.abc import Iterable
from functools import lru_cache

from colonnade.components.keepalived.api import MARK as MOVED_MARK
from colonnade.components.keepalived.api import MovedConnections, moved_connections
from colonnade.components.nftables.app_rules import MARK, METADATA, applications, opened_metadata
from colonnade.components.nftables.nat import UNIT as NAT_UNIT
from colonnade.components.nftables.nat import Nat, nat_of
from colonnade.components.nftables.nat import listeners as nat_listeners
from colonnade.components.nftables.nat import resources as nat_resources
from colonnade.components.nftables.options import NftablesOptions
from colonnade.components.shared.kernel_limits import tracked_connections
from colonnade.components.shared.postgres.direct import PRIMARY_RULES
from colonnade.components.shared.rendering import render
from colonnade.model.component import Component
from colonnade.model.layout import ANYWHERE, OPERATORS, Layout, Limit, Listener
from colonnade.model.networks import by_family
from colonnade.model.probe import Probe, unit_probe
from colonnade.model.resources import File, Package, Resource, Unit
from colonnade.model.site import Role, Server

RULES = "/etc/nftables.conf"
TRACKING = "/etc/sysctl.d/60-colonnade-connections.conf"
DROP_IN = "/etc/systemd/system/nftables.service.d/50-colonnade.conf"

# One rule: addresses (None: any), protocol, port.
Rule = tuple[tuple[str, ...] | None, str, int]


def inbound(layout: Layout, listeners: frozenset[Listener]) -> list[Rule]:
    """Returns the rules that say who may reach the listeners of one server."""
    rules = {
        (sources(layout, listener.allow), listener.protocol, listener.port) for listener in listeners if listener.allow
    }
    return sorted(rules, key=_sort_key)


def outbound(layout: Layout, roles: frozenset[Role]) -> list[Rule]:
    """Returns the rules that say what a server with these roles may reach on the other servers."""
    allowed: dict[tuple[str, int], set[str]] = {}
    for listener in layout.listeners:
        if roles & set(listener.allow):
            allowed.setdefault((listener.protocol, listener.port), set()).add(layout.address(listener))
    return sorted(((tuple(sorted(to)), protocol, port) for (protocol, port), to in allowed.items()), key=_sort_key)


@lru_cache(maxsize=64)
def sources(layout: Layout, allow: tuple[str, ...]) -> tuple[str, ...] | None:
    """Returns the addresses and networks that a listener's `allow` stands for, or None for anywhere."""
    if ANYWHERE in allow:
        return None
    names = {server.address for server in layout.clients(allow)}
    names.update(word for word in allow if "/" in word)
    names.update(layout.site.operators if OPERATORS in allow else ())
    return None if {"0.0.0.0/0", "::/0"} <= names else tuple(sorted(names))


def _sort_key(rule: Rule) -> tuple[int, str, tuple[str, ...]]:
    return rule[2], rule[1], rule[0] or ()


def families(rules: list[Rule]) -> list[tuple[str, tuple[str, ...], str, int]]:
    """Splits rules by address family, into (`ip` | `ip6` | `any`, addresses, protocol, port)."""
    rows: list[tuple[str, tuple[str, ...], str, int]] = []
    for addresses, protocol, port in rules:
        if addresses is None:
            rows.append(("any", (), protocol, port))
            continue
        rows += [(family, sources, protocol, port) for family, sources in by_family(addresses)]
    return rows


def limits(listeners: frozenset[Listener]) -> list[tuple[Limit, list[int]]]:
    """Returns each connection limit of a server with its ports. A connection to any of these ports counts."""
    ports: dict[Limit, list[int]] = {}
    for listener in sorted(listeners, key=lambda listener: listener.port):
        if listener.limit:
            ports.setdefault(listener.limit, []).append(listener.port)
    return list(ports.items())


@lru_cache(maxsize=256)
def ruleset(
    layout: Layout,
    roles: frozenset[Role],
    listeners: frozenset[Listener],
    outside: tuple[int, ...] = (),
    nat: Nat | None = None,
    moved: tuple[MovedConnections, ...] = (),
) -> str:
    """Renders the nftables rules of every server with these roles and listeners.

    The listeners' server name plays no part.

    `outside` are ports that its components open anywhere.
    """
    options = layout.site.option(NftablesOptions)
    return render(
        "nftables",
        RULES,
        inbound=families(inbound(layout, listeners)),
        outbound=families(outbound(layout, roles)),
        outside=outside,
        virtual=by_family(tuple(vip.address for vip in layout.site.vips)) if Role.LB in roles else [],
        egress=[rule.split("/") for rule in options.egress],
        vpn=[rule.split("/") for rule in options.vpn],
        ssh_ports=layout.site.access.open_ports,
        limits=[(limit, ports, by_family(limit.trusted)) for limit, ports in limits(listeners)],
        metadata=by_family(METADATA),
        opened_metadata=opened_metadata(options.hosts),
        apps=applications(layout) if Role.APP in roles else None,
        primary_rules=PRIMARY_RULES,
        mark=MARK,
        moved_connections=moved,
        moved_mark=MOVED_MARK,
        nat=nat,
        members=by_family(tuple(server.address for server in layout.site.servers)) if nat and nat.is_gateway else [],
        forwarded=sorted({port.port for port in layout.outbound_ports} - {80, 443}) if nat and nat.is_gateway else [],
        daemons=sorted({listener.port for listener in listeners if listener.component != "app"} - {0, 80, 443}),
    )


def anonymous(listener: Listener) -> Listener:
    """Returns the listener without what differs between servers.

    Only an app's ports keep their component: the others count as daemons' ports.
    """
    component = "app" if listener.component == "app" else ""
    return Listener(component, "", "", listener.port, listener.allow, listener.protocol, limit=listener.limit)


def resources(layout: Layout, server: Server) -> Iterable[Resource]:
    """Yields the server's firewall rules, their unit, and what NAT needs."""
    listeners = frozenset(anonymous(listener) for listener in layout.listeners_on[server.name])
    yield Package("nftables")
    outside = tuple(sorted({port.port for port in layout.outbound_ports if port.server == server.name} - {80, 443}))
    rules = ruleset(
        layout, server.roles, listeners, outside, nat_of(layout.site, server), moved_connections(layout.site, server)
    )
    yield File(RULES, rules, mode=0o755, check="nft -c -f {path}")
    yield File(TRACKING, render("nftables", TRACKING, entries=tracked_connections(layout, server).value))
    yield File(DROP_IN, render("nftables", DROP_IN))
    # Reload is atomic and keeps established connections; a stop would flush the rules.
    yield Unit("nftables.service", reload_on=(RULES, TRACKING))
    yield from nat_resources(layout, server)


def probes(layout: Layout, server: Server) -> Iterable[Probe]:
    """Yields the probes of the firewall's unit and of the NAT unit."""
    yield unit_probe("nftables", "nftables.service")
    if nat_of(layout.site, server):
        yield unit_probe("nftables", NAT_UNIT)


COMPONENT = Component(
    name="nftables",
    section="firewall",
    options=NftablesOptions,
    after=("tls",),
    listen=nat_listeners,
    resources=resources,
    probes=probes,
    manual_upgrades=("nftables",),
    admits_members=True,
)
