"""The commands with which `top` asks a database server. With an app's name, they print nothing of other databases."""

from __future__ import annotations

import shlex

from colonnade.components.shared.postgres.paths import AS_POSTGRES
from colonnade.components.shared.postgres.psql import psql, with_values
from colonnade.components.statements import SAVED_STATEMENTS, STATEMENTS
from colonnade.model.scripts import sql_script

# A frozen PostgreSQL must not freeze the view.
TIMEOUT = "timeout 10"
QUERIES, LOCK_WAITS, CONNECTIONS = "queries", "lock-waits", "connections"
"""The names of the steps that a developer is granted."""


def queries_command(since: str, app: str = "") -> str:
    """Returns the command that prints the costliest queries since a moment."""
    return f"{TIMEOUT} {AS_POSTGRES} {STATEMENTS} {SAVED_STATEMENTS} {since} {app}".rstrip()


def activity_command(name: str, app: str = "") -> str:
    """Returns the command that prints a line of JSON for each of the LOCK_WAITS or CONNECTIONS."""
    sql = with_values(sql_script("components/statements", name), app=app).decode()
    return f"printf %s {shlex.quote(sql)} | {TIMEOUT} {psql('postgres')}"
