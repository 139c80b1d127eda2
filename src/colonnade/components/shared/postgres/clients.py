"""The ways from an app server into PostgreSQL. Each has a certificate, whose name `pg_stat_ssl` shows.

Only the kind that an app's workers use can come without a certificate, through a Unix socket: see `has_own_database`.
"""

from __future__ import annotations

from dataclasses import replace
from enum import StrEnum

from colonnade.components.shared.server_certificate import server_certificate
from colonnade.model.authority import Authority
from colonnade.model.layout import Certificate, Layout
from colonnade.model.site import Role, Server, Site
from colonnade.model.vault import Login


class Client(StrEnum):
    POOLS = "pgbouncer"
    SESSIONS = "sessions"
    MIGRATIONS = "migrations"


PORTS = {Client.POOLS: 6432, Client.SESSIONS: 6433, Client.MIGRATIONS: 6434}
"""On 127.0.0.1."""
LEASES_POOL, RUNS_POOL = "{app}-records-leases", "{app}-records-runs"
"""PgBouncer's names of an app's database for the leases of `once` and for the records of jobs. Each is a pool of one
connection, so that neither waits behind the app's queries. No app's name has a hyphen."""
PRIMARY_PORT, REPLICA_PORT = 15432, 15433
"""On 127.0.0.2, for programs that show a certificate themselves."""
PROXY_SOCKETS = "/run/colonnade-endpoints"
SOCKET_FOLDERS = {Client.POOLS: "/run/pgbouncer", Client.SESSIONS: PROXY_SOCKETS}
"""Where a Unix socket takes the same logins as the port. Migrations have none: a rehearsal can redirect only TCP."""
POOLS_FOLDER = f"{PROXY_SOCKETS}/pools"
"""Has the local proxy's socket for the apps' pools. The socket asks for no login, so only PgBouncer may enter."""
POOLS_SOCKET = f"{POOLS_FOLDER}/.s.PGSQL.{PRIMARY_PORT}"
GUARD = "migration-guard"
"""The role that watches a migration's locks. No app's name has a hyphen."""
GUARD_SOCKET = "/run/colonnade-migration-guard-{app}/socket"
"""A migration's connections pass its guard, which listens here while the migration runs."""


def client_name(client: Client, server: Server) -> str:
    """Returns the name in a client's certificate, `CLIENT@SERVER`.

    The server's plain name may be that of a replica too.
    """
    return f"{client}@{server.name}"


def client_certificate(client: Client, site: Site, server: Server, group: str) -> Certificate:
    """Returns the certificate with which this client logs in to PostgreSQL from the server."""
    is_for_haproxy = client is not Client.POOLS
    certificate = server_certificate(
        client.value, site, server, group, bundle=is_for_haproxy, authority=Authority.POOLING
    )
    return replace(certificate, common_name=client_name(client, server))


def pools_certificate(site: Site, server: Server, group: str) -> Certificate:
    """Return the certificate that the local proxy shows in PgBouncer's name. PgBouncer has no TLS on a Unix socket."""
    certificate = server_certificate("pools", site, server, group, bundle=True, authority=Authority.POOLING)
    return replace(certificate, common_name=client_name(Client.POOLS, server))


def has_own_database(site: Site, server: Server) -> bool:
    """Return whether the server's apps reach PostgreSQL through its Unix socket.

    With a second database server they must not: a primary that is cut off fences itself by closing its TCP port.
    """
    return server.has(Role.APP) and [member.name for member in site.with_role(Role.DB)] == [server.name]


def app_logins(layout: Layout) -> dict[str, tuple[Login, ...]]:
    """Returns each app's database logins. An app has two while its password is rotated."""
    return {app.name: layout.vault.logins(app.name, f"postgres/app/{app.name}") for app in layout.site.apps}
