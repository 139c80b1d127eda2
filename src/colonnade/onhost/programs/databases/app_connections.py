"""Reads and ends the connections of an app in one PostgreSQL."""

from __future__ import annotations

from contextlib import closing

from colonnade.onhost.lib.own_files import read_sql
from colonnade.onhost.lib.postgres_client import Client
from colonnade.onhost.lib.sessions import ending_sessions
from colonnade.onhost.programs.databases.long_work import Connection, longest_wait

CONNECTIONS = read_sql(__name__, "app-connections.sql")
END_CONNECTION = ending_sessions(read_sql(__name__, "end-connection.sql"))
OPTIONS = "-c statement_timeout=5s -c search_path=pg_catalog"


def open_client(login: dict[str, str], options: str = "") -> closing[Client]:
    settings = {"application_name": "colonnade-query-watch", "options": f"{OPTIONS} {options}"}
    return closing(Client(connect_timeout=2, **settings, **login))


def read_connections(client: Client, app: str, timeout: int) -> list[Connection]:
    records = client.records(CONNECTIONS, {"app": app, "least_wait": longest_wait(timeout)})
    return [Connection(**record) for record in records]


def read_limit(client: Client, app: str) -> int:
    """Returns how many connections the app may have, or -1 for no limit."""
    cursor = client.execute("SELECT coalesce(max(rolconnlimit), -1) FROM pg_roles WHERE rolname = %s", [app])
    return int(cursor.fetchone()[0])


def end_connection(client: Client, connection: Connection) -> bool:
    """Ends the connection unless it commits. A cancelled query could instead be a commit that no replica has."""
    cursor = client.execute(END_CONNECTION, {"pid": connection.pid, "since": connection.since})
    return bool(cursor.fetchall() == [(connection.pid, True)])
