"""The site of a lab: on this computer, and else as the spec has it."""

from __future__ import annotations

from dataclasses import replace
from ipaddress import ip_network
from pathlib import Path
from urllib.parse import urlsplit

from colonnade.components.haproxy.api import HaproxyOptions
from colonnade.components.keepalived.api import MoverOptions
from colonnade.components.pgbackrest.api import BackupOptions
from colonnade.components.public_certificates.api import CertificateOptions, DnsTable
from colonnade.model.site import SSH_PORT, Access, Role, Server, Site, VirtualAddress, is_ipv6
from colonnade.spec.lab_buckets import backups_in_lab, uploads_in_lab
from colonnade.spec.lab_network import LabNetwork, lab_host_numbers, lab_network

INTERNET_CAS = "internet-ca.pem"
"""The CAs that visitors of the lab trust."""
ACME_PORT = 14000
"""Of the lab's CA, on the machine that plays the internet."""
DNS_KEY = ("hmac-sha256", "lab", "Y29sb25uYWRl")
"""Of the lab's name server, which only this computer reaches: algorithm, name, secret."""
LAB_MEMORY = 768 << 20
"""Bytes for a lab server: every role at once still fits, and ten of them fit into an ordinary computer."""


def to_lab(site: Site, state: Path, first: Site | None = None) -> Site:
    """Returns the site as it runs in the lab: with the lab's addresses and key, and everything else as it is.

    A standby shares the lab of its partner, the `first` site, and gets the addresses after that site's.
    """
    network, taken = lab_network((first or site).name), len(first.vips) if first else 0
    seats = lab_host_numbers(state, (server.name for server in (*(first.servers if first else ()), *site.servers)))
    servers = tuple(_in_lab(server, network, seats[server.name]) for server in site.servers)
    gateways = (network.gateway, *network.public_gateways(address for server in servers for address in server.public))
    operators = tuple(str(ip_network(gateway)) for gateway in gateways)
    via = tuple(server for server in servers if site.access.via and server.has(Role.LB))
    return replace(
        site,
        vips=tuple(replace(vip, address=_virtual(site, network, j, vip)) for j, vip in enumerate(site.vips, taken)),
        servers=servers,
        apps=tuple(uploads_in_lab(app, network, state) for app in site.apps),
        operators=operators,
        access=Access(
            user="root",
            key=state / "id_ed25519",
            known_hosts=state / "known_hosts",
            via=via,
            user_config=False,
            timeout=site.access.timeout,
            # A machine is born with this port, and the lab logs in there.
            sshd_ports=tuple(sorted({SSH_PORT, *site.access.sshd_ports})) if site.access.sshd_ports else (),
        ),
        options=tuple(_options_in_lab(options, network, operators, state) for options in site.options),
    )


def _in_lab(server: Server, network: LabNetwork, i: int) -> Server:
    """Returns the server with the lab's addresses, and with a default memory limit."""
    public = tuple(dict.fromkeys(network.public_ipv6(i) if is_ipv6(a) else network.public(i) for a in server.public))
    return replace(server, address=network.server(i), public=public, ssh=None, memory=server.memory or LAB_MEMORY)


def _virtual(site: Site, network: LabNetwork, j: int, vip: VirtualAddress) -> str:
    """Returns the lab's j-th virtual address, in the network of the balancers' own.

    Without public addresses a lab has only IPv4.
    """
    public = [address for balancer in site.with_role(Role.LB) for address in balancer.public]
    if is_ipv6(vip.address) and any(map(is_ipv6, public)):
        return network.vip_ipv6(j)
    return network.vip(j, public=bool(public))


def _options_in_lab(options: object, network: LabNetwork, operators: tuple[str, ...], state: Path) -> object:
    """Adapts a component's options to the lab.

    No limit counts the operator, and the lab's own CA, provider and bucket replace those outside.
    """
    if isinstance(options, HaproxyOptions):
        front = (f"{network.front}/32",) if options.front else ()
        return options.model_copy(update={"trusted": (*options.trusted, *operators), "front": front})
    if isinstance(options, MoverOptions) and options.provider:
        provider = f"http://{network.provider}"
        return options.model_copy(update={"api": provider + urlsplit(options.url).path, "metadata": provider})
    if isinstance(options, CertificateOptions) and options.directory:
        authorities = state / INTERNET_CAS
        trusted = authorities.read_text() if authorities.exists() else None
        directory = f"https://{network.internet}:{ACME_PORT}/dir"
        server = {"auth_token": ":".join(DNS_KEY), "ddns_server": network.internet}
        dns = DnsTable(provider="ddns", options=server) if options.dns else None
        return options.model_copy(update={"authority": directory, "ca": trusted, "dns": dns, "profile": None})
    if isinstance(options, BackupOptions):
        return backups_in_lab(options, network, state)
    return options
