"""Gives an earlier state of an app's database what must never go back: sequences, and the record of jobs."""

from __future__ import annotations

import json

from colonnade.components.shared.postgres.paths import AS_POSTGRES, IMPORT_DATABASE, SOCKETS
from colonnade.operations.dumps.ask_database import site_database
from colonnade.operations.dumps.dump_mask import run_as_app
from colonnade.operations.dumps.follow import SET_SEQUENCES
from colonnade.operations.dumps.follow_checks import SEQUENCES
from colonnade.operations.dumps.sources import AS_SQL
from colonnade.remote.connection import Remote

# It has the runs of jobs and the leases of processes.
SCHEMA = "colonnade"


async def carry_over(primary: Remote, app: str) -> None:
    """Copies both from the app's database to the import's database."""
    present, earlier = site_database(primary, app), site_database(primary, IMPORT_DATABASE)
    if await present.ask("SELECT to_regnamespace(:'name')", name=SCHEMA):
        pg_dump = f"{AS_POSTGRES} pg_dump -h {SOCKETS} {AS_SQL} --encoding=UTF8 --schema={SCHEMA} {app}"
        dump = await primary.require(pg_dump, "the runs of jobs cannot be read; nothing was changed")
        await run_as_app(primary, app, "the runs of jobs", f"DROP SCHEMA IF EXISTS {SCHEMA} CASCADE; {dump.decode()}")
    names = {sequence["name"] for sequence in await earlier.records(SEQUENCES)}
    sequences = [sequence for sequence in await present.records(SEQUENCES) if sequence["name"] in names]
    await earlier.ask(SET_SEQUENCES, sequences=json.dumps(sequences))
