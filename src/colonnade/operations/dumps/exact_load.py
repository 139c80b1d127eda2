"""Loads what exact_export.py has saved into the import's database: docs/design/backups.md.

Loading an object can run its owner's code. So the superuser loads only the objects of superusers, and the app's user
loads all others; exact-loaders.sql has the exceptions. The superuser sets flags, owners and privileges.
"""

from __future__ import annotations

import asyncio
import json
import shlex
from collections.abc import Collection, Sequence
from dataclasses import asdict, dataclass, field
from itertools import chain
from pathlib import Path

from colonnade.components.shared.postgres.extensions import TIMESCALE
from colonnade.components.shared.postgres.paths import AS_POSTGRES, IMPORT_DATABASE, SOCKETS
from colonnade.components.shared.programs import script
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.progress import Log, silent
from colonnade.model.readers import Reader
from colonnade.model.scripts import shell_script, sql_script
from colonnade.operations.dumps.ask_database import Database, site_database
from colonnade.operations.dumps.dump_entries import SUPERUSER, Batch, Entries, sort_entries
from colonnade.operations.dumps.dump_files import unpacked
from colonnade.operations.dumps.exact_export import MARK_CONSTRAINTS, MARK_VIEWS, MARKER, PLAIN_COLUMNS, ExactDump
from colonnade.remote.connection import Remote, Result
from colonnade.remote.login import unreachable

MISSING_ROLES = sql_script("operations/dumps", "exact-missing-roles")
LACKING_RIGHTS = sql_script("operations/dumps", "exact-lacking-rights")
SUSPEND_INDEXES = sql_script("operations/dumps", "exact-suspend-indexes")
MARK_FOREIGN_KEYS = sql_script("operations/dumps", "exact-mark-foreign-keys")
GENERATED_COLUMNS = sql_script("operations/dumps", "exact-generated-columns")
BUILD_INDEXES = sql_script("operations/dumps", "exact-build-indexes")
FINISH = sql_script("operations/dumps", "exact-finish")
CRON_JOBS = sql_script("operations/dumps", "exact-cron-jobs")
SCHEMAS = "SELECT to_json(nspname) FROM pg_namespace"
# Each has a transaction of its own: one transaction cannot lock thousands of tables.
EACH_STATEMENT = r"SET synchronous_commit = off; SELECT json_array_elements_text(:'statements') \gexec"
OTHER_WAYS = "restore all apps, without --app; or copy rows back from: colonnade restore --beside"


async def load_exactly(primary: Remote, app: App, dump: ExactDump, log: Log) -> None:
    """Fills the import's database. Raises UserError with what PostgreSQL says."""
    await Load(
        site_database(primary, IMPORT_DATABASE), IMPORT_DATABASE, app.name, dump, log, app.database.readers
    ).run()


async def load_cron_jobs(primary: Remote, app: App, dump: ExactDump) -> None:
    """Gives pg_cron its jobs. The extension exists only once the new database has the app's name."""
    if dump.cron_jobs:
        await site_database(primary, app.name).ask(CRON_JOBS, jobs=json.dumps(dump.cron_jobs))


@dataclass(frozen=True)
class Load:
    """Fills an empty database from files on this computer."""

    database: Database
    name: str
    owner: str
    """The app's user."""
    dump: ExactDump
    log: Log
    readers: Sequence[Reader] = ()
    jobs: int = 1
    """Sessions that build indexes."""
    lent_rights: list[str] = field(default_factory=list)
    """What the app's user may do only during the load, such as `CREATE ON SCHEMA audit`."""

    async def run(self) -> None:
        """Loads the schema and the rows, gives each object its owner and privileges, and builds the indexes."""
        traits = self.dump.traits
        await self._create_missing_roles()
        await self._tell_timescale("timescaledb_pre_restore")
        superusers = self.dump.superusers
        schema = await self._read_entries(self.dump.schema, superusers)
        # Otherwise the file is sent once: the app's user may write the tables of other extensions.
        superuser_has_rows = schema.numbers_of(SUPERUSER) or TIMESCALE in traits.extensions
        rows = await self._read_entries(self.dump.rows, superusers if superuser_has_rows else ())

        await self._load_objects(schema.first)
        await self._load_rows(rows)
        await self._load_objects(schema.after_rows)
        await self.database.ask(MARK_CONSTRAINTS, valid="true", kept=json.dumps(traits.not_valid))

        await self._run_each([f'REVOKE {right} FROM "{self.owner}"' for right in self.lent_rights])
        await self._run_each(self.dump.owners.statements)
        await self._load(self.dump.schema, SUPERUSER, schema.last)
        await self._load(self.dump.rows, SUPERUSER, rows.last)

        await self._build_indexes()
        await self._limit_readers()
        await self._tell_timescale("timescaledb_post_restore")
        await self.database.ask(FINISH, marker=MARKER, traits=json.dumps(asdict(traits)))

    async def _create_missing_roles(self) -> None:
        """Creates the roles that had objects or privileges in the database, and were dropped since."""
        for role in await self.database.records(MISSING_ROLES, roles=json.dumps(self.dump.traits.roles)):
            await self.database.ask('CREATE ROLE :"role" NOLOGIN', role=role)
            self.log(f"warning: the role {role} was dropped since, and is created again without login or members")

    async def _tell_timescale(self, function: str) -> None:
        """Calls a function of TimescaleDB, if the database has that extension."""
        if schema := self.dump.traits.extensions.get(TIMESCALE):
            await self.database.ask('SELECT :"schema".:"function"()', schema=schema, function=function)

    async def _load_objects(self, batches: Sequence[Batch]) -> None:
        for role, numbers in batches:
            if role != SUPERUSER:
                await self._lend_rights()
            await self._load(self.dump.schema, role, numbers)

    async def _lend_rights(self) -> None:
        """Lets the app's user create objects that are in a superuser's schema, or refer to a superuser's objects."""
        schemas = json.dumps(self.dump.owners.writable_schemas)
        rights = await self.database.records(LACKING_RIGHTS, app=self.owner, schemas=schemas)
        await self._run_each([f'GRANT {right} TO "{self.owner}"' for right in rights])
        self.lent_rights.extend(rights)

    async def _load_rows(self, rows: Entries) -> None:
        """Copies the stored rows, while nothing checks, computes or indexes them."""
        database, views = self.database, json.dumps(self.dump.filled_views)
        columns = await database.records(PLAIN_COLUMNS)
        await database.ask(SUSPEND_INDEXES)
        await database.ask(MARK_FOREIGN_KEYS, enabled="D")
        await database.ask(MARK_VIEWS, views=views, kind="r")

        for role in dict.fromkeys((self.owner, SUPERUSER)):
            await self._load(self.dump.rows, role, rows.numbers_of(role))

        await database.ask(MARK_VIEWS, views=views, kind="m")
        await database.ask(MARK_FOREIGN_KEYS, enabled="O")
        await database.ask(GENERATED_COLUMNS, columns=json.dumps(columns))

    async def _build_indexes(self) -> None:
        """Builds the indexes and the statistics, and warns of each that the rows do not allow."""
        sessions = [self.database.records(BUILD_INDEXES, job=str(job), jobs=str(self.jobs)) for job in range(self.jobs)]
        for index, is_valid, error in chain(*await asyncio.gather(*sessions)):
            if is_valid:
                self.log(f"warning: the index {index} checks new rows, but old rows violate it, as they did then")
            else:
                self.log(f"warning: the index {index} cannot be built, so it is invalid and checks no row: {error}")
        try:
            await self.database.ask("SET synchronous_commit = off; ANALYZE")
        except UserError as error:
            self.log(f"warning: some tables have no statistics until autovacuum reaches them: {error.detail.strip()}")

    async def _limit_readers(self) -> None:
        """Gives the readers the tables of today's spec, since a table may have left their lists after the moment."""
        if tables := {reader.role: reader.tables for reader in self.readers}:
            await self.database.ask(script("databases", "grant-readers.sql"), readers=json.dumps(tables))

    async def _run_each(self, statements: Sequence[str]) -> None:
        if statements:
            await self.database.ask(EACH_STATEMENT, statements=json.dumps(statements))

    async def _read_entries(self, file: Path, superusers: Collection[str]) -> Entries:
        listing = await self.feed(f"{AS_POSTGRES} pg_restore --list {self.options(file)}", b"", file)
        schemas = await self.database.records(SCHEMAS)
        return sort_entries(listing, self.owner, superusers, schemas, self.dump.loaders)

    async def _load(self, file: Path, role: str, entries: Sequence[str]) -> None:
        """Loads these entries of the file as the role. The app's user owns all that it loads."""
        if not entries:
            return
        words = shell_script(
            "operations/dumps",
            "exact-load",
            ROLE=role,
            OPTIONS=f"{'' if role == SUPERUSER else '--no-owner'} {self.options(file)}",
            DATABASE=self.name,
        )
        command = f"{AS_POSTGRES} /bin/bash --norc -c {shlex.quote(words)}"
        await self.feed(command, f"{' '.join(entries)}\n".encode(), file)

    def options(self, file: Path) -> str:
        """Returns the options that tell pg_restore where the database and the file are."""
        return f"-h {SOCKETS}"

    async def feed(self, command: str, head: bytes, file: Path) -> str:
        """Runs the command with `head` and the unpacked file as its input. Returns its output, or raises UserError."""
        result = Result(*await self.database.remote.feed(command, head, unpacked(file), silent))
        if result.status < 0:
            lost = "the connection was lost; nothing was changed"
            raise unreachable(self.database.remote.server, lost, "run the command again")
        if result.status:
            problem = "its database of that moment cannot be loaded alone; nothing was changed"
            detail = result.errors.decode(errors="replace")[-2000:]
            raise UserError(self.owner, problem, OTHER_WAYS, detail=detail)
        return result.output.decode(errors="replace")
