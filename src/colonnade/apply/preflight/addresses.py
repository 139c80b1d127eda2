"""Whether a server has the addresses that the spec gives it. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from ipaddress import IPv4Interface, IPv6Interface, ip_address, ip_interface

from colonnade.apply.preflight.facts import ServerFacts
from colonnade.components.keepalived.api import MoverOptions
from colonnade.model.finding import Finding
from colonnade.model.site import Role, Server, Site
from colonnade.spec.checks.networks import is_private

Interface = IPv4Interface | IPv6Interface


def address_findings(site: Site, server: Server, server_facts: ServerFacts) -> Iterator[Finding]:
    """Daemons listen on the address; a virtual one can only move within the network of its balancers."""
    present = [ip_interface(address) for addresses in server_facts.networks.values() for address in addresses]
    if ip_address(server.address) not in [interface.ip for interface in present]:
        usable = [str(interface.ip) for interface in present if not interface.is_link_local]
        hint = f'address = "{usable[0]}", and ssh = "{server.address}" for this computer' if usable else "add it"
        yield Finding("error", server.name, f"none of its network interfaces has {server.address}", hint)
    yield from _public_addresses(site, server, present)
    moved_by_arp = server.has(Role.LB) and not site.option(MoverOptions).provider
    for vip in site.vips if moved_by_arp else ():
        if not any(ip_address(vip.address) in interface.network for interface in present):
            text = f"the virtual address {vip.address} is in the network of none of its interfaces"
            yield Finding("warning", server.name, text, "use an address of that network, or have this one routed to it")


def _public_addresses(site: Site, server: Server, present: Sequence[Interface]) -> Iterator[Finding]:
    """Some providers translate them: then no interface has a public address, and nothing is wrong."""
    in_spec = {server.address, *server.public, *(vip.address for vip in site.vips)}
    configured = {str(interface.ip) for interface in present if not interface.is_link_local}
    others = sorted(address for address in configured - in_spec if not is_private(address))
    for address in server.public:
        same_family = [other for other in others if (":" in other) == (":" in address)]
        if address not in configured and same_family:
            text = f"none of its network interfaces has its public address {address}"
            hint = f'public = "{same_family[0]}", unless the provider translates the address'
            yield Finding("warning", server.name, text, hint)
