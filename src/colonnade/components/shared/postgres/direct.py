"""The direct path, on which an app's workers reach the primary without the local proxy: docs/design/connections.md.

libpq tries a list of hosts in turn. The firewall lets an app reach only the primary, and the last host is the proxy.
"""

from __future__ import annotations

from collections.abc import Iterator
from urllib.parse import urlencode

from colonnade.components.shared import timeouts
from colonnade.components.shared.postgres.clients import PORTS, PROXY_SOCKETS, Client, app_logins, has_own_database
from colonnade.components.shared.postgres.paths import SOCKETS
from colonnade.model.app import App
from colonnade.model.authority import Authority
from colonnade.model.layout import Certificate, Layout
from colonnade.model.site import Role, Server, Site
from colonnade.model.vault import Login

VARIABLE = "DATABASE_DIRECT_URL"
PORT = 5432
CLIENT = "direct"
"""With a login, the name in a certificate: `direct@web`."""
SOCKET_FOLDER = SOCKETS.removeprefix("/var")
"""An image may lack the link /var/run."""
PRIMARY_RULES = "/run/colonnade-primary"
"""Has the file of nftables that names the primary. The firewall includes it, so that a reload keeps the address."""


def is_direct(app: App) -> bool:
    """Returns whether the app's workers have sessions, and one of its variables refers to the direct path."""
    return app.database.pool == "session" and any(f"${{{VARIABLE}}}" in value for _, value in app.env)


def apps_on_socket(site: Site) -> tuple[App, ...]:
    """Returns the apps whose direct path is PostgreSQL's Unix socket."""
    return tuple(filter(is_direct, site.apps)) if _is_all_on_one_server(site) else ()


def apps_on_tls(site: Site) -> tuple[App, ...]:
    """Returns the apps whose direct path leads through the firewall."""
    return () if _is_all_on_one_server(site) else tuple(filter(is_direct, site.apps))


def _is_all_on_one_server(site: Site) -> bool:
    return all(has_own_database(site, server) for server in site.with_role(Role.APP))


def host_names(site: Site) -> tuple[str, ...]:
    """Returns the name of all database servers in the hosts files and certificates, if an app needs that name."""
    return (f"{CLIENT}.{site.role_name(Role.DB)}",) if apps_on_tls(site) else ()


def certificates_folder(app: App) -> str:
    return f"/etc/colonnade/tls/{CLIENT}-{app.name}"


def client_names(layout: Layout, app: App) -> tuple[str, ...]:
    """Returns the names in the app's valid certificates."""
    return tuple(_client_name(login) for login in app_logins(layout)[app.name])


def _client_name(login: Login) -> str:
    return f"{CLIENT}@{login.user}"


def certificates(layout: Layout, app: App, server: Server) -> Iterator[Certificate]:
    """Yields a certificate for each of the app's logins, so that a rotation of the password replaces the key too."""
    for login in app_logins(layout)[app.name]:
        yield Certificate(
            component=_client_name(login),
            server=server.name,
            directory=f"{certificates_folder(app)}/{login.user}",
            owner="root",
            group=f"app-{app.name}",
            names=(layout.site.worker_name(app),),
            common_name=_client_name(login),
            bundle=True,
            authority=Authority.POOLING,
        )


def direct_url(layout: Layout, app: App) -> str:
    """Returns the URL of the direct path, which is the same on all servers. Only the proxy asks for the password."""
    site = layout.site
    (host,) = host_names(site) or (SOCKET_FOLDER,)
    options = {
        "host": f"{host},{PROXY_SOCKETS}",
        "port": f"{PORT},{PORTS[Client.SESSIONS]}",
        "user": app.name,
        "password": app_logins(layout)[app.name][0].password,
        # After a crash PostgreSQL takes logins before it is promoted again.
        "target_session_attrs": "primary",
    }
    if host != SOCKET_FOLDER:
        tls = next(certificates(layout, app, site.with_role(Role.APP)[0]))
        options |= {
            "sslmode": "verify-full",
            "sslrootcert": tls.ca_path,
            "sslcert": tls.bundle_path,
            "sslkey": tls.bundle_path,
            # A primary that has rebooted resets a session only when a packet of that session arrives.
            "keepalives_idle": str(timeouts.KEEPALIVE_IDLE),
            "keepalives_interval": str(timeouts.KEEPALIVE_IDLE),
            "keepalives_count": str(timeouts.NO_PRIMARY // timeouts.KEEPALIVE_IDLE),
        }
    return f"postgresql:///{app.name}?{urlencode(options, safe='/,')}"
