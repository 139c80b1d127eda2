"""Whether the servers can get their packages. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from colonnade.apply.preflight.facts import ServerFacts
from colonnade.components.nftables.api import UNIT, nat_of, tunnel_peers
from colonnade.model.actual import Actual
from colonnade.model.design import Design
from colonnade.model.finding import Finding
from colonnade.model.resources import Package
from colonnade.model.site import Server, Site, is_ipv6


def missing_packages(design: Design, actual: Mapping[str, Actual], name: str) -> list[str]:
    """Of a server; of a balancer also those of the servers that get them through it."""
    site = design.layout.site
    nat = nat_of(site, site.by_name[name])
    behind = tunnel_peers(site, site.by_name[name]) if nat and nat.is_gateway else ()
    servers = (name, *(server for server in behind if server in actual))
    return sorted({package for server in servers for package in _missing(design, actual[server], server)})


def _missing(design: Design, actual: Actual, name: str) -> set[str]:
    return {package.name for _, package in design.servers[name].all(Package)} - actual.packages


def package_findings(site: Site, server: Server, server_facts: ServerFacts) -> Iterator[Finding]:
    if not server_facts.packages:
        return
    nat = nat_of(site, server)
    # The tunnel has IPv4 alone.
    if (
        nat
        and not nat.is_gateway
        and "resolv" in server_facts.packages
        and all(map(is_ipv6, server_facts.name_servers))
    ):
        text = "has no name server with an IPv4 address, so it cannot get packages through the load balancers"
        hint = "copy a nameserver line from a load balancer's /etc/resolv.conf"
        yield Finding("error", server.name, text, hint)
        return
    if nat and not nat.is_gateway and UNIT not in server_facts.actual.manifest["units"]:
        text = "cannot get packages yet: `apply` sets up NAT through the load balancers first"
        yield Finding("info", server.name, text, "")
        return
    last = server_facts.packages.splitlines()[-1]
    yield Finding("error", server.name, f"packages cannot be installed: {last}", "make `apt-get update` work there")
