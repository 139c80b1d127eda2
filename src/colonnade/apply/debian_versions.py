"""Which Debian a server may run. A site that moves to the next one has two for some weeks. Pure."""

from __future__ import annotations

from colonnade.model.postgres import DEFAULT, Postgres
from colonnade.model.site import Role, Server

DEBIAN = "13"
NEXT = ("14", "forky")
"""Its number, and what it calls itself before its release."""
ON_EITHER = frozenset([Role.LB, Role.WEB, Role.APP])
"""The other roles keep data in clusters, whose members need the same versions."""
OLD = "12"


def site_debian(postgres: Postgres) -> str:
    """Returns the Debian of a site with this PostgreSQL."""
    return DEBIAN if postgres == DEFAULT else NEXT[0]


def version_problem(server: Server, version: str, postgres: Postgres) -> str | None:
    """Returns why a server with this VERSION_ID or codename cannot be in a site with this PostgreSQL, or None."""
    if version == OLD:
        return "Debian 12 has too old versions of HAProxy, PgBouncer and PostgreSQL"
    if version not in (DEBIAN, *NEXT):
        return f"only Debian {DEBIAN} and {NEXT[0]} are supported"
    if server.roles <= ON_EITHER or (version == DEBIAN) == (postgres == DEFAULT):
        return None
    roles = ", ".join(role for role in Role if role in server.roles - ON_EITHER)
    return f"the site has PostgreSQL {postgres.version}, so a server for {roles} needs Debian {site_debian(postgres)}"
