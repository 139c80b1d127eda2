"""What the account of an application may reach. A server may have several roles, so the rules go by user."""

from __future__ import annotations

from dataclasses import dataclass
from functools import lru_cache
from ipaddress import ip_network

from colonnade.components.nftables.options import NftablesOptions
from colonnade.components.shared.postgres.direct import apps_on_tls
from colonnade.model import private_apps
from colonnade.model.layout import Layout
from colonnade.model.networks import by_family
from colonnade.model.site import Role, addresses

# Where clouds hand out credentials and start-up scripts to any process of the server.
METADATA = (
    "169.254.0.0/16",  # nearly all of them: AWS, Google, Azure, Hetzner, OVH, DigitalOcean, OpenStack
    "100.100.100.200/32",  # Alibaba
    "168.63.129.16/32",  # Azure's WireServer
    "192.0.0.192/32",  # Oracle Cloud at Customer
    "fe80::/10",  # OpenStack
    "fd00:ec2::/32",  # AWS
    "fd20:ce::254/128",  # Google
    "fd00:c1::a9fe:a9fe/128",  # Oracle
    "fd00:42::42/128",  # Scaleway
    "fd00:a9fe:a9fe::1/128",  # Akamai
    "fd00:100::100:200/128",  # Alibaba
)
# Upper half of a connection's mark, which others on the server may use as well; the lower half is the app's number.
MARK = 0xC0100000

# Addresses by family, in nftables' words.
Networks = list[tuple[str, tuple[str, ...]]]


@dataclass(frozen=True)
class Applications:
    """The parts of the rules that depend on the site's applications."""

    users: tuple[str, ...]
    cache_ports: tuple[str, ...]
    """Elements of a set: user and port."""
    private_apps: tuple[str, ...]
    """Elements of a set: address and port."""
    marks: tuple[str, ...]
    """Elements of a map: the mark of connections that a user opens to the server itself."""
    answers: tuple[str, ...]
    """Elements of a set: user and mark."""
    public: Networks
    """Where visitors reach the site, open on 80 and 443."""
    members: Networks
    """Every server of the site."""
    listeners: list[tuple[str, tuple[str, ...], str, int]]
    """Daemons that they use themselves: family, addresses, protocol, port."""
    direct_users: tuple[str, ...]
    """Those that may reach the primary among `databases`."""
    databases: Networks
    hosts: Networks | None
    """What `[firewall] hosts` lists; None when it is not set."""


@lru_cache(maxsize=16)
def applications(layout: Layout) -> Applications:
    """Returns what the firewall needs to know of the apps: their users, and the ports and hosts that they may reach."""
    site = layout.site
    hosts = site.option(NftablesOptions).hosts
    users = tuple(f"app-{app.name}" for app in site.apps)
    marks = {user: f"{MARK + number:#x}" for number, user in enumerate(users, start=1)}
    return Applications(
        users=users,
        cache_ports=tuple(f"app-{app.name} . {app.cache_port}" for app in site.apps),
        private_apps=tuple(f"{private_apps.ADDRESS} . {private_apps.private_port(app)}" for app in site.private_apps),
        marks=tuple(f"{user} : {mark}" for user, mark in marks.items()),
        answers=tuple(f"{user} . {mark}" for user, mark in marks.items()),
        public=by_family(site.addresses),
        members=by_family(addresses(site.servers)),
        listeners=_listeners(layout),
        direct_users=tuple(f"app-{app.name}" for app in apps_on_tls(site)),
        databases=by_family(tuple(server.address for server in layout.with_role(Role.DB))),
        hosts=None if hosts is None else by_family(hosts),
    )


def _listeners(layout: Layout) -> list[tuple[str, tuple[str, ...], str, int]]:
    """Returns (family, addresses, protocol, port) for the listeners that apps may reach."""
    servers: dict[tuple[str, int], list[str]] = {}
    for listener in layout.listeners:
        if listener.apps:
            servers.setdefault((listener.protocol, listener.port), []).append(layout.address(listener))
    return [
        (family, members, protocol, port)
        for (protocol, port), names in sorted(servers.items())
        for family, members in by_family(tuple(names))
    ]


def opened_metadata(hosts: tuple[str, ...] | None) -> Networks:
    """Returns the metadata addresses that the spec names itself.

    Some programs get their cloud credentials there on purpose.
    """
    return by_family(tuple(host for host in hosts or () if _is_metadata(host)))


def _is_metadata(host: str) -> bool:
    """Returns whether the address or network lies within those of the cloud metadata services."""
    network = ip_network(host)
    return any(
        network.version == closed.version and network.subnet_of(closed)  # type: ignore[arg-type]
        for closed in map(ip_network, METADATA)
    )
