"""Each app's role, database and extensions in PostgreSQL.

Apart from `patroni`, because all servers do this at once: the primary runs the SQL while replicas wait for its result.
Within a component whose servers take turns, a replica whose turn comes first would wait for a primary that waits for
its own turn.
"""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.databases import session_watch
from colonnade.components.databases.alerts import alerts
from colonnade.components.databases.analyze import analyze_resources
from colonnade.components.databases.readers import reader_resources
from colonnade.components.databases.roles import EXTENSIONS, SQL, roles_sql
from colonnade.components.shared.postgres.extensions import extensions, extensions_of
from colonnade.components.shared.postgres.paths import SOCKETS
from colonnade.components.shared.programs import json_settings, python_program, script
from colonnade.model.component import Component
from colonnade.model.layout import Layout
from colonnade.model.resources import Directory, File, Package, Resource, Task
from colonnade.model.site import Role, Server
from colonnade.onhost.programs.databases.apply_roles import Settings

FOLDER = "/etc/colonnade/databases"
APPLY = f"{FOLDER}/apply-roles"
READ_DUMP = f"{FOLDER}/read-dump"


def resources(layout: Layout, server: Server) -> Iterable[Resource]:
    patterns = {extensions()[name].package for name in extensions_of(*layout.site.apps)}
    yield from map(Package, sorted(map(layout.postgres.package, patterns)))
    yield Directory(FOLDER)
    yield File(EXTENSIONS, script("databases", "extensions.sql"))
    yield from reader_resources(layout.site)
    yield from session_watch.resources(layout)
    yield File(SQL, roles_sql(layout), mode=0o600, secret=True)
    yield from python_program(READ_DUMP, "databases.read_dump")
    yield File(f"{APPLY}.json", json_settings(Settings(roles=SQL, sockets=SOCKETS)))
    yield from python_program(APPLY, "databases.apply_roles")
    yield Task("roles and databases", APPLY, on=(SQL, APPLY), needs_primary=True)
    yield from analyze_resources()


COMPONENT = Component(
    name="databases",
    roles=frozenset({Role.DB}),
    after=("patroni",),
    resources=resources,
    alerts=alerts,
    changes_at_once=True,
    rests_on_standby=True,
)
