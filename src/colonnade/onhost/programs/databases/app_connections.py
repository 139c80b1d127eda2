"""Reads and ends the connections of an app in one PostgreSQL."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing, contextmanager
from typing import Any

from colonnade.onhost.lib.own_files import read_sql
from colonnade.onhost.lib.sessions import ending_sessions
from colonnade.onhost.programs.databases.long_work import Connection, longest_wait

CONNECTIONS = read_sql(__name__, "app-connections.sql")
END_CONNECTION = ending_sessions(read_sql(__name__, "end-connection.sql"))
OPTIONS = "-c statement_timeout=5s -c search_path=pg_catalog"


class NoAnswer(Exception):
    """PostgreSQL has refused the login or a statement."""


@contextmanager
def open_cursor(login: dict[str, str], options: str = "") -> Iterator[Any]:
    """Connects to PostgreSQL and yields an autocommit cursor. Turns every database error into `NoAnswer`."""
    import psycopg2  # Only servers have it.

    try:
        settings = {"application_name": "colonnade-query-watch", "options": f"{OPTIONS} {options}"}
        with closing(psycopg2.connect(connect_timeout=2, **settings, **login)) as connection:
            connection.autocommit = True
            yield connection.cursor()
    except psycopg2.Error as error:
        raise NoAnswer(" ".join(str(error).split())) from error


def read_connections(cursor: Any, app: str, timeout: int) -> list[Connection]:
    cursor.execute(CONNECTIONS, {"app": app, "least_wait": longest_wait(timeout)})
    columns = [column.name for column in cursor.description]
    return [Connection(**dict(zip(columns, row, strict=True))) for row in cursor.fetchall()]


def read_limit(cursor: Any, app: str) -> int:
    """Returns how many connections the app may have, or -1 for no limit."""
    cursor.execute("SELECT coalesce(max(rolconnlimit), -1) FROM pg_roles WHERE rolname = %s", [app])
    return int(cursor.fetchone()[0])


def end_connection(cursor: Any, connection: Connection) -> bool:
    """Ends the connection unless it commits. A cancelled query could instead be a commit that no replica has."""
    cursor.execute(END_CONNECTION, {"pid": connection.pid, "since": connection.since})
    return bool(cursor.fetchall() == [(connection.pid, True)])
