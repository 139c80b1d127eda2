"""The ways from an app server into PostgreSQL. Each has a certificate, whose name `pg_stat_ssl` shows."""

from __future__ import annotations

from dataclasses import replace
from enum import StrEnum

from colonnade.components.shared.server_certificate import server_certificate
from colonnade.model.authority import Authority
from colonnade.model.layout import Certificate, Layout
from colonnade.model.site import Server, Site
from colonnade.model.vault import Login


class Client(StrEnum):
    POOLS = "pgbouncer"
    SESSIONS = "sessions"
    MIGRATIONS = "migrations"


PORTS = {Client.POOLS: 6432, Client.SESSIONS: 6433, Client.MIGRATIONS: 6434}
"""On 127.0.0.1."""
LEASES_POOL, RUNS_POOL = "{app}-leases", "{app}-runs"
"""PgBouncer's names of an app's database for the leases of `once` and for the records of jobs. Each is a pool of one
connection, so that neither waits behind the app's queries. No app's name has a hyphen."""
PRIMARY_PORT, REPLICA_PORT = 15432, 15433
"""On 127.0.0.2, for programs that show a certificate themselves."""
GUARD = "migration-guard"
"""The role that watches a migration's locks. No app's name has a hyphen."""
GUARD_SOCKET = "/run/colonnade-migration-guard-{app}/socket"
"""A migration's connections pass its guard, which listens here while the migration runs."""


def client_name(client: Client, server: Server) -> str:
    """Not the server's own, which may be that of a replica too."""
    return f"{client}@{server.name}"


def client_certificate(client: Client, site: Site, server: Server, group: str) -> Certificate:
    is_for_haproxy = client is not Client.POOLS
    certificate = server_certificate(
        client.value, site, server, group, bundle=is_for_haproxy, authority=Authority.POOLING
    )
    return replace(certificate, common_name=client_name(client, server))


def app_logins(layout: Layout) -> dict[str, tuple[Login, ...]]:
    """Of each app: two while its password is rotated."""
    return {app.name: layout.vault.logins(app.name, f"postgres/app/{app.name}") for app in layout.site.apps}
