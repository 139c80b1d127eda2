#!/usr/bin/python3 -I
# managed by colonnade: change colonnade.toml and apply, not this file
"""reconnect DATABASE...: PgBouncer closes its server connections, each when its transaction has ended.

Those of all databases if the first line of standard input is `all`.
"""

from __future__ import annotations

import sys
import time
from typing import Any

LOGIN_SECONDS = 5
"""An overloaded replica takes seconds to fill a pool. A login that takes longer is given up."""


def await_logins(cursor: Any, database: str, deadline: float) -> None:
    """RECONNECT counts a login in progress as failed, and PgBouncer then refuses queries until one has succeeded."""
    while time.monotonic() < deadline:
        cursor.execute("SHOW POOLS")
        logins = [column.name for column in cursor.description].index("sv_login")
        if not any(pool[0] == database and pool[logins] for pool in cursor.fetchall()):
            return
        time.sleep(0.02)


def main() -> None:
    import psycopg2  # Only servers have it.

    is_for_all = sys.stdin.readline(16) == "all\n"
    deadline = time.monotonic() + LOGIN_SECONDS
    try:
        console = psycopg2.connect(dbname="pgbouncer")
        console.autocommit = True
        cursor = console.cursor()
        if is_for_all:
            # At once: during a failover or switchover no login completes.
            cursor.execute("RECONNECT")
            return
        for database in sys.argv[1:]:
            await_logins(cursor, database, deadline)
            cursor.execute(f'RECONNECT "{database}"')
    except psycopg2.Error as error:
        sys.exit(f"PgBouncer did not reconnect: {error}")


if __name__ == "__main__":
    main()
