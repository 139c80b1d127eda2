"""SQL that makes each app's role and database, and nothing more; run by whichever server is the primary."""

from __future__ import annotations

import hashlib
from functools import lru_cache

from colonnade.components.databases.connections import connections_sql
from colonnade.components.shared.rendering import render
from colonnade.model.layout import Layout

SQL = "/etc/colonnade/databases/roles.sql"


@lru_cache(maxsize=16)
def roles_sql(layout: Layout) -> str:
    """Idempotent; ends with its own fingerprint as a comment, which is replicated like the rest."""
    body = render("databases", SQL, names=layout.site.databases, apps=layout.site.apps) + connections_sql(layout)
    return body + f"COMMENT ON DATABASE postgres IS 'colonnade roles {fingerprint(body)}';\n"


def fingerprint(body: str) -> str:
    return hashlib.sha256(body.encode()).hexdigest()[:16]
