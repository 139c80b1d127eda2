"""Gives the database that replaces an app's database what must never go back: sequences, and the record of jobs."""

from __future__ import annotations

from colonnade.components.shared.postgres.paths import AS_POSTGRES, IMPORT_DATABASE, SOCKETS
from colonnade.model.progress import Log
from colonnade.model.scripts import sql_script
from colonnade.operations.dumps.ask_database import site_database
from colonnade.operations.dumps.dump_mask import run_as_app
from colonnade.operations.dumps.sources import AS_SQL
from colonnade.operations.sequences.targets import (
    READ_SEQUENCES,
    SET_SEQUENCES,
    Former,
    choose_targets,
    last_values,
    parse_sequences,
)
from colonnade.remote.connection import Remote

# It has the runs of jobs and the leases of processes.
SCHEMA = "colonnade"
COLUMNS = sql_script("operations/dumps", "table-columns")
EMPTY_TABLES = r"SELECT format('TRUNCATE colonnade.%I', tablename) FROM pg_tables WHERE schemaname = 'colonnade' \gexec"


async def carry_runs(primary: Remote, app: str) -> None:
    """Copies the record of job runs from the app's database into the import's database."""
    columns = await site_database(primary, app).ask(COLUMNS, name=SCHEMA)
    if not columns:
        return
    if columns == await site_database(primary, IMPORT_DATABASE).ask(COLUMNS, name=SCHEMA):
        # The tables stay, and with them their grants and the app's views of them.
        clearing, part = EMPTY_TABLES, "--data-only"
    else:
        clearing, part = f"DROP SCHEMA IF EXISTS {SCHEMA} CASCADE;", ""
    pg_dump = f"{AS_POSTGRES} pg_dump -h {SOCKETS} {AS_SQL} --no-acl {part} --encoding=UTF8 --schema={SCHEMA} {app}"
    dump = await primary.require(pg_dump, "the runs of jobs cannot be read; nothing was changed")
    await run_as_app(primary, app, "the runs of jobs", f"{clearing}\n{dump.decode()}")


async def carry_sequences(primary: Remote, app: str, knowledge: Former, log: Log) -> None:
    """Advances the import's sequences past the values that the app's database has given out."""
    present, new = site_database(primary, app), site_database(primary, IMPORT_DATABASE)
    former = last_values(parse_sequences(await present.ask(READ_SEQUENCES)))
    targets = choose_targets(parse_sequences(await new.ask(READ_SEQUENCES)), former, knowledge)
    for warning in targets.warnings:
        log(f"warning: {warning}")
    await new.ask(SET_SEQUENCES, sequences=targets.as_json)
