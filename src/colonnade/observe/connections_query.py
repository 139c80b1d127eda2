"""Asks a database server for its connections. The dashboard on monitors must not import this: it has no SSH."""

from __future__ import annotations

import json

from colonnade.components.statements.api import CONNECTIONS, activity_command
from colonnade.observe.connections import Connection
from colonnade.remote.connection import Remote


async def read_connections(remote: Remote) -> list[Connection]:
    lines = await remote.require_or_step(
        activity_command(CONNECTIONS), CONNECTIONS, "its connections cannot be read", ""
    )
    return [Connection(remote.server.name, **json.loads(line)) for line in lines.splitlines()]
