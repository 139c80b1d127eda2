"""SQL that makes each app's role, database and extensions; run by whichever server is the primary."""

from __future__ import annotations

import hashlib
import json
from functools import lru_cache

from colonnade.components.databases.readers import readers_sql
from colonnade.components.shared.postgres import direct
from colonnade.components.shared.postgres.clients import GUARD
from colonnade.components.shared.postgres.connections import budgets
from colonnade.components.shared.postgres.extensions import extensions_of
from colonnade.components.shared.programs import script
from colonnade.components.shared.rendering import render
from colonnade.model.layout import Layout
from colonnade.onhost.lib.role_names import records_of, reserve_of
from colonnade.onhost.lib.sessions import ending_sessions

SQL = "/etc/colonnade/databases/roles.sql"
EXTENSIONS = "/etc/colonnade/databases/extensions.sql"
CONNECTIONS = "/etc/colonnade/databases/connections.sql"
REVOKED = "/etc/colonnade/databases/revoked.sql"
RESERVE, NO_LIMIT = 4, -1
"""Limits of connections."""


@lru_cache(maxsize=16)
def roles_sql(layout: Layout) -> str:
    """Returns the idempotent SQL for the site's roles and databases.

    The SQL ends by storing its fingerprint as a comment, which is replicated like the rest.
    """
    apps = layout.site.apps
    body = render(
        "databases",
        SQL,
        names=layout.site.databases,
        locales={app.name: app.database.first_locale for app in apps},
        extensions={app.name: json.dumps(dict.fromkeys(extensions_of(app), "public")) for app in apps},
        app_schemas={app.name: app.database.schemas for app in apps},
        extensions_sql=EXTENSIONS,
    )
    body += connections_sql(layout)
    body += readers_sql(layout.site)
    body += revoked_sql(layout)
    return body + f"COMMENT ON DATABASE postgres IS 'colonnade roles {fingerprint(body)}';\n"


def fingerprint(body: str) -> str:
    """Returns a digest of the SQL and of the file that the SQL includes."""
    return hashlib.sha256((body + script("databases", "extensions.sql")).encode()).hexdigest()[:16]


def revoked_sql(layout: Layout) -> str:
    """Returns the SQL that ends the direct sessions of logins that a rotation has replaced."""
    if not direct.apps_on_tls(layout.site):
        return ""
    valid = [name for app in layout.site.apps for name in direct.client_names(layout, app)]
    return render(
        "databases", REVOKED, client=direct.CLIENT, valid=valid, ending=ending_sessions("SELECT unnest(pids)")
    )


def connections_sql(layout: Layout) -> str:
    apps = [app.name for app in layout.site.apps]
    return render(
        "databases",
        CONNECTIONS,
        guard=GUARD,
        budgets=budgets(layout),
        names=layout.site.databases,
        apps=apps,
        reserves=[
            *((app, reserve_of(app), RESERVE) for app in apps),
            *((app, records_of(app), NO_LIMIT) for app in apps),
        ],
    )
