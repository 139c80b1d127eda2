"""guard_migration APP SOCKET: runs beside one run of a migration, whose connections arrive at the socket.

If the migration waits for a lock while others wait for the migration, the guard cancels it, but only if a second run
can repeat nothing. When the guard stops, it ends the migration's processes in PostgreSQL.

It prints a line of JSON for each event: `waits`, `cancelled`, and at last `ended`. docs/design/connections.md
"""

from __future__ import annotations

import asyncio
import json
import signal
import time
from contextlib import suppress
from typing import Any

from colonnade.onhost.lib.own_files import read_sql
from colonnade.onhost.lib.role_names import reserve_of
from colonnade.onhost.lib.sessions import ending_sessions
from colonnade.onhost.lib.systemd import notify
from colonnade.onhost.programs.app.choose_role import choose_role
from colonnade.onhost.programs.app.guard_database import Database
from colonnade.onhost.programs.app.migration_ledger import SHOWN
from colonnade.onhost.programs.app.migration_relay import Relay

POLL_SECONDS = 0.2
# A visitor's query waits for so long, and for one poll more.
PATIENCE = 1.5
# Ordinary transactions release their locks sooner.
SHORT = 0.5

WAITS = read_sql(__name__, "lock-waits.sql")
# Without pg_locks, which briefly stops all who take a lock.
WAITING = "SELECT pid FROM pg_stat_activity WHERE pid = any(%(pids)s) AND wait_event_type = 'Lock'"
WRITERS = read_sql(__name__, "possible-writers.sql")
END = ending_sessions(read_sql(__name__, "end-migration.sql"), 2000)
# Seconds for which a process that commits is awaited.
COMMIT_SECONDS = 2


def holds_others_up(wait: dict[str, Any]) -> bool:
    """Returns whether visitors have waited too long behind the migration.

    Waits on a replica are not seen from here. Replicas take each exclusive lock that the migration has got.
    """
    longest = max(wait["others_waited"] or 0, wait["waited"] if wait["blocks_replicas"] else 0)
    return bool(wait["waited"] >= SHORT and longest >= PATIENCE)


def report(event: str, **fields: Any) -> None:
    """Prints an event of the guard as a line of JSON."""
    print(json.dumps({"event": event, **fields}), flush=True)


class Guard:
    def __init__(self, app: str, role: str, cluster: Database) -> None:
        self.app, self.relay = app, Relay(role)
        self.cluster, self.own_database = cluster, Database(user=role, dbname=app)
        self._named: set[tuple[object, ...]] = set()

    async def watch(self, stopping: asyncio.Event) -> None:
        """Polls the locks that the migration waits for, and acts on each wait, until `stopping` is set."""
        # Connects now: visitors who queue behind the migration can use up the app's connections.
        await self.own_database.rows("SELECT 1")
        while not stopping.is_set():
            for wait in await self._waits():
                await self._judge(wait)
            with suppress(TimeoutError):
                await asyncio.wait_for(stopping.wait(), POLL_SECONDS)

    async def end(self) -> None:
        """Ends the migration's work in PostgreSQL.

        Reports whether that succeeded, and what a second run could repeat.
        """
        self.relay.stop()
        is_over = await self._end_processes()
        report("ended", unrecorded=await self._unrecorded(), is_over=is_over)

    async def _waits(self) -> list[dict[str, Any]]:
        """Returns the migration's statements that wait for a lock, with their blockers."""
        waiting = await self.cluster.rows(WAITING, pids=self.relay.pids) if self.relay.pids else None
        if not waiting:
            return []
        return await self.cluster.rows(WAITS, pids=[row["pid"] for row in waiting]) or []

    async def _judge(self, wait: dict[str, Any]) -> None:
        """Cancels the migration if its wait holds others up and a second run is safe.

        Otherwise it may report the wait.
        """
        fields = {"statement": wait["query"][:SHOWN], "blockers": wait["blockers"]}
        if not holds_others_up(wait):
            if wait["waited"] >= 2 * PATIENCE:
                self._report_once(**fields)
        elif unrecorded := await self._unrecorded():
            self._report_once(**fields, unrecorded=unrecorded, held_up=wait["held_up"])
        elif not self.relay.is_stopped:
            # No other task has run since the ledger was read, so PostgreSQL has got nothing more.
            self.relay.stop()
            report("cancelled", **fields)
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
        roles = [self.app, reserve_of(self.app)]
        deadline = time.monotonic() + COMMIT_SECONDS
        while time.monotonic() < deadline:
            if all(row["has_ended"] for row in await self.cluster.rows(END, roles=roles) or ()):
                break
            await asyncio.sleep(POLL_SECONDS)
        return await self.cluster.rows(END, roles=roles) == []


async def guard_migration(app: str, path: str) -> None:
    """Relays the migration's connections from the socket `path`, and watches its locks until SIGTERM."""
    cluster, stopping = Database(), asyncio.Event()
    guard = Guard(app, await choose_role(cluster, app), cluster)
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stopping.set)
    await asyncio.start_unix_server(guard.relay.accept, path)
    # Lets the migration's unit start.
    notify()
    try:
        await guard.watch(stopping)
    finally:
        await guard.end()


def main(app: str, path: str) -> None:
    asyncio.run(guard_migration(app, path))
