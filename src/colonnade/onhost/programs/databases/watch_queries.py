"""Ends the workers' queries and idle transactions that harm others in this server's PostgreSQL.

It watches the apps with `limit_requests`. long_work.py decides.
"""

from __future__ import annotations

import time
from typing import TypedDict

from colonnade.onhost.lib.journal import log_app_error
from colonnade.onhost.lib.postgres_client import Client, NoAnswer
from colonnade.onhost.programs.databases.app_connections import (
    end_connection,
    open_client,
    read_connections,
    read_limit,
)
from colonnade.onhost.programs.databases.long_work import describe_end, find_harmful

INTERVAL_SECONDS = 1


class Limits(TypedDict):
    app: str
    timeout: int


def watch_queries(sockets: str, apps: list[Limits]) -> None:
    """Ends the harmful connections of all apps, in an endless loop."""
    last_error = ""
    while True:
        try:
            with open_client({"host": sockets}, "-c pg_stat_statements.track=none") as client:
                watch(client, apps)
        except NoAnswer as error:
            if str(error) != last_error:
                print(f"waiting for PostgreSQL: {error}", flush=True)
            last_error = str(error)
        time.sleep(2 * INTERVAL_SECONDS)


def watch(client: Client, apps: list[Limits]) -> None:
    """Looks once a second, until the connection fails."""
    while True:
        for limits in apps:
            end_harmful(client, limits["app"], limits["timeout"])
        time.sleep(INTERVAL_SECONDS)


def end_harmful(client: Client, app: str, timeout: int) -> None:
    """Ends the app's harmful database connections, and writes the reason for each to the app's log."""
    connections = read_connections(client, app, timeout)
    for connection, reason in find_harmful(app, connections, read_limit(client, app), timeout).items():
        if end_connection(client, connection):
            log_app_error(app, connection.unit, describe_end(connection, reason))
