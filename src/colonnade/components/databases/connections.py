"""SQL that limits each role's connections, and marks those of the pools."""

from __future__ import annotations

from colonnade.components.shared.postgres.clients import GUARD
from colonnade.components.shared.postgres.connections import budgets
from colonnade.components.shared.rendering import render
from colonnade.model.layout import Layout

SQL = "/etc/colonnade/databases/connections.sql"


def connections_sql(layout: Layout) -> str:
    apps = [app.name for app in layout.site.apps]
    return render("databases", SQL, guard=GUARD, budgets=budgets(layout), names=layout.site.databases, apps=apps)
