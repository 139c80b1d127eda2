"""Loads a dump into a new database, as the app's own user. That database takes the app's name once it is complete."""

from __future__ import annotations

import json
import re
import secrets
import shlex
from collections import deque
from collections.abc import Awaitable, Callable, Collection, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field

from colonnade.components.databases.api import LEFT_OUT, READ_DUMP, REFUSED
from colonnade.components.shared.postgres.extensions import TIMESCALE, extensions, extensions_of
from colonnade.components.shared.postgres.paths import AS_POSTGRES, IMPORT_DATABASE, SOCKETS
from colonnade.components.shared.postgres.psql import psql, with_values
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.progress import Log, server_lines, silent
from colonnade.model.scripts import shell_script
from colonnade.onhost.lib.sizes import format_size
from colonnade.operations.dumps.ask_database import old_database, site_database
from colonnade.operations.dumps.carry_over import carry_sequences
from colonnade.operations.dumps.dump_files import unpacked
from colonnade.operations.dumps.dump_mask import REQUIRE_COMMIT, Mask, run_as_app
from colonnade.operations.dumps.new_database import UNCHANGED, NewDatabase
from colonnade.operations.dumps.room import Room
from colonnade.operations.dumps.sources import AS_SQL, Source, with_variables
from colonnade.operations.sequences.targets import Former
from colonnade.remote.connection import Remote, Result
from colonnade.remote.login import unreachable
from colonnade.remote.waiting import Count, Waiting, waiting_for

LOCALE = "SELECT datlocale FROM pg_database WHERE datname = :'app' AND datlocprovider = 'i'"
SIZE = "SELECT pg_database_size(current_database())"
# PostgreSQL's warning for an object of an extension or of pg_catalog.
NOT_REVOKED = re.compile(r'no privileges could be revoked for "(.*)"')
BY_CODE_POINT = re.compile(r"C|POSIX|C\.utf-?8|PG_UNICODE_FAST|en-US-u-va-posix|", re.IGNORECASE)


@dataclass(frozen=True)
class Import:
    app: App
    source: Source
    schemas: Mapping[str, str]
    """The schema of each extension of the dump."""
    locale: str
    """The ICU locale of the new database. Empty for an order by code point."""
    warnings: tuple[str, ...] = ()
    finishing: Mapping[str, str] = field(default_factory=dict)
    """Scripts by the name that errors show. They run as the app's user, before the app can see the data."""
    mask: Mask | None = None
    size: int = 0
    """The bytes of a running database. A file does not say how much its data takes."""

    async def run(self, primary: Remote, room: Room, empty_cache: Callable[[], Awaitable[None]], log: Log) -> None:
        """Load the dump. Raises UserError with what PostgreSQL says, and whether the app has its old data."""
        database = NewDatabase(primary, self.app, self.schemas, self.locale)
        await room.require(self.size)
        async with database.created():
            with waiting_for(server_lines(log), self.app.name, "the import") as waiting:
                loaded = await self._load(primary, room, waiting)
                await room.watch(self._complete(primary, log))
            async with database.app_shut_out():
                await carry_sequences(primary, self.app.name, Former.UNRELATED, log)
                await empty_cache()
                await database.swap()
        for kind in dict.fromkeys(_lines(loaded, LEFT_OUT)):
            log(f"warning: left out of {self.source.name}: {kind}")
        if names := ", ".join(dict.fromkeys(NOT_REVOKED.findall(loaded.errors.decode(errors="replace")))):
            log(f"warning: only a superuser can repeat the dump's REVOKE for {names}: colonnade psql --admin")
        await database.finish(log)

    async def _load(self, primary: Remote, room: Room, waiting: Waiting) -> Result:
        """Loads the dump, and shows the bytes that were sent and the size of the new database."""
        pieces: list[int] = []

        async def report() -> None:
            sent = f"{format_size(sum(pieces))} sent, " if pieces else ""
            # The load itself says what has failed.
            with suppress(UserError):
                size = int(await site_database(primary, IMPORT_DATABASE).ask(SIZE))
                waiting.what = f"the import, {sent}{format_size(size)} in the database"

        return await room.watch(_read(primary, self.app, self.source, "load", pieces.append), report)

    async def _complete(self, primary: Remote, log: Log) -> None:
        """Masks the loaded database, and warns of tables that behave differently from the others."""
        if self.mask:
            await self.mask.run(primary, self.app.name, log)
        for name, sql in self.finishing.items():
            await run_as_app(primary, self.app.name, name, sql)
        relations = await site_database(primary, IMPORT_DATABASE).relations()
        if names := ", ".join(relations.unlogged):
            log(f"warning: a switchover, a crash or a restore empties what is unlogged: {names}")
        if names := ", ".join(relations.foreign_tables):
            log(f"warning: foreign tables read and write the same data as in {self.source.name}: {names}")


async def plan_import(primary: Remote, app: App, source: Source) -> Import:
    """Reads the beginning of the dump. UserError if the app lacks an extension for it."""
    head = json.loads((await _read(primary, app, source, "head")).output)
    if TIMESCALE in head["extensions"]:
        problem = f"has {TIMESCALE}, whose dumps only a superuser can load; nothing was changed"
        hint = "create the tables by your migration, and move their rows with \\copy in psql"
        raise UserError(source.name, problem, hint)
    require_extensions(app, source.name, head["extensions"])
    present = await primary.require(psql("postgres"), "does not answer", with_values(LOCALE, app=app.name))
    locale = present.decode().strip() if app.database.locale is None else app.database.locale
    warnings = tuple(sort_order_warnings(app, source.name, head["locale"], locale))
    if source.path:
        return Import(app, source, head["extensions"], locale, warnings)
    await _require_all_rows(primary, source)
    size = int(await old_database(primary, source).ask(SIZE))
    return Import(app, source, head["extensions"], locale, warnings, size=size)


async def _require_all_rows(primary: Remote, source: Source) -> None:
    """Refuses a replica with unlogged tables: pg_dump would leave their rows out, and succeed."""
    old = old_database(primary, source)
    if await old.ask("SELECT pg_is_in_recovery()") == "t" and (unlogged := (await old.relations()).unlogged):
        problem = f"is a replica, and has no data of what is unlogged: {', '.join(unlogged)}; {UNCHANGED}"
        raise UserError(source.name, problem, "name its primary in the URL")


def read_command(app: App, source: Source, step: str) -> str:
    """Returns the shell command that runs one step of the script `read-dump` as postgres."""
    script = shell_script(
        "operations/dumps",
        "read-dump",
        STEP=step,
        KIND=source.kind,
        OPTIONS=f"{AS_SQL} {source.parts}",
        APP=app.name,
        DATABASE=IMPORT_DATABASE,
        SOCKETS=SOCKETS,
        READ_DUMP=READ_DUMP,
        REQUIRE_COMMIT=REQUIRE_COMMIT,
        KEY=secrets.token_hex(16),
    )
    return f"{AS_POSTGRES} /bin/bash --norc -c {shlex.quote(with_variables(script))}"


async def _read(primary: Remote, app: App, source: Source, step: str, count: Count = silent) -> Result:
    """Feeds the dump to one step of `read-dump` on the primary. Raises if the step fails."""
    pieces = unpacked(source.path) if source.path else iter(())
    result = Result(*await primary.feed(read_command(app, source, step), source.head, pieces, count))
    if result.status < 0:
        raise unreachable(primary.server, f"the connection was lost; {UNCHANGED}", "run the command again")
    if result.status:
        raise _failure(source, result)
    if step == "load":
        # pg_restore may stop before the end of the file, where the checksum of a compressed one is.
        deque(pieces, maxlen=0)
    return result


def _failure(source: Source, result: Result) -> UserError:
    lines = result.errors.decode(errors="replace").splitlines()
    detail = "\n".join(line for line in lines if not line.startswith((REFUSED, LEFT_OUT)))[-2000:]
    hint = "create the dump again: pg_dump -Fc DATABASE" if source.path else "or import a file that pg_dump has written"
    # Any other dump ends early because pg_dump or pg_restore has failed, and they say why.
    if source.kind == "plain" and (refusals := _lines(result, REFUSED)):
        return UserError(source.name, f"{refusals[0]}; {UNCHANGED}", hint)
    if "psql:" in detail or "ERROR:" in detail:
        hint = "correct that in the old database or in the dump, then run the command again"
    return UserError(source.name, f"could not be loaded; {UNCHANGED}", hint, detail=detail)


def _lines(result: Result, beginning: str) -> list[str]:
    lines = result.errors.decode(errors="replace").splitlines()
    return [line.removeprefix(beginning) for line in lines if line.startswith(beginning)]


def require_extensions(app: App, dump: str, names: Collection[str]) -> None:
    """Raise UserError unless the site or the app can create each of the extensions."""
    if unknown := [name for name in names if name not in extensions()]:
        options = " ".join(f"--exclude-extension={name}" for name in unknown)
        problem = f"needs extensions that Debian does not have: {', '.join(unknown)}; nothing was changed"
        raise UserError(dump, problem, f"if the app does not use them: pg_dump {options}, from version 17 on")
    if missing := [name for name in names if name not in extensions_of(app) and not extensions()[name].needs_no_key]:
        line = f"extensions = {json.dumps([*app.database.extensions, *missing])}"
        problem = f"needs extensions that {app.name} does not have: {', '.join(missing)}; nothing was changed"
        raise UserError(dump, problem, f"write {line} in [apps.{app.spec_name}.database], then colonnade apply")


def sort_order_warnings(app: App, dump: str, theirs: str | None, ours: str) -> Iterator[str]:
    """Yield a warning if text may be sorted differently after the import.

    `theirs` is the dump's locale, if it names one. `ours` is ICU's name, or empty for code points.
    """
    here = f"{app.name} will sort by {ours or 'code point (Zoe before adam)'}"
    table = f"[apps.{app.spec_name}.database]"
    if theirs is None and not ours:
        yield f'{dump} does not say how it sorted text, and {here}. Most hosts sort as locale = "en-US" in {table} does'
    elif theirs is not None and (wanted := icu_name(theirs)).lower() != icu_name(ours).lower():
        line = f'locale = "{wanted or "en-US-u-va-posix"}"'
        yield f"{dump} sorted text by {theirs}, and {here}. To keep the order, write {line} in {table} first"


def icu_name(locale: str) -> str:
    """Return `de-DE` for `de_DE.UTF-8`, and an empty string for an order by code point."""
    if BY_CODE_POINT.fullmatch(locale):
        return ""
    name = re.split(r"[.@]", locale)[0].replace("_", "-")
    # Windows has names such as `English_United States.1252`.
    return name if re.fullmatch(r"[a-z]{2,3}(-\w+)*", name) else "en-US"
