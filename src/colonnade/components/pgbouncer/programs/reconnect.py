#!/usr/bin/python3 -I
# managed by colonnade: change colonnade.toml and apply, not this file
"""reconnect DATABASE...: PgBouncer closes its server connections, each when its transaction has ended."""

from __future__ import annotations

import sys


def main() -> None:
    import psycopg2  # Only servers have it.

    try:
        console = psycopg2.connect(dbname="pgbouncer")
        console.autocommit = True
        for database in sys.argv[1:]:
            console.cursor().execute(f'RECONNECT "{database}"')
    except psycopg2.Error as error:
        sys.exit(f"PgBouncer did not reconnect: {error}")


if __name__ == "__main__":
    main()
