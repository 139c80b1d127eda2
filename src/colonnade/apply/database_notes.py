"""Where an app's database differs from the spec, and no apply changes it."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping

from colonnade.components.databases.api import SQL, roles_sql
from colonnade.components.shared.postgres.extensions import LIBRARIES, extensions, extensions_of
from colonnade.components.shared.postgres.psql import psql
from colonnade.model.actual import Actual
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.resources import File
from colonnade.model.scripts import sql_script
from colonnade.model.site import Role
from colonnade.remote.fleet import Fleet

FACTS = sql_script("apply", "database-facts")


async def database_notes(layout: Layout, fleet: Fleet, actual: Mapping[str, Actual]) -> tuple[str, ...]:
    """Asks one database server, if the spec has a key for it or the databases are about to change."""
    apps = {app.name: app for app in layout.site.apps}
    files = {
        server.name: actual[server.name].files.get(SQL) for server in layout.with_role(Role.DB) if server.name in actual
    }
    hashes = {name: file[0] for name, file in files.items() if file}
    has_keys = any(app.database.locale is not None or app.database.extensions for app in apps.values())
    if not hashes or not (has_keys or set(hashes.values()) != {File(SQL, roles_sql(layout)).sha256}):
        return ()
    # The database of a new app is not there yet, and a note is no reason to fail.
    command = "; ".join(f'echo "$sql" | timeout 5 {psql(name)}' for name in apps)
    answer = await fleet.remotes[next(iter(hashes))].run(f"sql=$(cat); {command}", FACTS.encode())
    databases = map(json.loads, answer.text.splitlines())
    return tuple(
        note for facts in databases for note in differences(apps[facts["name"]], facts["locale"], facts["extensions"])
    )


def differences(app: App, locale: str | None, created: Iterable[str]) -> Iterator[str]:
    """Yields a line for each way in which the app's database differs from the spec: its locale, and its extensions."""
    table = f"[apps.{app.spec_name}.database]"
    if app.database.locale is not None and app.database.locale.lower() != (locale or "").lower():
        yield (
            f"the database of {app.name} sorts text by {locale or 'code point'} and keeps that order: locale = "
            f'"{app.database.locale or "C"}" in {table} is for a new one. `db export` and `db import` make a new one'
        )
    for name in created:
        is_everywhere = name in extensions() and extensions()[name].is_on_every_server
        if name in extensions() and name not in extensions_of(app) and not is_everywhere:
            lacks = "PostgreSQL no longer loads its library, and " if name in LIBRARIES else ""
            yield (
                f"{name} and its data stay in the database of {app.name}, but {lacks}new servers will lack its "
                f"package. Add it to extensions in {table}, or run DROP EXTENSION in `colonnade psql --admin`"
            )
