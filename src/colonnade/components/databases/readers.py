"""Readers in PostgreSQL: their roles, and the SQL that keeps their rights and limits. See docs/design/readers.md."""

from __future__ import annotations

import json
from collections.abc import Iterator

from colonnade.components.shared.postgres.readers import TUNNEL_ROLE, has_replicas, readers_of, reading_roles
from colonnade.components.shared.programs import script
from colonnade.components.shared.rendering import render
from colonnade.model.resources import File, Resource
from colonnade.model.site import Site

ROLES = "/etc/colonnade/databases/readers.sql"
GRANTS = "/etc/colonnade/databases/grant-readers.sql"
WATCH = "/etc/colonnade/databases/watch-readers.sql"


def readers_sql(site: Site) -> str:
    """Returns the SQL that makes the roles that only read, with their rights."""
    roles = render("databases", ROLES, tunnel=TUNNEL_ROLE, readers=readers_of(site), logins=reading_roles(site))
    return f"{roles}{_grants_sql(site)}\\connect postgres\n"


def _grants_sql(site: Site) -> str:
    """Returns the SQL that runs GRANTS in each database with readers."""
    sql = ""
    for app in site.apps:
        tables = {reader.role: reader.tables for reader in app.database.readers}
        if tables:
            sql += f"\\connect \"{app.name}\"\n\\set readers '{json.dumps(tables)}'\n\\include {GRANTS}\n"
    return sql


def reader_resources(site: Site) -> Iterator[Resource]:
    readers = readers_of(site)
    if not readers:
        return
    watch = render("databases", WATCH, readers=readers, has_replicas=has_replicas(site), grants=_grants_sql(site))
    yield File(GRANTS, script("databases", "grant-readers.sql"))
    yield File(WATCH, watch)
