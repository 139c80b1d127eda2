"""Asks a database server for its connections. The dashboard on monitors must not import this: it has no SSH."""

from __future__ import annotations

import json

from colonnade.components.shared.postgres.psql import psql
from colonnade.model.scripts import sql_script
from colonnade.observe.connections import Connection
from colonnade.remote.connection import Remote

# A frozen PostgreSQL must not freeze the view.
TIMEOUT = "timeout 10"


async def read_connections(remote: Remote) -> list[Connection]:
    sql, problem = sql_script("observe", "connections").encode(), "its connections cannot be read"
    lines = await remote.require(f"{TIMEOUT} {psql('postgres')}", problem, sql, "colonnade status")
    return [Connection(remote.server.name, **json.loads(line)) for line in lines.splitlines()]
