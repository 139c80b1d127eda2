"""The connection through which the guard of a migration asks PostgreSQL."""

from __future__ import annotations

import asyncio
import sys
from typing import Any

from colonnade.onhost.lib.postgres_client import Client, NoAnswer

# For a login, and for a query. The unit's TimeoutStopSec has room for those of the guard's end.
TIMEOUT_SECONDS = 5
NAME = "colonnade migration guard"


class Database:
    """A connection that is made again after a failure."""

    def __init__(self, **login: str) -> None:
        options = f"-c statement_timeout={TIMEOUT_SECONDS}s -c search_path=pg_catalog"
        self._client = Client(connect_timeout=TIMEOUT_SECONDS, options=options, **login | {"application_name": NAME})

    async def rows(self, statement: str, **values: object) -> list[dict[str, Any]] | None:
        """Runs the statement. Returns None if PostgreSQL does not answer."""
        return await asyncio.to_thread(self._rows, statement, values)

    def _rows(self, statement: str, values: dict[str, object]) -> list[dict[str, Any]] | None:
        """Runs the statement and returns its rows, or None without an answer. It replaces a broken connection once."""
        # The first attempt may find a connection that a failover has closed.
        for _ in range(2 if self._client.is_open else 1):
            try:
                return self._client.records(statement, values)
            except NoAnswer as error:
                print(f"no answer from the primary: {error}", file=sys.stderr, flush=True)
        return None
