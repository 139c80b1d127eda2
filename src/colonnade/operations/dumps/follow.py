"""Copies a running database by logical replication, so that an app can move in without a long pause."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Awaitable, Callable
from dataclasses import replace

from colonnade.errors import UserError
from colonnade.model.progress import Log, server_lines
from colonnade.model.scripts import sql_script
from colonnade.operations.dumps.ask_database import Database, old_database, site_database
from colonnade.operations.dumps.dump_import import Import
from colonnade.operations.dumps.follow_checks import PUBLICATION, SEQUENCES, count_all, lacking, left_behind, surplus
from colonnade.operations.dumps.new_database import subscription
from colonnade.operations.dumps.room import Room
from colonnade.operations.dumps.sources import Source
from colonnade.operations.operator import Operator
from colonnade.operations.sequences.targets import SET_SEQUENCES
from colonnade.remote.connection import Remote
from colonnade.remote.waiting import Wait

# Seconds until what was written last has arrived; the writes to the old database have stopped by then.
CATCH_UP = 120.0
SUBSCRIBE = sql_script("operations/dumps", "subscribe")
HAS_REACHED, HAS_LATER_COMMIT = (
    sql_script("operations/dumps", "has-reached"),
    sql_script("operations/dumps", "has-later-commit"),
)
COPIED = "SELECT count(*) FILTER (WHERE srsubstate = 'r') || ' of ' || count(*) FROM pg_subscription_rel"
IS_FOLLOWING = "SELECT count(*) > 0 FROM pg_subscription WHERE subname = :'name'"
STOP_WRITES = "stop the writes to the old database, then run it again"


async def follow(
    primary: Remote, room: Room, planned: Import, tables: str, empty_cache: Callable[[], Awaitable[None]], log: Log
) -> None:
    """Copies the schema, then begins to copy the rows. `tables` is what `require_followable` has returned."""
    app, source = planned.app.name, planned.source
    await replace(planned, source=source.of_schema()).run(primary, room, empty_cache, log)
    old = old_database(primary, source)
    await old.ask(f"DROP PUBLICATION IF EXISTS {PUBLICATION}; CREATE PUBLICATION {PUBLICATION} {tables}")
    names = {"PGDATABASE": "dbname"}
    options = {names.get(key, key.removeprefix("PG").lower()): value for key, value in source.variables}
    connection = " ".join(f"{key}={_quoted(value)}" for key, value in options.items())
    await site_database(primary, app).ask(SUBSCRIBE, name=subscription(app), connection=connection)


async def copied(primary: Remote, app: str) -> str:
    """Returns how many tables are complete, like `3 of 12`."""
    return await site_database(primary, app).ask(COPIED)


async def finish(primary: Remote, app: str, source: Source, operator: Operator, *, yes: bool) -> None:
    """Compares both databases, completes this one and separates them. After a UserError, this one still follows."""
    old, new, name = old_database(primary, source), site_database(primary, app), subscription(app)
    if await new.ask(IS_FOLLOWING, name=name) != "t":
        raise UserError(app, "follows no database", "to begin, run the command without --finish")
    log = operator.log
    extra_rows = await _compare(old, new, name, log)
    for warning in (*await left_behind(old), *(f"more rows here in {table}" for table in extra_rows)):
        log(f"warning: {warning}")
    if extra_rows and not yes:
        await operator.ask("Keep these rows, and stop following?")
    await new.ask(SET_SEQUENCES, sequences=json.dumps(await old.records(SEQUENCES)))
    if views := (await old.relations()).filled_views:
        log(f"refreshes materialized views: {', '.join(views)}")
        await new.refresh_views(views)
    await new.ask('DROP SUBSCRIPTION :"name"', name=name)
    await old.ask(f"DROP PUBLICATION {PUBLICATION}")


async def _compare(old: Database, new: Database, name: str, log: Log) -> list[str]:
    """Returns the tables with more rows here. Raises UserError if data is missing, or the old one is written to."""
    end = await _catch_up(old, new, name, log)
    log("counts the rows of both databases")
    there, here = await asyncio.gather(count_all(old), count_all(new))
    await _catch_up(old, new, name, log)
    if await new.ask(HAS_LATER_COMMIT, name=name, position=end) == "t":
        raise UserError(old.name, "is still written to, so it is still followed", STOP_WRITES)
    if missing := list(lacking(there, here)):
        hint = "copy that by hand and run it again, or begin anew without --finish"
        raise UserError(
            old.name, "has data that is missing here; it is still followed", hint, detail="\n".join(missing)
        )
    log(f"nothing is missing of {sum(table.rows for table in there.values()):,} rows")
    return surplus(there, here)


async def _catch_up(old: Database, new: Database, name: str, log: Log) -> str:
    """Waits until all that the old database has written so far has arrived, and returns that position."""
    end, wait = await old.ask("SELECT pg_current_wal_lsn()"), Wait(CATCH_UP, 0.5, server_lines(log))
    while True:
        has_reached = await new.ask(HAS_REACHED, name=name, position=end) == "t"
        done, _, tables = (await new.ask(COPIED)).partition(" of ")
        if has_reached and done == tables:
            return end
        problem = f"{done} of {tables} tables are copied, and the rest has not arrived"
        hint = f"{STOP_WRITES}; PostgreSQL's errors are in colonnade logs --unit patroni"
        await wait.pause_or_raise(UserError(old.name, problem, hint))


def _quoted(value: str) -> str:
    """Quote a value for a connection string of libpq."""
    escaped = value.replace("\\", "\\\\").replace("'", "\\'")
    return f"'{escaped}'"
