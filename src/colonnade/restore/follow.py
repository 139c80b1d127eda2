"""An app moves in without a pause: its database follows the old one by logical replication until both are equal."""

from __future__ import annotations

import asyncio
import shlex
from time import monotonic

from colonnade.components.shared.postgres_paths import AS_POSTGRES, SOCKETS
from colonnade.errors import UserError
from colonnade.remote.connection import Remote
from colonnade.restore.dumps import Source, import_dump, with_variables

PUBLICATION = "colonnade"
# Seconds until what was written last has arrived; the writes to the old database have stopped by then.
CATCH_UP = 120.0
SEQUENCES = (
    "SELECT format('SELECT setval(%L, %s);', format('%I.%I', schemaname, sequencename), last_value)"
    " FROM pg_sequences WHERE last_value IS NOT NULL"
)
# The statement contains a password, and one that fails would be logged in full.
NOT_LOGGED = "SET log_min_error_statement = panic; SET log_statement = none; SET log_min_duration_statement = -1; "
# Those that FOR ALL TABLES would publish, but for what extensions bring here themselves.
TABLES = (
    "SELECT string_agg(c.oid::regclass::text, ', ') FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace"
    " WHERE relkind = 'r' AND relpersistence = 'p' AND nspname !~ '^pg_' AND nspname <> 'information_schema'"
    " AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')"
)
WITHOUT_KEY = TABLES + (
    " AND (relreplident = 'n' OR relreplident = 'd' AND NOT EXISTS"
    " (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary AND indimmediate))"
)
INSTEAD = "or stop the writes: colonnade db import"
COPIED = "SELECT count(*) FILTER (WHERE srsubstate = 'r') || ' of ' || count(*) FROM pg_subscription_rel"


async def follow(primary: Remote, app: str, source: Source) -> None:
    """Copies the schema, then begins to copy the rows."""
    await _require_replication(primary, source)
    await _require_keys(primary, source)
    tables = await published_tables(primary, source)
    await import_dump(primary, app, source.of_schema())
    await _old(primary, source, f"DROP PUBLICATION IF EXISTS {PUBLICATION}")
    await _old(primary, source, f"CREATE PUBLICATION {PUBLICATION} {tables}")
    # Of a copy that was begun before. Its tables are gone by now.
    await _run_on_primary(primary, app, f"DROP SUBSCRIPTION IF EXISTS {subscription(app)}")
    names = {"PGDATABASE": "dbname"}
    options = {names.get(key, key.removeprefix("PG").lower()): value for key, value in source.variables}
    connection = " ".join(f"{key}={_quoted(value)}" for key, value in options.items()).replace("'", "''")
    create = f"CREATE SUBSCRIPTION {subscription(app)} CONNECTION '{connection}' PUBLICATION {PUBLICATION}"
    await _run_on_primary(primary, app, f"{NOT_LOGGED}{create}")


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
    if tables := await _old(primary, source, WITHOUT_KEY):
        hint = f"ALTER TABLE … REPLICA IDENTITY FULL there, or add primary keys; {INSTEAD}"
        raise UserError(source.name, f"cannot be followed: tables without a primary key: {tables}", hint)


async def published_tables(primary: Remote, source: Source) -> str:
    """All of them, as CREATE PUBLICATION takes them from this user. UserError if it takes none."""
    # Providers have roles of their own that may do what only superusers may elsewhere: trying is the only way to know.
    for tables in ("FOR ALL TABLES", f"FOR TABLE {await _old(primary, source, TABLES)}"):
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
    reached = (
        f"SELECT latest_end_lsn >= '{end}' FROM pg_stat_subscription"  # noqa: S608
        f" WHERE relid IS NULL AND pid IS NOT NULL AND subname = '{subscription(app)[1:-1]}'"
    )
    deadline = monotonic() + CATCH_UP
    while await _run_on_primary(primary, app, reached) != "t" or not _is_complete(await copied(primary, app)):
        if monotonic() > deadline:
            problem = f"{await copied(primary, app)} tables are copied, and the rest has not arrived"
            raise UserError(source.name, problem, "stop the writes to the old database, then run it again")
        await asyncio.sleep(0.5)
    await _run_on_primary(primary, app, await _old(primary, source, SEQUENCES))
    await _run_on_primary(primary, app, f"DROP SUBSCRIPTION {subscription(app)}")
    await _old(primary, source, f"DROP PUBLICATION {PUBLICATION}")


def _is_complete(copied: str) -> bool:
    """Of `3 of 12`. Without any table there was nothing to follow."""
    done, _, tables = copied.partition(" of ")
    return done == tables != "0"


def _quoted(value: str) -> str:
    """As libpq reads it in a connection string."""
    escaped = value.replace("\\", "\\\\").replace("'", "\\'")
    return f"'{escaped}'"


def subscription(app: str) -> str:
    return f'"colonnade_{app}"'


async def _old(primary: Remote, source: Source, statement: str, options: str = "") -> str:
    """On the old database. `options` are more of libpq's."""
    words = f"{AS_POSTGRES} /bin/sh -c {shlex.quote(with_variables(f'psql -AtqX -v ON_ERROR_STOP=1 {options}'))}"
    return await _answer(primary, words, source.head + statement.encode(), source.name)


async def _run_on_primary(primary: Remote, app: str, statement: str) -> str:
    words = f"{AS_POSTGRES} psql -AtqX -v ON_ERROR_STOP=1 -h {SOCKETS} -d {app}"
    return await _answer(primary, words, statement.encode(), primary.server.name)


async def _answer(remote: Remote, words: str, stdin: bytes, where: str) -> str:
    """The statement is on standard input: it may contain a password."""
    status, output, errors = await remote.run(words, stdin)
    if status:
        raise UserError(where, "PostgreSQL refuses", detail=errors.decode(errors="replace"))
    return output.decode().strip()
