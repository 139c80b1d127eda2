"""Builds a daemon's certificate with its server's names, and a monitor's request with its own certificate."""

from __future__ import annotations

from colonnade.model.authority import Authority
from colonnade.model.layout import Certificate, Layout
from colonnade.model.site import Role, Server, Site, host_port


def server_certificate(
    component: str,
    site: Site,
    server: Server,
    group: str,
    *,
    role: Role | None = None,
    loopback: bool = False,
    bundle: bool = False,
    authority: Authority = Authority.SITE,
    servers: Authority = Authority.SITE,
) -> Certificate:
    """Returns a daemon's certificate, for its server's names and address.

    `role` adds the name that all servers of that role share, and `loopback` adds 127.0.0.1.
    """
    first = () if role is None else (site.role_name(role),)
    last = ("127.0.0.1",) if loopback else ()
    return Certificate(
        component=component,
        server=server.name,
        directory=f"/etc/colonnade/tls/{component}",
        owner="root",
        group=group,
        names=(*first, server.name, f"{server.name}.{site.internal}", server.address, *last),
        common_name=server.name,
        bundle=bundle,
        authority=authority,
        servers=servers,
    )


def ask_monitor(layout: Layout, server: Server, port: int, path: str) -> str:
    """Returns a shell command by which a monitor asks one of its own daemons. These answer only monitors."""
    tls = layout.certificate("monitor", server)
    show = f"--cacert {tls.ca_path} --cert {tls.certificate_path} --key {tls.key_path}"
    return f"curl -sf -m 2 {show} https://{host_port(server.address, port)}{path}"
