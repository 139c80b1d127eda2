"""A release's migration on a copy of the database. It reaches nothing else, and cannot write uploaded files."""

from __future__ import annotations

import json
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass
from time import perf_counter

from colonnade.components.app.api import MOUNT_SOCKETS, release_command, unit_properties
from colonnade.components.local_proxy.api import LOGIN_LUA, USER
from colonnade.components.pgbackrest.api import REHEARSAL_PORT, REHEARSAL_SOCKETS
from colonnade.components.shared.postgres.clients import PORTS, SOCKET_FOLDERS, Client
from colonnade.components.shared.postgres.direct import SOCKET_FOLDER
from colonnade.components.shared.postgres.paths import AS_POSTGRES
from colonnade.components.shared.postgres.psql import PSQL, with_values
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.scripts import shell_script, sql_script
from colonnade.model.site import Role, host_port
from colonnade.onhost.lib.unit_names import AppUnit
from colonnade.operations.deploy.run_command import Invocation, exec_command
from colonnade.remote.connection import Remote

PROXY = "colonnade-rehearsal-proxy"
"""The unit, and its network namespace."""
ON_COPY = f"{AS_POSTGRES} {PSQL} -h {REHEARSAL_SOCKETS} -p {REHEARSAL_PORT} -d postgres"
READ_ONLY = {"ReadWritePaths": "ReadOnlyPaths", "BindPaths": "BindReadOnlyPaths"}
MOST_OUTPUT = 4000


@dataclass(frozen=True, slots=True)
class LockedTable:
    """With the longest time in seconds that one transaction held it."""

    table: str
    against_reads: float | None
    against_writes: float


@dataclass(frozen=True, slots=True)
class Rehearsed:
    app: str
    release: str
    passed: bool
    seconds: float
    locks: tuple[LockedTable, ...]
    output: str
    """The end of what the migration printed."""


async def rehearse_migration(layout: Layout, app: App, release: str, server: Remote, copy: Remote) -> Rehearsed:
    """Run a release's migration on `server`, against the copy of the database that runs on `copy`."""
    unit = AppUnit(app.name, "rehearsal").stem
    command = exec_command(unit, _migration(app, release), terminal=False)
    async with proxy_to_copy(layout, server, copy), _watched_locks(copy, app) as locks:
        started = perf_counter()
        result = await server.run(command)
        seconds = round(perf_counter() - started, 1)
    if result.status < 0:
        raise UserError(server.server.name, "the connection was lost during the rehearsal", "run the command again")
    return Rehearsed(app.name, release, result.status == 0, seconds, tuple(locks), result.detail[-MOST_OUTPUT:])


def _migration(app: App, release: str) -> Invocation:
    """Returns the invocation of the release's migration: confined, and with a time limit."""
    properties = (*confined(app, release), f"RuntimeMaxSec={app.migrate_limit}")
    return Invocation(tuple(release_command(app, str(app.migrate))), properties)


def confined(app: App, release: str) -> tuple[str, ...]:
    """Return the properties of a unit of the release that reaches only the proxy, and writes no uploaded file."""
    properties = unit_properties(app, f"releases/{release}", client=Client.MIGRATIONS)
    live = (line.partition("=") for line in properties if line != MOUNT_SOCKETS)
    return (
        *(f"{READ_ONLY.get(name, name)}={value}" for name, _, value in live),
        f"NetworkNamespacePath=/run/netns/{PROXY}",
        # A network namespace does not hide a socket in a folder, and these sockets lead to the live database.
        *(f"InaccessiblePaths=-{folder}" for folder in (*SOCKET_FOLDERS.values(), SOCKET_FOLDER)),
    )


@asynccontextmanager
async def proxy_to_copy(layout: Layout, server: Remote, copy: Remote, cache_port: int = 0) -> AsyncIterator[None]:
    """Make the namespace that leads to the copy, and with `cache_port` also to an app's Valkey."""
    certificate = layout.certificate(Client.MIGRATIONS, server.server)
    script = shell_script(
        "operations/rehearse",
        "rehearsal-proxy",
        UNIT=PROXY,
        COPY=host_port(copy.server.address, REHEARSAL_PORT),
        PORT=PORTS[Client.MIGRATIONS],
        CACHE_PORT=cache_port,
        ACCOUNT=USER,
        LOGIN=LOGIN_LUA,
        CA=certificate.ca_path,
        NAME=layout.site.role_name(Role.DB),
        CERTIFICATE=certificate.bundle_path,
    )
    try:
        await server.require(script, "cannot lead the migration to the copy")
        yield
    finally:
        await server.run(shell_script("operations/rehearse", "rehearsal-proxy", UNIT=PROXY, COPY=""))


@asynccontextmanager
async def _watched_locks(copy: Remote, app: App) -> AsyncIterator[list[LockedTable]]:
    """Watch which tables get locked during the block. The list is filled when the block has ended."""
    locks = list[LockedTable]()
    async with copy.open_process(f"{ON_COPY} 2>&1") as watcher:
        watcher.write(with_values(sql_script("operations/rehearse", "watch-locks"), app=app.name))
        watcher.process.stdin.write_eof()
        if (line := await watcher.line()) != b"watching\n":
            raise UserError(app.name, "the copy lacks its database", "colonnade backup now", detail=line.decode())
        yield locks
        await copy.require(ON_COPY, "the copy has ended", b"INSERT INTO ended DEFAULT VALUES")
        while line := await watcher.line():
            if not line.startswith(b"["):
                raise UserError(copy.server.name, "the locks could not be watched", detail=line.decode())
            locks.append(LockedTable(*json.loads(line)))
    await copy.require(ON_COPY, "the copy has ended", b"DROP TABLE ended")
