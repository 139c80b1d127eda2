"""Ends what the workers of apps with `limit_requests` leave behind in this server's PostgreSQL.

It ends the connection, and never only the query: a cancelled wait for a replica would acknowledge its commit.
"""

from __future__ import annotations

import time
from contextlib import closing
from typing import Any, TypedDict

from colonnade.onhost.lib.own_files import read_settings, read_sql
from colonnade.onhost.lib.systemd import warn

OVERDUE = read_sql(__name__, "overdue-queries.sql")
LEAKED = read_sql(__name__, "leaked-connections.sql")
OPTIONS = "-c statement_timeout=5s -c search_path=pg_catalog -c pg_stat_statements.track=none"
INTERVAL_SECONDS = 2


class Limits(TypedDict):
    app: str
    workers: str
    """The beginning of their `application_name`."""
    timeout: int
    crowded_percent: int | None
    """From this share of the role's limit on, unused connections count as leaked. None where PgBouncer owns them."""


class Settings(TypedDict):
    sockets: str
    apps: list[Limits]


def main() -> None:
    import psycopg2  # Only servers have it.

    settings: Settings = read_settings()
    login = {"host": settings["sockets"], "application_name": "colonnade-query-watch", "options": OPTIONS}
    last_error = ""
    while True:
        try:
            with closing(psycopg2.connect(**login, connect_timeout=5)) as connection:
                connection.autocommit = True
                watch(connection.cursor(), settings["apps"])
        except psycopg2.Error as error:
            if str(error) != last_error:
                print(f"waiting for PostgreSQL: {' '.join(str(error).split())}", flush=True)
            last_error = str(error)
        time.sleep(INTERVAL_SECONDS)


def watch(cursor: Any, apps: list[Limits]) -> None:
    while True:
        for limits in apps:
            end_connections(cursor, OVERDUE, limits)
            if limits["crowded_percent"]:
                end_connections(cursor, LEAKED, limits)
        time.sleep(INTERVAL_SECONDS)


def end_connections(cursor: Any, query: str, limits: Limits) -> None:
    cursor.execute(query, limits)
    for pid, worker, reason, has_ended in cursor.fetchall():
        if has_ended:
            warn(f"ended connection {pid} of {worker}: {reason}")
