"""HAProxy's conditions on the host name that a visitor asks for, and its lists of names and networks."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from ipaddress import ip_address, ip_network

from colonnade.model.site import Site, covers, is_wildcard, url_host

HOST = "req.hdr(Host),host_only"
WORDS = 40
"""Of the 64 that HAProxy takes in a line."""


def acl(name: str, test: str, values: Sequence[str]) -> str:
    """Returns the lines of a HAProxy ACL that matches any of the values."""
    return "".join(f"    acl {name} {test} {' '.join(chunk)}\n" for chunk in _in_chunks(values))


def _in_chunks(values: Sequence[str]) -> Iterator[Sequence[str]]:
    return (values[start : start + WORDS] for start in range(0, len(values), WORDS))


def servers_within(site: Site, networks: Sequence[str]) -> list[str]:
    """Returns the servers' addresses that the networks include without naming them."""
    subnets = [network for network in map(ip_network, networks) if network.num_addresses > 1]
    addresses = (address for server in site.servers for address in (server.address, *server.public))
    return [address for address in addresses if any(ip_address(address) in network for network in subnets)]


def known_hosts(site: Site) -> str:
    """Returns the ACL `known`, which matches the site's names and addresses."""
    plain = [name for name in (*site.names, *site.private_hosts) if not is_wildcard(name)]
    wildcards = [host_pattern(name) for name in site.names if is_wildcard(name)]
    addresses = map(url_host, site.addresses)
    return acl("known", f"{HOST} -i", (*plain, *addresses)) + acl("known", f"{HOST} -m reg -i", wildcards)


def is_host(site: Site, host: str) -> str:
    """Returns the condition that a visitor asks for this host of the spec.

    An exact name wins over a wildcard, as in nginx.
    """
    if not is_wildcard(host):
        return _is_exactly(host)
    matches = f"{{ {HOST} -m reg -i {host_pattern(host)} }}"
    others = [name for name in site.names if name != host and covers(host, name)]
    return " ".join((matches, *(f"!{_is_exactly(*chunk)}" for chunk in _in_chunks(others))))


def _is_exactly(*names: str) -> str:
    return f"{{ {HOST} -i {' '.join(names)} }}"


def host_pattern(host: str) -> str:
    """Returns a regular expression for the host name, in which `*` matches one label."""
    pattern = host.replace(".", r"\.").replace("*", "[^.]+")
    return f"^{pattern}$"
