"""HAProxy's conditions on the host name that a visitor asks for, and its lists of names and networks."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from colonnade.model.site import Site, covers, is_wildcard, url_host

HOST = "req.hdr(Host),host_only"
WORDS = 40
"""Of the 64 that HAProxy takes in a line."""


def acl(name: str, test: str, values: Sequence[str]) -> str:
    """Lines of a list that each of the values fulfils."""
    return "".join(f"    acl {name} {test} {' '.join(chunk)}\n" for chunk in _lines(values))


def _lines(values: Sequence[str]) -> Iterator[Sequence[str]]:
    return (values[start : start + WORDS] for start in range(0, len(values), WORDS))


def known_hosts(site: Site) -> str:
    """The list `known`: the site has the name, or the address."""
    plain = [name for name in (*site.names, *site.private_hosts) if not is_wildcard(name)]
    wildcards = [host_pattern(name) for name in site.names if is_wildcard(name)]
    addresses = map(url_host, site.addresses)
    return acl("known", f"{HOST} -i", (*plain, *addresses)) + acl("known", f"{HOST} -m reg -i", wildcards)


def is_host(site: Site, host: str) -> str:
    """The visitor asks for this host of the spec. A name of its own comes before a wildcard, as in nginx."""
    if not is_wildcard(host):
        return _is(host)
    matches = f"{{ {HOST} -m reg -i {host_pattern(host)} }}"
    others = [name for name in site.names if name != host and covers(host, name)]
    return " ".join((matches, *(f"!{_is(*chunk)}" for chunk in _lines(others))))


def _is(*names: str) -> str:
    return f"{{ {HOST} -i {' '.join(names)} }}"


def host_pattern(host: str) -> str:
    pattern = host.replace(".", r"\.").replace("*", "[^.]+")
    return f"^{pattern}$"
