"""Saves an app's database from the copy beside, so that exact_load.py can load it as it is: docs/design/backups.md.

This changes the catalog of the copy, which the caller removes afterwards.
"""

from __future__ import annotations

import json
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from colonnade.components.pgbackrest.api import COPY_SOCKETS
from colonnade.components.shared.postgres.extensions import CRON
from colonnade.components.shared.postgres.paths import AS_POSTGRES, IMPORT_DATABASE
from colonnade.model.progress import Log, server_lines
from colonnade.model.scripts import sql_script
from colonnade.operations.dumps.ask_database import Database, Relations, site_database
from colonnade.operations.dumps.dump_export import copy_database, open_copy, save_dump
from colonnade.remote.connection import Remote
from colonnade.remote.waiting import waiting_for

DESCRIBE = sql_script("operations/dumps", "exact-describe")
OWNERS = sql_script("operations/dumps", "exact-owners")
LOADERS = sql_script("operations/dumps", "exact-loaders")
SUPERUSERS = sql_script("operations/dumps", "exact-superusers")
SET_ASIDE = sql_script("operations/dumps", "exact-set-aside")
PIN_SEARCH_PATH = sql_script("operations/dumps", "exact-pin-search-path")
MARK_CONSTRAINTS = sql_script("operations/dumps", "exact-mark-constraints")
PLAIN_COLUMNS = sql_script("operations/dumps", "exact-plain-columns")
MARK_VIEWS = sql_script("operations/dumps", "exact-mark-views")
# pg_dump cannot order a table that has the rule of a view.
DROP_VIEW_RULES = "DELETE FROM pg_rewrite WHERE ev_class IN (SELECT json_array_elements_text(:'views')::regclass)"
MARKER = "colonnade_restore"
"""Ends each search_path that a function has only during the load."""


@dataclass(frozen=True)
class Traits:
    """What a dump does not say of its database."""

    locale: str
    """The ICU locale. Empty for an order by code point."""
    size: int
    """Bytes."""
    comment: str | None
    connection_limit: int
    extensions: dict[str, str]
    """The schema of each extension."""
    settings: dict[str, list[str]]
    """The database's settings by role. The empty name stands for all roles."""
    roles: list[str]
    """The roles that own an object, or that a privilege or a policy names."""
    not_valid: list[str]
    """The constraints that were NOT VALID before the export has marked all so."""
    subscriptions: list[str]
    prepared: list[str]
    """The names of prepared transactions."""


@dataclass(frozen=True)
class Owners:
    statements: list[str]
    """They give the objects that the app's user has loaded to their owners."""
    writable_schemas: list[str]
    """The schemas with an object that the app's user loads."""


@dataclass(frozen=True)
class ExactDump:
    folder: Path
    traits: Traits
    owners: Owners
    superusers: list[str]
    """Today's superusers, and the roles that can become one. A role may have lost that right since the moment."""
    loaders: dict[str, str]
    """The role that loads an object whatever its owner: see `sort_entries`."""
    filled_views: list[str]
    cron_jobs: list[Any]

    @property
    def schema(self) -> Path:
        return self.folder / "schema"

    @property
    def rows(self) -> Path:
        return self.folder / "rows"


async def export_exactly(copy: Remote, primary: Remote, app: str, folder: Path, log: Log) -> ExactDump:
    """Writes the dump's files into the folder, and warns of what they lack."""

    async def save(options: str, file: Path) -> None:
        await save_dump(copy, f"{AS_POSTGRES} pg_dump -h {COPY_SOCKETS} -Fc {options} {IMPORT_DATABASE}", file)

    original, relations = await open_copy(copy, app, log)
    superusers = await site_database(primary, "postgres").records(SUPERUSERS)
    dump = await describe_exactly(original, relations, app, superusers, folder)
    if dump.traits.subscriptions:
        log(f"warning: subscriptions are not restored: {', '.join(dump.traits.subscriptions)}")
    if dump.traits.prepared:
        log(f"warning: transactions that were prepared then are rolled back: {', '.join(dump.traits.prepared)}")
    await original.ask(SET_ASIDE, app=app, aside=IMPORT_DATABASE)
    with waiting_for(server_lines(log), app, "the dump"):
        await dump_exactly(copy_database(copy, IMPORT_DATABASE), dump, save)
    return dump


async def describe_exactly(
    original: Database, relations: Relations, owner: str, superusers: list[str], folder: Path
) -> ExactDump:
    """Reads what the load needs beside the files. `owner` is the role that will load the objects of the app."""
    traits = Traits(**json.loads(await original.ask(DESCRIBE)))
    cron_jobs = await original.records("SELECT to_json(job) FROM cron.job") if CRON in traits.extensions else []
    roles = {"app": owner, "superusers": json.dumps(superusers)}
    loaders = dict(await original.records(LOADERS, **roles))
    owners = Owners(**json.loads(await original.ask(OWNERS, loaders=json.dumps(loaders), **roles)))
    return ExactDump(folder, traits, owners, superusers, loaders, relations.filled_views, cron_jobs)


async def dump_exactly(database: Database, dump: ExactDump, save: Callable[[str, Path], Awaitable[None]]) -> None:
    """Dumps the schema, and the rows of tables and materialized views. Alters the database to do so.

    `save` runs pg_dump with the given options into the given file.
    """
    # pg_cron refuses a database with another name than the app's.
    options = f"--encoding=UTF8 --no-subscriptions --exclude-extension={CRON}"
    await database.ask(PIN_SEARCH_PATH, marker=MARKER)
    await database.ask(MARK_CONSTRAINTS, valid="false", kept="[]")
    await save(f"{options} --schema-only", dump.schema)

    views = json.dumps(dump.filled_views)
    await database.ask(PLAIN_COLUMNS)
    await database.ask(DROP_VIEW_RULES, views=views)
    await database.ask(MARK_VIEWS, views=views, kind="r")
    await save(f"{options} --section=data", dump.rows)
