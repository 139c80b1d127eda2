"""What is wrong with a server by itself. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from ipaddress import IPv4Interface, IPv6Interface, ip_address, ip_interface

from colonnade.apply.debian_versions import site_debian, version_problem
from colonnade.apply.preconditions import used_ports
from colonnade.apply.preflight.facts import ServerFacts
from colonnade.apply.preflight.lockouts import lockout_findings
from colonnade.apply.preflight.packages import package_findings
from colonnade.apply.preflight.volumes import volume_findings
from colonnade.components.keepalived.api import MoverOptions
from colonnade.components.nftables.api import NftablesOptions
from colonnade.design.memory_budget import shortage
from colonnade.model.design import Design
from colonnade.model.finding import Finding
from colonnade.model.layout import Layout
from colonnade.model.networks import is_private
from colonnade.model.site import Role, Server, Site
from colonnade.onhost.lib.sizes import format_size

MACHINES = ("x86_64", "aarch64")
"""What Debian has all the packages for, and PyPI most wheels."""
SPACE = 2_000_000_000
"""Bytes: 1 GB of packages, as much again while they are installed."""
AMPLE_SPACE = 7 << 30
"""Bytes: the packages, and the default limits of metrics, journals, the access log and WAL, with a little data."""
SECONDS = 2.0
"""etcd complains of clocks that are further apart than 1 s; the other one is for this computer's own error."""
FIREWALLS = {"ufw.service": "ufw disable", "firewalld.service": "systemctl disable --now firewalld"}
Interface = IPv4Interface | IPv6Interface


def server_findings(design: Design, facts: Mapping[str, ServerFacts]) -> Iterator[Finding]:
    """Yields the findings of each server that answered, in the order of the spec."""
    layout = replace(design.layout, facts={name: answer.actual.facts for name, answer in facts.items()})
    for server in (server for server in design.layout.site.servers if server.name in facts):
        server_facts = facts[server.name]
        yield from _system(layout, server, server_facts)
        yield from package_findings(design.layout, server, server_facts)
        yield from _clock(server, server_facts, facts)
        yield from address_findings(design.layout.site, server, server_facts)
        yield from lockout_findings(design.layout.site, server, server_facts)
        yield from volume_findings(server, server_facts)
        yield from _taken_ports(design, server, server_facts)
        if server_facts.is_new:
            yield from _size(layout, server, server_facts)
            yield from _others(design, server, server_facts)
    yield from same_machines(facts)


def _system(layout: Layout, server: Server, server_facts: ServerFacts) -> Iterator[Finding]:
    """Yields errors for an unsupported Debian or processor architecture."""
    if problem := version_problem(server, server_facts.actual.facts.debian, layout.postgres):
        hint = f"install Debian {site_debian(layout.postgres)}"
        yield Finding("error", server.name, f"runs {server_facts.system}: {problem}", hint)
    if server_facts.actual.facts.machine not in MACHINES:
        text = f"has the processor architecture {server_facts.actual.facts.machine}"
        yield Finding("error", server.name, text, f"use one of {', '.join(MACHINES)}")


def _clock(server: Server, server_facts: ServerFacts, facts: Mapping[str, ServerFacts]) -> Iterator[Finding]:
    """Yields an error if the server's clock differs from this computer's.

    If all servers agree, this computer is wrong.
    """
    clocks = [other.clock for other in facts.values()]
    if abs(server_facts.clock) < SECONDS:
        return
    direction = "ahead of" if server_facts.clock > 0 else "behind"
    hint = "set it: certificates are not valid before this computer's time"
    if len(clocks) > 1 and max(clocks) - min(clocks) < SECONDS:
        hint = "set this computer's clock: the servers agree with each other"
    yield Finding(
        "error", server.name, f"its clock is {abs(server_facts.clock):.0f} s {direction} this computer's", hint
    )


def _size(layout: Layout, server: Server, server_facts: ServerFacts) -> Iterator[Finding]:
    """Yields findings for too little memory or free disk space."""
    # A `memory` in the spec is not the machine's fault, and `plan` reports it.
    if server.memory is None and (text := shortage(layout, server)):
        yield Finding("warning", server.name, text, "use a larger server, or give it fewer roles")
    text = f"{format_size(server_facts.free)} of disk are free under /var/lib"
    if server_facts.free < SPACE:
        yield Finding("error", server.name, text, f"free {format_size(SPACE)} for packages, and room for data")
    elif server_facts.free < AMPLE_SPACE:
        hint = f"use a larger disk: packages, logs and metrics can take {format_size(AMPLE_SPACE)}"
        yield Finding("warning", server.name, text, hint)


def _taken_ports(design: Design, server: Server, server_facts: ServerFacts) -> Iterator[Finding]:
    """Yields an error for each needed port that another program holds."""
    for _, problem, hint in used_ports(design, server.name, server_facts.actual):
        yield Finding("error", server.name, problem, hint)


def _others(design: Design, server: Server, server_facts: ServerFacts) -> Iterator[Finding]:
    """Yields warnings about other users of the machine: ports that the firewall will close, and other firewalls."""
    site_ports = {listener.port for listener in design.layout.listeners_on[server.name]}
    vpn = design.layout.site.option(NftablesOptions).vpn
    for port, holder in server_facts.ports.items():
        if port not in site_ports and f"{port}/tcp" not in vpn and not holder.startswith(("systemd-", "ssh")):
            text = f"{holder} serves others on port {port}, which the firewall will close"
            yield Finding("warning", server.name, text, "move it elsewhere if it is still needed")
    for unit in sorted(server_facts.services & FIREWALLS.keys()):
        text = f"{unit} has rules of its own, in addition to colonnade's"
        yield Finding("warning", server.name, text, f"remove them: {FIREWALLS[unit]}")


def same_machines(facts: Mapping[str, ServerFacts]) -> Iterator[Finding]:
    """Yields an error for each server that is the same machine as an earlier one."""
    owners: dict[str, str] = {}
    for name, server_facts in facts.items():
        if (owner := owners.setdefault(server_facts.boot, name)) != name:
            yield Finding("error", name, f"it is the same machine as {owner}", "give each server one address")


def address_findings(site: Site, server: Server, server_facts: ServerFacts) -> Iterator[Finding]:
    """Yields findings for addresses that do not fit the server's interfaces.

    Daemons listen on its address, and a virtual address can only move within the network of its balancers.
    """
    present = [ip_interface(address) for addresses in server_facts.networks.values() for address in addresses]
    if ip_address(server.address) not in [interface.ip for interface in present]:
        usable = [str(interface.ip) for interface in present if not interface.is_link_local]
        key = "ssh" if is_private(server.address) else "public"
        hint = f'address = "{usable[0]}", and {key} = "{server.address}"' if usable else "add it"
        yield Finding("error", server.name, f"none of its network interfaces has {server.address}", hint)
    yield from _public_addresses(site, server, present)
    moved_by_arp = server.has(Role.LB) and not site.option(MoverOptions).provider
    for vip in site.vips if moved_by_arp else ():
        if not any(ip_address(vip.address) in interface.network for interface in present):
            text = f"the virtual address {vip.address} is in the network of none of its interfaces"
            yield Finding("warning", server.name, text, "use an address of that network, or have this one routed to it")


def _public_addresses(site: Site, server: Server, present: Sequence[Interface]) -> Iterator[Finding]:
    """Yields a warning for a public address that no interface has, if an interface has another one.

    Some providers translate addresses: then no interface has a public address, and nothing is wrong.
    """
    in_spec = {server.address, *server.public, *(vip.address for vip in site.vips)}
    configured = {str(interface.ip) for interface in present if not interface.is_link_local}
    others = sorted(address for address in configured - in_spec if not is_private(address))
    for address in server.public:
        same_family = [other for other in others if (":" in other) == (":" in address)]
        if address not in configured and same_family:
            text = f"none of its network interfaces has its public address {address}"
            hint = f'public = "{same_family[0]}", unless the provider translates the address'
            yield Finding("warning", server.name, text, hint)
