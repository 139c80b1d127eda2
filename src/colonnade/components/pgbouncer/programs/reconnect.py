#!/usr/bin/python3 -I
# managed by colonnade: change colonnade.toml and apply, not this file
"""reconnect DATABASE...: PgBouncer closes its server connections, each when its transaction has ended.

Those of all databases if the first line of standard input is `all`.
"""

from __future__ import annotations

import sys


def main() -> None:
    import psycopg2  # Only servers have it.

    is_for_all = sys.stdin.readline(16) == "all\n"
    commands = ["RECONNECT"] if is_for_all else [f'RECONNECT "{database}"' for database in sys.argv[1:]]
    try:
        console = psycopg2.connect(dbname="pgbouncer")
        console.autocommit = True
        for command in commands:
            console.cursor().execute(command)
    except psycopg2.Error as error:
        sys.exit(f"PgBouncer did not reconnect: {error}")


if __name__ == "__main__":
    main()
