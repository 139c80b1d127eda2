"""Saves an app's database to a file: from a replica if that has all rows, and otherwise from the primary."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

from colonnade.components.pgbackrest.api import COPY_SOCKETS
from colonnade.errors import UserError
from colonnade.model.progress import Log, server_lines, silent
from colonnade.model.scripts import sql_script
from colonnade.operations.dumps.ask_database import Database, Relations, site_database
from colonnade.operations.dumps.sources import export_command
from colonnade.operations.dumps.table_names import TableName, find_table
from colonnade.remote.connection import Remote
from colonnade.remote.waiting import Count, Wait, counting_bytes

CATCH_UP = 10.0
"""Seconds in which the replica must replay what the primary had written when the export began."""
HAS_REPLAYED = "SELECT pg_last_wal_replay_lsn() >= :'position'"
NEXT_MESSAGE = 35.0
"""Seconds. A replica asks an idle primary for a message after half of `wal_receiver_timeout`."""
SENT_SINCE = "SELECT latest_end_lsn FROM pg_stat_wal_receiver WHERE last_msg_send_time > :'since'"
TABLE_NAMES = sql_script("operations/dumps", "table-names")
MORE_LOCKS = (
    "raise max_locks_per_transaction in [postgres] settings, and apply; or export from a copy, which has locks for all "
    "tables: colonnade restore --beside --to 1min, then colonnade db export --beside"
)


async def export(primary: Remote | None, replica: Remote, app: str, target: Path, log: Log) -> None:
    """Writes the target only once the dump is complete. On a site of one server, `replica` is the primary."""
    with _written_at_once(target) as part, counting_bytes(server_lines(log), app, "the dump") as count:
        if not primary:
            log(f"reads from {replica.server.name}, once it has heard from the primary and has all its commits")
            await _require_all_rows(replica, app)
            await _dump(replica, app, part, count)
        elif replica.server == primary.server:
            await _dump(primary, app, part, count)
        elif reason := await _try_replica(primary, replica, app, part, count):
            log(f"reads from the primary {primary.server.name}: {reason}")
            await _dump(primary, app, part, count)


async def export_copy(remote: Remote, app: str, tables: Sequence[str], target: Path, log: Log) -> None:
    """Saves the app's database of the copy beside, or only these tables with their partitions."""
    copy, _ = await open_copy(remote, app, log)
    known = [TableName(*fields) for fields in await copy.records(TABLE_NAMES)] if tables else []
    chosen = [find_table(typed, known) for typed in tables]
    if chosen:
        log(f"exports {', '.join(map(str, chosen))}")
    options = ["--strict-names", *(f"--table-and-children={table.quoted}" for table in chosen)]
    with _written_at_once(target) as part, counting_bytes(server_lines(log), app, "the dump") as count:
        await save_dump(remote, f"{export_command(app, COPY_SOCKETS)} {shlex.join(options)}", part, count)


def copy_database(remote: Remote, name: str) -> Database:
    """Returns a database of the copy beside, as the superuser sees it."""
    running = site_database(remote, name)
    return replace(running, command=f"{running.command} -h {COPY_SOCKETS}")


async def open_copy(remote: Remote, app: str, log: Log) -> tuple[Database, Relations]:
    """Returns the app's database of the copy beside, and warns of the rows that the copy lacks."""
    copy = copy_database(remote, app)
    relations = await copy.relations()
    if relations.unlogged:
        log(f"warning: backups have no data of what is unlogged: {', '.join(relations.unlogged)}")
    return copy, relations


@contextmanager
def _written_at_once(target: Path) -> Iterator[Path]:
    """Yields a private file, which becomes the target if the block succeeds."""
    part = target.with_name(f".{target.name}.part")
    try:
        part.touch(mode=0o600)
        yield part
        part.replace(target)
    except OSError as error:
        raise UserError(str(target), f"was not written: {error.strerror or error}") from error
    finally:
        part.unlink(missing_ok=True)


async def _try_replica(primary: Remote, replica: Remote, app: str, file: Path, count: Count) -> str:
    """Returns why the replica gave no complete dump, or nothing if the file has one."""
    database, name = site_database(primary, app), replica.server.name
    # On a replica, pg_dump leaves their contents out and succeeds.
    if unlogged := (await database.relations()).unlogged:
        return f"replicas have no data of what is unlogged: {', '.join(unlogged)}"
    position, wait = await database.ask("SELECT pg_current_wal_lsn()"), Wait(CATCH_UP, 0.2)
    try:
        while await site_database(replica, "postgres").ask(HAS_REPLAYED, position=position) != "t":
            if not await wait.pause():
                return f"{name} lacks the newest commits"
        await _dump(replica, app, file, count)
    except UserError as error:
        # Usually a conflict with recovery: the primary has taken an exclusive lock on a table.
        return f"the export failed on {name}: {' '.join(error.detail.split()) or error.problem}"
    return ""


async def _require_all_rows(replica: Remote, app: str) -> None:
    """Raises UserError unless the replica's own stream shows that it has all that was committed before the call."""
    database, name, hint = site_database(replica, "postgres"), replica.server.name, "colonnade status"
    since, position, wait = await database.ask("SELECT now()"), "", Wait(NEXT_MESSAGE + CATCH_UP, 0.5)
    while True:
        position = position or await database.ask(SENT_SINCE, since=since)
        if position and await database.ask(HAS_REPLAYED, position=position) == "t":
            break
        await wait.pause_or_raise(UserError(name, "may lack the newest commits, and no primary can be asked", hint))
    if unlogged := (await site_database(replica, app).relations()).unlogged:
        problem = f"has no data of what is unlogged ({', '.join(unlogged)}), and no primary can be asked"
        raise UserError(name, problem, hint)


async def _dump(remote: Remote, app: str, file: Path, count: Count) -> None:
    await save_dump(remote, export_command(app), file, count)


async def save_dump(remote: Remote, command: str, file: Path, count: Count = silent) -> None:
    """Writes the output of a pg_dump into the file. Raises UserError with what pg_dump says."""
    status, errors = await remote.save(command, file, count)
    if status:
        detail = errors.decode(errors="replace")
        hint = MORE_LOCKS if "max_locks_per_transaction" in detail else ""
        raise UserError(remote.server.name, "the database could not be read", hint, detail=detail)
