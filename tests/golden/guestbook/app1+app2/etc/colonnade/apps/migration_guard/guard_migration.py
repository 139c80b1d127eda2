# managed by colonnade: change colonnade.toml and apply, not this file
"""guard_migration APP SOCKET: runs beside one run of a migration, whose connections arrive at the socket.

If the migration waits for a lock while others wait for the migration, the guard cancels it, but only if a second run
can repeat nothing. When the guard stops, it ends the migration's processes in PostgreSQL.

It prints a line of JSON for each event: `waits`, `cancelled`, and at last `ended`. docs/design/connections.md
"""

from __future__ import annotations

import asyncio
import json
import os
import signal
import socket
import sys
from contextlib import suppress
from pathlib import Path
from typing import Any

from .migration_ledger import SHOWN
from .migration_relay import Relay

POLL_SECONDS = 0.2
# A visitor's query waits for so long, and for one poll more.
PATIENCE = 1.5
# Ordinary transactions release their locks sooner.
SHORT = 0.5
# For a login, and for a query. The unit's TimeoutStopSec has room for those of the guard's end.
TIMEOUT_SECONDS = 5
NAME = "colonnade migration guard"

WAITS = r"""
SELECT
    a.pid,
    a.query,
    queued.waited AS others_waited,
    queued.statements AS held_up,
    extract(EPOCH FROM clock_timestamp() - l.waitstart)::float AS waited,
    exists(
        SELECT 1 FROM pg_locks AS h
        WHERE
            h.pid = a.pid AND h.granted AND h.locktype = 'relation'
            AND h.mode = 'AccessExclusiveLock'
    ) AS blocks_replicas,
    (SELECT
        json_agg(
            json_build_object(
                'pid', b.pid, 'user', coalesce(b.usename::text, b.backend_type),
                'state', b.state, 'since', extract(EPOCH FROM coalesce(b.xact_start, b.backend_start)),
                'statement', left(b.query, 200)
            ) ORDER BY b.xact_start
        )
    FROM pg_stat_activity AS b
    WHERE b.pid = any(pg_blocking_pids(a.pid))) AS blockers
FROM pg_stat_activity AS a
INNER JOIN pg_locks AS l ON a.pid = l.pid AND NOT l.granted
CROSS JOIN
    LATERAL (
        SELECT
            max(extract(EPOCH FROM clock_timestamp() - w.waitstart))::float AS waited,
            array_agg(left(q.query, 200) ORDER BY w.waitstart) AS statements
        FROM pg_locks AS w LEFT JOIN pg_stat_activity AS q ON w.pid = q.pid
        WHERE
            NOT w.granted AND w.mode <> 'ShareUpdateExclusiveLock' AND w.locktype NOT IN ('advisory', 'virtualxid')
            AND a.pid = any(pg_blocking_pids(w.pid))
    ) AS queued
WHERE a.pid = any(%(pids)s) AND l.waitstart IS NOT NULL
"""
# Without pg_locks, which briefly stops all who take a lock.
WAITING = "SELECT pid FROM pg_stat_activity WHERE pid = any(%(pids)s) AND wait_event_type = 'Lock'"
WRITERS = r"""
-- The functions and relations through which a SELECT can write. Objects of users have an OID of 16384 or more.
SELECT p.proname AS writer
FROM pg_proc AS p INNER JOIN pg_language AS l ON p.prolang = l.oid
WHERE
    -- A function that is not volatile can still call one that is.
    (p.provolatile = 'v' OR (p.oid >= 16384 AND l.lanname NOT IN ('c', 'internal')))
    AND p.prorettype NOT IN ('trigger'::regtype, 'event_trigger'::regtype, 'tsm_handler'::regtype)
    AND (p.oid >= 16384 OR p.proname !~ '^(pg_(try_)?advisory_|pg_sleep|set_config|clock_timestamp|pg_is_in_recovery)')
UNION
SELECT c.relname AS writer FROM pg_class AS c
WHERE c.oid >= 16384 AND (c.relkind IN ('v', 'f') OR c.relrowsecurity)
"""
END = r"""
-- Ends the processes of this app's migration from this server: they have the guard's certificate, but not its name.
SELECT pg_terminate_backend(a.pid, 2000) AS has_ended
FROM pg_stat_activity AS a INNER JOIN pg_stat_ssl AS s ON a.pid = s.pid
WHERE
    a.usename = %(app)s AND a.application_name <> current_setting('application_name')
    AND s.client_dn = (
        SELECT own.client_dn FROM pg_stat_ssl AS own
        WHERE own.pid = pg_backend_pid()
    )
"""


class Database:
    """A connection that is made again after a failure."""

    def __init__(self, **login: str) -> None:
        self._login = {**login, "application_name": NAME}
        self._connection: Any = None

    async def rows(self, statement: str, **values: object) -> list[dict[str, Any]] | None:
        """Runs the statement. Returns None if PostgreSQL does not answer."""
        return await asyncio.to_thread(self._rows, statement, values)

    def _rows(self, statement: str, values: dict[str, object]) -> list[dict[str, Any]] | None:
        import psycopg2.extras  # Only servers have it.

        # The first attempt may find a connection that a failover has closed.
        for _ in range(2 if self._connection else 1):
            try:
                if not self._connection:
                    options = f"-c statement_timeout={TIMEOUT_SECONDS}s -c search_path=pg_catalog"
                    self._connection = psycopg2.connect(connect_timeout=TIMEOUT_SECONDS, options=options, **self._login)
                    self._connection.autocommit = True
                with self._connection.cursor(cursor_factory=psycopg2.extras.RealDictCursor) as cursor:
                    cursor.execute(statement, values)
                    return list(cursor.fetchall())
            except psycopg2.Error as error:
                print(f"no answer from the primary: {error}", file=sys.stderr, flush=True)
                self._connection = None
        return None


def holds_others_up(wait: dict[str, Any]) -> bool:
    """Who waits on a replica is not seen from here. Replicas take each exclusive lock that the migration has got."""
    longest = max(wait["others_waited"] or 0, wait["waited"] if wait["blocks_replicas"] else 0)
    return bool(wait["waited"] >= SHORT and longest >= PATIENCE)


def report(event: str, **fields: Any) -> None:
    print(json.dumps({"event": event, **fields}), flush=True)


class Guard:
    def __init__(self, app: str) -> None:
        self.app, self.relay = app, Relay()
        self.cluster, self.own_database = Database(), Database(user=app, dbname=app)
        self._named: set[tuple] = set()

    async def watch(self, stopping: asyncio.Event) -> None:
        # Connects now: visitors who queue behind the migration can use up the app's connections.
        await self.own_database.rows("SELECT 1")
        while not stopping.is_set():
            for wait in await self._waits():
                await self._judge(wait)
            with suppress(TimeoutError):
                await asyncio.wait_for(stopping.wait(), POLL_SECONDS)

    async def end(self) -> None:
        """Reports whether PostgreSQL has ended the migration's work, and what a second run could repeat."""
        self.relay.stop()
        is_over = await self._end_processes()
        report("ended", unrecorded=await self._unrecorded(), is_over=is_over)

    async def _waits(self) -> list[dict[str, Any]]:
        waiting = await self.cluster.rows(WAITING, pids=self.relay.pids) if self.relay.pids else None
        if not waiting:
            return []
        return await self.cluster.rows(WAITS, pids=[row["pid"] for row in waiting]) or []

    async def _judge(self, wait: dict[str, Any]) -> None:
        fields = {"statement": wait["query"][:SHOWN], "blockers": wait["blockers"]}
        if not holds_others_up(wait):
            if wait["waited"] >= 2 * PATIENCE:
                self._report_once(**fields)
        elif unrecorded := await self._unrecorded():
            self._report_once(**fields, unrecorded=unrecorded, held_up=wait["held_up"])
        elif not self.relay.is_stopped:
            # No other task has run since the ledger was read, so PostgreSQL has got nothing more.
            self.relay.stop()
            # A deploy key's older colonnade reads is_undone.
            report("cancelled", **fields, is_undone=True)
            await self._end_processes()

    def _report_once(self, **fields: Any) -> None:
        """Reports each blocker when the migration waits for it, and again when that holds others up."""
        names = {(blocker["pid"], blocker["since"], "held_up" in fields) for blocker in fields["blockers"] or ()}
        if names - self._named:
            self._named |= names
            report("waits", **fields)

    async def _unrecorded(self) -> str:
        """Returns a statement that a second run could repeat, or nothing."""
        if write := self.relay.unrecorded().write:
            return write
        writers = await self.own_database.rows(WRITERS)
        return self.relay.unrecorded().suspect(None if writers is None else [row["writer"] for row in writers])

    async def _end_processes(self) -> bool:
        """Returns whether none is left."""
        await self.cluster.rows(END, app=self.app)
        return await self.cluster.rows(END, app=self.app) == []


def notify_systemd() -> None:
    """Lets the migration's unit start."""
    if path := os.environ.get("NOTIFY_SOCKET"):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as connection:
            connection.sendto(b"READY=1", path)


async def main(app: str, path: str) -> None:
    guard, stopping = Guard(app), asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stopping.set)
    await asyncio.start_unix_server(guard.relay.accept, path)
    notify_systemd()
    try:
        await guard.watch(stopping)
    finally:
        await guard.end()


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
