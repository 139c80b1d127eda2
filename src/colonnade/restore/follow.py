"""An app moves in without a pause: its database follows the old one by logical replication until both are equal."""

from __future__ import annotations

import shlex
from dataclasses import replace

from colonnade.components.shared.postgres.paths import AS_POSTGRES
from colonnade.components.shared.postgres.psql import PSQL, psql, with_values
from colonnade.errors import UserError
from colonnade.model.progress import Log
from colonnade.model.scripts import sql_script
from colonnade.remote.connection import Remote
from colonnade.remote.waiting import Wait
from colonnade.restore.dump_import import Import, subscription
from colonnade.restore.dumps import Source, with_variables

# Also in subscribe.sql.
PUBLICATION = "colonnade"
# Seconds until what was written last has arrived; the writes to the old database have stopped by then.
CATCH_UP = 120.0
SEQUENCES, SUBSCRIBE = sql_script("restore", "sequence-values"), sql_script("restore", "subscribe")
TABLES, HAS_REACHED = sql_script("restore", "published-tables"), sql_script("restore", "has-reached")
INSTEAD = "or stop the writes: colonnade db import"
COPIED = "SELECT count(*) FILTER (WHERE srsubstate = 'r') || ' of ' || count(*) FROM pg_subscription_rel"


async def follow(primary: Remote, planned: Import, log: Log) -> None:
    """Copies the schema, then begins to copy the rows."""
    app, source = planned.app.name, planned.source
    await _require_replication(primary, source)
    await _require_keys(primary, source)
    tables = await published_tables(primary, source)
    await replace(planned, source=source.of_schema()).run(primary, log)
    await _old(primary, source, f"DROP PUBLICATION IF EXISTS {PUBLICATION}")
    await _old(primary, source, f"CREATE PUBLICATION {PUBLICATION} {tables}")
    names = {"PGDATABASE": "dbname"}
    options = {names.get(key, key.removeprefix("PG").lower()): value for key, value in source.variables}
    connection = " ".join(f"{key}={_quoted(value)}" for key, value in options.items())
    await _run_on_primary(primary, app, SUBSCRIBE, name=subscription(app), connection=connection)


async def _require_replication(primary: Remote, source: Source) -> None:
    """UserError if the old server, or its user, cannot send what is written."""
    if await _old(primary, source, "SHOW wal_level") != "logical":
        hint = f"ALTER SYSTEM SET wal_level = logical there, and restart it; {INSTEAD}"
        raise UserError(source.name, "cannot be followed: its wal_level is not logical", hint)
    try:
        await _old(primary, source, "IDENTIFY_SYSTEM", "replication=database")
    except UserError as error:
        problem = "cannot be followed: its user may not replicate"
        hint = f"ALTER ROLE … REPLICATION there, or on Amazon RDS GRANT rds_replication TO …; {INSTEAD}"
        raise UserError(source.name, problem, hint, detail=error.detail) from None


async def _require_keys(primary: Remote, source: Source) -> None:
    """PostgreSQL refuses to change rows of a published table that it cannot identify: the old site would fail."""
    if tables := await _old(primary, source, TABLES, without_key="true"):
        hint = f"ALTER TABLE … REPLICA IDENTITY FULL there, or add primary keys; {INSTEAD}"
        raise UserError(source.name, f"cannot be followed: tables without a primary key: {tables}", hint)


async def published_tables(primary: Remote, source: Source) -> str:
    """All of them, as CREATE PUBLICATION takes them from this user. UserError if it takes none."""
    # Providers have roles of their own that may do what only superusers may elsewhere: trying is the only way to know.
    for tables in ("FOR ALL TABLES", f"FOR TABLE {await _old(primary, source, TABLES, without_key='false')}"):
        try:
            await _old(primary, source, f"BEGIN; CREATE PUBLICATION {PUBLICATION}_trial {tables}; ROLLBACK")
            return tables
        except UserError as error:
            detail = error.detail
    hint = f"name a superuser, or the owner of all tables, in the URL; {INSTEAD}"
    raise UserError(source.name, "cannot be followed: its user may not publish all tables", hint, detail=detail)


async def copied(primary: Remote, app: str) -> str:
    """How many tables are complete, like `3 of 12`."""
    return await _run_on_primary(primary, app, COPIED)


async def finish(primary: Remote, app: str, source: Source) -> None:
    """Once nothing is written to the old database any more: both are equal, and separate."""
    end = await _old(primary, source, "SELECT pg_current_wal_lsn()")
    name, wait = subscription(app), Wait(CATCH_UP, 0.5)
    while True:
        has_reached = await _run_on_primary(primary, app, HAS_REACHED, name=name, position=end) == "t"
        tables = await copied(primary, app)
        if has_reached and _is_complete(tables):
            break
        problem = f"{tables} tables are copied, and the rest has not arrived"
        await wait.pause_or_raise(
            UserError(source.name, problem, "stop the writes to the old database, then run it again")
        )
    await _run_on_primary(primary, app, await _old(primary, source, SEQUENCES))
    await _run_on_primary(primary, app, 'DROP SUBSCRIPTION :"name"', name=name)
    await _old(primary, source, f"DROP PUBLICATION {PUBLICATION}")


def _is_complete(copied: str) -> bool:
    """Of `3 of 12`. Without any table there was nothing to follow."""
    done, _, tables = copied.partition(" of ")
    return done == tables != "0"


def _quoted(value: str) -> str:
    """As libpq reads it in a connection string."""
    escaped = value.replace("\\", "\\\\").replace("'", "\\'")
    return f"'{escaped}'"


async def _old(primary: Remote, source: Source, statement: str, options: str = "", /, **values: str) -> str:
    """On the old database. `options` are more of libpq's."""
    words = f"{AS_POSTGRES} /bin/sh -c {shlex.quote(with_variables(f'{PSQL} {options}'))}"
    return await _answer(primary, words, source.head + with_values(statement, **values), source.name)


async def _run_on_primary(primary: Remote, app: str, statement: str, /, **values: str) -> str:
    return await _answer(primary, psql(app), with_values(statement, **values), primary.server.name)


async def _answer(remote: Remote, words: str, stdin: bytes, where: str) -> str:
    status, output, errors = await remote.run(words, stdin)
    if status:
        raise UserError(where, "PostgreSQL refuses", detail=errors.decode(errors="replace"))
    return output.decode().strip()
