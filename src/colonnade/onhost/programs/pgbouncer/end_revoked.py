"""Closes connections whose login is no longer in the list of users: PgBouncer checks only new connections."""

from __future__ import annotations

import re

from colonnade.onhost.lib.postgres_client import Client

USERS = "/etc/pgbouncer/userlist.txt"
SOCKETS = "/run/pgbouncer"
PORT = 6432
# Through its socket PgBouncer accepts its own user as administrator, without a password.
ADMINISTRATOR = "pgbouncer"


def main() -> None:
    with open(USERS) as file:
        valid = {*users(file.read()), ADMINISTRATOR}
    console = Client(host=SOCKETS, port=PORT, user=ADMINISTRATOR, dbname="pgbouncer")
    for client in console.records("SHOW CLIENTS"):
        if client["user"] not in valid:
            console.execute(f"KILL_CLIENT {int(client['id'])}")


def users(text: str) -> set[str]:
    """Returns the user names in the text of PgBouncer's list of users."""
    return set(re.findall(r'^"([^"]+)"', text, re.MULTILINE))
