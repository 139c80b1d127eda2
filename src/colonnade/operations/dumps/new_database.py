"""Creates the database into which a dump is loaded, and gives it the app's name once it is complete."""

from __future__ import annotations

import asyncio
import json
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from dataclasses import dataclass

from colonnade.components.databases.api import APPLY as APPLY_ROLES
from colonnade.components.databases.api import EXTENSIONS
from colonnade.components.shared.postgres.extensions import CRON, extensions_of
from colonnade.components.shared.postgres.paths import IMPORT_DATABASE
from colonnade.components.shared.postgres.psql import psql, with_values
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.progress import Log
from colonnade.model.scripts import sql_script
from colonnade.remote.connection import LOST, Remote, Result
from colonnade.remote.login import unreachable

REPLACED_DATABASE = "colonnade-replaced"
ON_SEARCH_PATH = ("heroku_ext", "extensions")
"""Heroku and Supabase have these schemas on the search_path, and their dumps do not say so."""
PREPARE = sql_script("operations/dumps", "prepare-import")
SWAP = sql_script("operations/dumps", "swap-databases")
SHUT_OUT = sql_script("operations/dumps", "shut-app-out")
UNSUBSCRIBE = sql_script("operations/dumps", "unsubscribe")
UNCHANGED = "nothing was changed"


@dataclass(frozen=True)
class NewDatabase:
    primary: Remote
    app: App
    schemas: Mapping[str, str]
    """The schema of each extension of the dump."""
    locale: str
    """The ICU locale. Empty for an order by code point."""
    has_own_settings: bool = False
    """If false, the database takes over the settings of the database that it replaces."""

    @asynccontextmanager
    async def created(self) -> AsyncIterator[None]:
        """Creates the empty database with the app's extensions. Drops it if the block fails before `swap`."""
        try:
            await self._run(PREPARE, f"has no database for the dump; {UNCHANGED}")
            yield
        except (UserError, asyncio.CancelledError):
            await self._drop(IMPORT_DATABASE)
            raise

    @asynccontextmanager
    async def app_shut_out(self) -> AsyncIterator[None]:
        """Keeps the app out of its present database until `swap`, or until the block fails."""
        try:
            await self._run(UNSUBSCRIBE, f"still follows another database; {UNCHANGED}")
            await self._run(SHUT_OUT, f"cannot be replaced; {UNCHANGED}")
            yield
        except (UserError, asyncio.CancelledError):
            await self._attempt('ALTER DATABASE :"name" CONNECTION LIMIT -1', self.app.name)
            raise

    async def swap(self) -> None:
        """Gives the database the app's name, in one transaction."""
        await self._run(SWAP, f"cannot be replaced; {UNCHANGED}")

    async def finish(self, log: Log) -> None:
        """Creates what needs the app's name, and drops the replaced database."""
        problem = "has the new data, but not all extensions"
        await self.primary.require(f"{APPLY_ROLES} again", problem, hint="colonnade apply")
        if (dropped := await self._drop(REPLACED_DATABASE)).status:
            log(f'warning: the old data is still in the database "{REPLACED_DATABASE}": {dropped.detail.strip()}')

    async def _run(self, sql: str, problem: str) -> None:
        # pg_cron refuses a database with another name than the app's: apply-roles creates it afterwards.
        schemas = {name: self.schemas.get(name, "public") for name in extensions_of(self.app) if name != CRON}
        values = {
            "app": self.app.name,
            "new": IMPORT_DATABASE,
            "old": REPLACED_DATABASE,
            "locale": self.locale,
            "extensions": json.dumps(schemas),
            "extensions_sql": EXTENSIONS,
            "has_own_settings": str(self.has_own_settings),
            "search_path": self._hosted_search_path(),
            "subscription": subscription(self.app.name),
        }
        result = await self.primary.run(psql("postgres"), with_values(sql, **values))
        if result.status < 0:
            lost = "the connection was lost; the app has all of the new data or none"
            hint = "look at the data; if the app has its old data, or cannot connect, run the command again"
            raise unreachable(self.primary.server, lost, hint)
        if result.status:
            hint = "colonnade apply, if the spec has changed since the last one"
            raise UserError(self.app.name, problem, hint, detail=result.detail)

    def _hosted_search_path(self) -> str:
        """Returns the search_path that a dump of Heroku or Supabase expects, or nothing for another dump."""
        hosted = [schema for schema in ON_SEARCH_PATH if schema in self.schemas.values()]
        if self.has_own_settings or not hosted:
            return ""
        topology = ["topology"] if "postgis_topology" in extensions_of(self.app) else []
        return ", ".join(('"$user"', "public", *hosted, *topology))

    async def _drop(self, database: str) -> Result:
        return await self._attempt('DROP DATABASE IF EXISTS :"name" WITH (FORCE)', database)

    async def _attempt(self, sql: str, database: str) -> Result:
        """Runs SQL about the database `name`. Returns the result and does not raise; a lost connection gives -1."""
        try:
            return await self.primary.run(psql("postgres"), with_values(sql, name=database))
        except LOST as error:
            return Result(-1, b"", str(error).encode())


def subscription(app: str) -> str:
    """Returns the name of the subscription that `db follow` creates."""
    return f"colonnade_{app}"
