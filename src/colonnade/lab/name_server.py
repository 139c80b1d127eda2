"""The name server of a lab: it serves the site's names, and accepts updates that are signed with its key."""

from __future__ import annotations

from colonnade.components.public_certificates.api import ordered_names
from colonnade.model.site import Site, is_ipv6
from colonnade.spec.lab_site import DNS_KEY

FOLDER = "/var/lib/bind"
"""BIND's own account may write here."""
CONFIG = """options {{ directory "/var/cache/bind"; recursion no; }};
key {key} {{ algorithm {algorithm}; secret "{secret}"; }};
{zones}"""
ZONE = """zone "{name}" {{ type primary; file "{folder}/{name}"; allow-update {{ key {key}; }}; }};
"""
RECORDS = """$TTL 1
@ SOA ns root 1 60 60 60 1
@ NS ns
ns A {server}
@ {kind} {visited}
* {kind} {visited}
"""
# What was changed since its last start is in journals, which do not fit to new files.
START = f"chown bind {FOLDER}/* && rm -f {FOLDER}/*.jnl && systemctl enable --quiet named && systemctl restart named"


def name_server_files(site: Site, server: str) -> dict[str, str]:
    """Text by path. Each name is a zone of its own, which leads to the site with everything below it."""
    algorithm, key, secret = DNS_KEY
    names = sorted({name.removeprefix("*.") for name in ordered_names(site)})
    zones = "".join(ZONE.format(name=name, folder=FOLDER, key=key) for name in names)
    # The CA has IPv4 alone.
    visited = min(site.addresses, key=is_ipv6)
    records = RECORDS.format(server=server, kind="AAAA" if is_ipv6(visited) else "A", visited=visited)
    config = CONFIG.format(key=key, algorithm=algorithm, secret=secret, zones=zones)
    return {"/etc/bind/named.conf": config, **{f"{FOLDER}/{name}": records for name in names}}
