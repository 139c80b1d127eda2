"""Converts a follower's data to the newer PostgreSQL of its site, by a dump and a load on its own server.

The follower's data stays as it is. Only `convert` knows how the data is converted: docs/design/standby.md.
"""

from __future__ import annotations

import asyncio
import json
import re
import shlex
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from pathlib import Path

from colonnade.components.databases.api import EXTENSIONS
from colonnade.components.patroni.api import POSTGRES_CLIENTS
from colonnade.components.pgbackrest.api import CONVERT, COPY_SOCKETS, REHEARSAL_PORT, REHEARSAL_SOCKETS
from colonnade.components.shared.postgres.extensions import TIMESCALE, with_preloading
from colonnade.components.shared.postgres.memory import memory_parameters
from colonnade.components.shared.postgres.options import PatroniOptions
from colonnade.components.shared.postgres.paths import AS_POSTGRES
from colonnade.errors import UserError
from colonnade.model.authority import trusted_path
from colonnade.model.postgres import Postgres
from colonnade.model.scripts import sql_script
from colonnade.onhost.lib.standby_paths import CONVERSION_DUMPS
from colonnade.onhost.steps.follower import Follower
from colonnade.operations.backup.server_programs import run_with_progress
from colonnade.operations.dumps.ask_database import Database
from colonnade.operations.dumps.dump_export import copy_database, open_copy
from colonnade.operations.dumps.exact_export import SUPERUSERS, ExactDump, describe_exactly, dump_exactly
from colonnade.operations.dumps.exact_load import CRON_JOBS, EACH_STATEMENT, Load
from colonnade.operations.standby.site_servers import SiteServers
from colonnade.remote.connection import Remote
from colonnade.remote.waiting import wait_for_all

LIST_DATABASES = sql_script("operations/standby", "list-databases")
OF_ROWS = sql_script("operations/standby", "fingerprint-rows")
OF_CATALOG = sql_script("operations/standby", "fingerprint-catalog")
FINGERPRINT = f"{OF_ROWS}\n{OF_CATALOG}"
EXTENSION_VERSIONS = "SELECT json_build_array(name, default_version) FROM pg_available_extensions"
SETTINGS = "SELECT to_json(lower(name)) FROM pg_settings"
VERSION = "SELECT current_setting('server_version_num')::int / 10000"
MOST_JOBS = 8
# A small database is mostly waits for the operator's computer, which a large one can fill.
AT_ONCE = 3
SHOWN = 20


@dataclass(frozen=True)
class Listed:
    """A database of the follower."""

    name: str
    owner: str
    can_log_in: bool
    statements: list[str]
    """They create it empty, with its locale and privileges."""


async def convert(servers: SiteServers, name: str, follower: Follower) -> float:
    """Leaves a database of the site's version running on this server, with all that its follower has replayed.

    Returns the seconds in which the copy replayed the WAL since the follower's last restart point.
    Raises UserError if the new version lacks something, or if the two databases differ afterwards.
    """
    remote = servers.databases.remotes[name]
    conversion = _Conversion(servers, remote, min(MOST_JOBS, servers.layout.size(remote.server).cpus))
    words = [CONVERT, "start", str(follower["timeline"]), str(follower["position"]), *conversion.parameters()]
    replay = await run_with_progress(remote, shlex.join(words), servers.session.log, "cannot begin the conversion")
    await conversion.run()
    return float(replay)


@dataclass(frozen=True)
class _Conversion:
    servers: SiteServers
    remote: Remote
    jobs: int

    def parameters(self) -> Iterator[str]:
        """Yields what the new database needs for the load, and for the apps of a rehearsal."""
        layout, server = self.servers.layout, self.remote.server
        certificate = layout.certificate("postgres", server)
        parameters = with_preloading(layout.site, {}) | {
            "listen_addresses": server.address,
            "ssl": "on",
            "ssl_cert_file": certificate.certificate_path,
            "ssl_key_file": certificate.key_path,
            "ssl_ca_file": trusted_path(*POSTGRES_CLIENTS),
            "maintenance_work_mem": f"{memory_parameters(layout, server)['maintenance_work_mem'].value}MB",
        }
        yield from (f"{name}={value}" for name, value in parameters.items())

    def old(self, name: str = "postgres") -> Database:
        return copy_database(self.remote, name)

    def new(self, name: str = "postgres") -> Database:
        old = self.old(name)
        return replace(old, command=f"{old.command} -h {REHEARSAL_SOCKETS} -p {REHEARSAL_PORT}")

    async def run(self) -> None:
        databases = [Listed(**fields) for fields in await self.old().records(LIST_DATABASES)]
        superusers, turns = await self.old().records(SUPERUSERS), asyncio.Semaphore(AT_ONCE)

        async def describe(number: int, listed: Listed) -> ExactDump:
            folder = Path(CONVERSION_DUMPS, str(number))
            async with turns:
                old, relations = await open_copy(self.remote, listed.name, self.servers.session.log)
                return await describe_exactly(old, relations, listed.owner, superusers, folder)

        async def move(listed: Listed, dump: ExactDump) -> None:
            async with turns:
                await self._move(listed, dump)

        dumps = await asyncio.gather(*(describe(*numbered) for numbered in enumerate(databases)))
        await self._require_convertible(dumps)
        await self._create_databases(databases)
        await wait_for_all([move(*pair) for pair in zip(databases, dumps, strict=True)])
        for owner in {listed.owner for listed in databases if not listed.can_log_in}:
            await self.new().ask('ALTER ROLE :"role" NOLOGIN', role=owner)

    async def _require_convertible(self, dumps: list[ExactDump]) -> None:
        """Raises UserError with all that the new version lacks, or that a dump would leave behind."""
        old, new = [dict(await database.records(EXTENSION_VERSIONS)) for database in (self.old(), self.new())]
        wanted = self.servers.site.option(PatroniOptions).settings
        if lines := [*lacking_settings(wanted, await self.new().records(SETTINGS), dumps), *obstacles(dumps, old, new)]:
            problem = f"cannot be converted to PostgreSQL {self.servers.layout.postgres.version}"
            hint = "remove what is listed here from the site that serves, and rehearse again"
            raise UserError(self.servers.site.name, problem, hint, detail="\n".join(lines))

    async def _create_databases(self, databases: list[Listed]) -> None:
        """Copies the roles, and creates each database empty. Its owner loads it, so each owner may log in for now."""
        pg_dumpall = f"{AS_POSTGRES} {self.servers.layout.postgres.bin}/pg_dumpall -h {COPY_SOCKETS} --roles-only"
        roles = (await self.remote.require(f"{pg_dumpall} --encoding=UTF8", "the roles cannot be read")).decode()
        await self.new().ask(re.sub(r"(?m)^CREATE ROLE postgres;$", "", roles, count=1))
        for listed in databases:
            statements = json.dumps(listed.statements)
            await self.new().ask(
                f'ALTER ROLE :"role" LOGIN; {EACH_STATEMENT}', role=listed.owner, statements=statements
            )

    async def _move(self, listed: Listed, dump: ExactDump) -> None:
        """Dumps and loads one database. Raises UserError unless the new one has the same contents."""
        old, new = self.old(listed.name), self.new(listed.name)
        # A newer pg_dump writes the column option `pg_attver` of 17.12 into the dump, and its own server refuses that.
        programs = Postgres(await old.ask(VERSION)).bin

        async def save(options: str, folder: Path) -> None:
            words = ("-Fd", f"--jobs={self.jobs}", "--compress=lz4", "--no-sync", f"--file={folder}", listed.name)
            pg_dump = f"{programs}/pg_dump -h {COPY_SOCKETS} {options} {shlex.join(words)}"
            command = f"{AS_POSTGRES} mkdir -p {dump.folder} && {AS_POSTGRES} {pg_dump}"
            await self.remote.require(command, f"the database {listed.name} cannot be dumped", hint="")

        async def load() -> None:
            await new.ask(f"\\include {EXTENSIONS}", extensions=json.dumps(dump.traits.extensions))
            await _LoadOnServer(new, listed.name, listed.owner, dump, self.servers.session.log, jobs=self.jobs).run()
            if dump.cron_jobs:
                await new.ask(CRON_JOBS, jobs=json.dumps(dump.cron_jobs))

        async def sum_rows() -> None:
            before.update(await old.records(OF_ROWS))

        # The dump changes the catalog, and no row. The load of a large table leaves processors idle.
        before = dict(await old.records(OF_CATALOG))
        await dump_exactly(old, dump, save)
        await wait_for_all([load(), sum_rows()])
        if lines := list(differences(before, dict(await new.records(FINGERPRINT)))):
            problem = f"the database {listed.name} differs in {len(lines)} places after its conversion"
            raise UserError(self.servers.site.name, problem, detail="\n".join(lines[:SHOWN]))


class _LoadOnServer(Load):
    """The dump is in folders on the server, and goes into the new database."""

    async def feed(self, command: str, head: bytes, file: Path) -> str:
        problem = f"the database {self.name} cannot be loaded into the new version"
        return (await self.database.remote.require(command, problem, head, hint="")).decode(errors="replace")

    def options(self, file: Path) -> str:
        parallel = f"--jobs={self.jobs}" if file == self.dump.rows else ""
        return f"-h {REHEARSAL_SOCKETS} -p {REHEARSAL_PORT} {parallel} {file}"


def lacking_settings(of_spec: Mapping[str, object], known: list[str], dumps: list[ExactDump]) -> Iterator[str]:
    """Yields a line for each setting that the new version does not know. An extension's has a dot in its name."""
    stored = (line for dump in dumps for lines in dump.traits.settings.values() for line in lines)
    names = {name.lower() for name in (*of_spec, *(line.partition("=")[0] for line in stored))}
    # pg_settings does not list `role`.
    yield from (f"it has no setting {name}" for name in sorted(names - {*known, "role"}) if "." not in name)


def obstacles(dumps: list[ExactDump], old: Mapping[str, str], new: Mapping[str, str]) -> Iterator[str]:
    """Yields what keeps these databases back. `old` and `new` have the version of each installed extension."""
    for name in sorted({name for dump in dumps for name in dump.traits.extensions}):
        if name not in new:
            yield f"it has no extension {name}"
        elif name == TIMESCALE and old[name] != new[name]:
            yield f"it has {name} {new[name]}, which loads no dump of {old[name]}"
    for traits in (dump.traits for dump in dumps):
        yield from (f"a dump would lose the subscription {name}" for name in traits.subscriptions)
        yield from (f"a dump would lose the prepared transaction {name}" for name in traits.prepared)


def differences(before: Mapping[str, str], after: Mapping[str, str]) -> Iterator[str]:
    """Yields a line for each entry of two fingerprints that differs."""
    for what in sorted(before.keys() | after.keys()):
        if before.get(what) != after.get(what):
            yield f"{what}: {before.get(what, 'missing')} before, and {after.get(what, 'missing')} after"
