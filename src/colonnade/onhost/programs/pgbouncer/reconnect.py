"""Has PgBouncer replace its server connections, each when its transaction has ended, and interrupts no login.

reconnect DATABASE...   these pools, which lead to replicas; also all others if standard input has the line `all`
reconnect --reload      reads the configuration, which replaces connections if it or a certificate has changed
reconnect --reset       undoes the settings that a killed run has left

RECONNECT, RELOAD and PAUSE count a login in progress as failed. PgBouncer then refuses queries until a login succeeds,
which can take a whole failover. So RECONNECT and RELOAD are sent only in a moment without a login.
"""

from __future__ import annotations

import fcntl
import os
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from colonnade.onhost.lib.postgres_client import Client, NoAnswer

# Seconds for which PgBouncer keeps a server connection.
LIFETIME = 600
# PgBouncer's server_connect_timeout. The endpoints hold a login for less than that while there is no primary.
LOGIN_SECONDS = 60
# After so many seconds a login to the primary counts as held by the endpoints, and a login to a replica as stuck.
HELD_SECONDS, STUCK_SECONDS = 0.25, 5
POLL_SECONDS = 0.02

# A row of SHOW SERVERS.
Server = dict[str, Any]


def main() -> None:
    console = Console(dbname="pgbouncer")
    try:
        if sys.argv[1:] == ["--reload"]:
            reload(console)
        elif sys.argv[1:] == ["--reset"]:
            with console.without_new_logins():
                console.set_lifetime(LIFETIME)
        else:
            reconnect(console, set(sys.argv[1:]), is_for_all=sys.stdin.readline(16) == "all\n")
    except NoAnswer as error:
        sys.exit(f"PgBouncer's console: {error}")


def reconnect(console: Console, replicas: set[str], *, is_for_all: bool) -> None:
    """Send RECONNECT for each pool as soon as it has no login, unless its old connections are gone by then."""
    began = time.monotonic()
    servers = [server for server in console.servers() if is_for_all or server["database"] in replicas]
    # A login to a replica may have gone to one that is out of rotation. A login to the primary waits for the right one.
    old = {server["id"] for server in servers if server["database"] in replicas or not is_login(server)}
    first_logins = {server["id"] for server in servers if is_login(server)}
    is_lifetime_short = False
    while True:
        seconds = time.monotonic() - began
        with console.without_new_logins():
            servers = console.servers()
            pending = pools(server for server in servers if server["id"] in old and not server["close_needed"])
            waiting = pools(server for server in servers if is_login(server)) & pending
            slow = pools(server for server in servers if is_login(server) and server["id"] in first_logins) & pending
            if seconds > STUCK_SECONDS:
                waiting -= slow & replicas
            if seconds > LOGIN_SECONDS:
                waiting = set()
            for database in sorted(pending - waiting):
                console.execute(f'RECONNECT "{database}"')
        # Until there is a primary, no transaction may begin on an old connection. The lifetime closes them, and spares
        # the login. Pools to replicas have a lifetime of their own.
        is_held = seconds > HELD_SECONDS and bool((slow & waiting) - replicas)
        if is_held or is_lifetime_short:
            console.set_lifetime(0 if is_held else LIFETIME)
        is_lifetime_short = is_held
        if not waiting:
            return
        time.sleep(POLL_SECONDS)


def reload(console: Console) -> None:
    """Sends RELOAD when no server connection is logging in, or after LOGIN_SECONDS at the latest."""
    deadline = time.monotonic() + LOGIN_SECONDS
    while True:
        with console.without_new_logins():
            if not any(map(is_login, console.servers())) or time.monotonic() > deadline:
                console.execute("RELOAD")
                return
        time.sleep(POLL_SECONDS)


def is_login(server: Server) -> bool:
    return bool(server["state"] == "new")


def pools(servers: Iterator[Server]) -> set[str]:
    """Returns the databases to which these server connections belong."""
    return {server["database"] for server in servers}


class Console(Client):
    """PgBouncer's console. PGHOST and PGPORT name its socket."""

    def servers(self) -> list[Server]:
        """Returns PgBouncer's server connections, from SHOW SERVERS."""
        return self.records("SHOW SERVERS")

    def set_lifetime(self, seconds: int) -> None:
        self.execute(f"SET server_lifetime = {seconds}")

    @contextmanager
    def without_new_logins(self) -> Iterator[None]:
        """Keep each pool that has a connection from opening another, between a look at the pools and a command."""
        folder = os.open(os.environ["PGHOST"], os.O_RDONLY)
        try:
            # Otherwise the first of two runs would lift the limit for both.
            fcntl.flock(folder, fcntl.LOCK_EX)
            self.execute("SET max_db_connections = 1")
            try:
                yield
            finally:
                self.execute("SET max_db_connections = 0")
        finally:
            os.close(folder)
