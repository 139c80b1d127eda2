#!/usr/bin/python3 -I
# managed by colonnade: change colonnade.toml and apply, not this file
"""guard-migration APP: cancels the statement of a migration that waits for a lock while others wait for the migration.

A migration that holds up nobody may wait. Prints a line of JSON for each session that blocks it, and for each cancel.
`lock_timeout` would also end CREATE INDEX CONCURRENTLY, and a tool that waits for its own advisory lock.
"""

from __future__ import annotations

import json
import sys
import time
from contextlib import closing
from pathlib import Path
from typing import Any

POLL_SECONDS = 0.2
# A visitor's query waits for so long, and for one poll more.
PATIENCE = 1.5
# Ordinary transactions release their locks sooner.
SHORT = 0.5

WAITS = Path(__file__).with_name("lock-waits.sql").read_text()
# Without pg_locks, which briefly stops all who take a lock.
WAITING = Path(__file__).with_name("waiting-migrations.sql").read_text()


def holds_others_up(wait: dict[str, Any]) -> bool:
    """Who waits on a replica is not seen from here. Replicas take each exclusive lock that the migration has got."""
    longest = max(wait["others_waited"] or 0, wait["waited"] if wait["blocks_replicas"] else 0)
    return bool(wait["waited"] >= SHORT and longest >= PATIENCE)


def report(**fields: Any) -> None:
    print(json.dumps(fields), flush=True)


def cancel(cursor: Any, wait: dict[str, Any]) -> None:
    """Reports first: the migration may end at once, and this unit with it."""
    report(event="cancelled", statement=wait["query"][:200], is_undone=wait["is_in_block"], blockers=wait["blockers"])
    cursor.execute("SELECT pg_cancel_backend(%s)", (wait["pid"],))
    # With the extended protocol a statement on its own also starts after its transaction. It leaves the session idle.
    for _ in range(100):
        cursor.execute("SELECT state, query FROM pg_stat_activity WHERE pid = %s", (wait["pid"],))
        now = cursor.fetchone()
        if not now or now["query"] != wait["query"] or now["state"] != "active":
            break
    if now and (now["state"], now["query"]) == ("idle", wait["query"]):
        report(event="cancelled", statement=wait["query"][:200], is_undone=False, blockers=wait["blockers"])


def watch(cursor: Any, app: str) -> None:
    named: set[tuple[int, float]] = set()
    while True:
        cursor.execute(WAITING, {"app": app})
        if waiting := [row["pid"] for row in cursor.fetchall()]:
            cursor.execute(WAITS, {"pids": waiting})
        for wait in cursor.fetchall():
            blockers = {(blocker["pid"], blocker["since"]) for blocker in wait["blockers"] or ()}
            if holds_others_up(wait):
                cancel(cursor, wait)
            elif wait["waited"] >= 2 * PATIENCE and blockers - named:
                named |= blockers
                report(event="waits", statement=wait["query"][:200], blockers=wait["blockers"])
        time.sleep(POLL_SECONDS)


def main(app: str) -> None:
    import psycopg2.extras  # Only servers have it.

    while True:
        try:
            with closing(psycopg2.connect(cursor_factory=psycopg2.extras.RealDictCursor)) as connection:
                connection.autocommit = True
                watch(connection.cursor(), app)
        except psycopg2.OperationalError as error:
            print(f"no connection to the primary: {error}", file=sys.stderr, flush=True)
            time.sleep(1)


if __name__ == "__main__":
    main(sys.argv[1])
