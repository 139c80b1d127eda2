"""`colonnade psql`: a shell in the database."""

from __future__ import annotations

import asyncio
import shlex
import sys
from typing import Annotated

import typer

from colonnade.cli.common.app_option import AppOption, selected_app
from colonnade.cli.common.attach import attach
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption
from colonnade.cli.common.session import Session, log, open_session
from colonnade.components.pgbackrest.api import COPY_SOCKETS
from colonnade.components.shared.postgres.paths import AS_POSTGRES, SOCKETS
from colonnade.model.site import Role
from colonnade.operations.database_servers import find_primary, find_replica
from colonnade.operations.restore.beside import find_copy
from colonnade.remote.fleet import open_fleet

IDLE_LIMIT = "idle_in_transaction_session_timeout"

ArgumentsArgument = Annotated[list[str] | None, typer.Argument(help="for psql, after --", show_default=False)]


def psql(
    arguments: ArgumentsArgument = None,
    app: AppOption = None,
    replica: Annotated[bool, typer.Option("--replica", help="read from a replica")] = False,
    beside: Annotated[
        bool, typer.Option("--beside", help="the copy that `colonnade restore --beside` has made")
    ] = False,
    admin: Annotated[bool, typer.Option("--admin", help="as the superuser, not as the app")] = False,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
) -> None:
    """Open psql in an app's database. Example: `colonnade psql -- -c "SELECT count(*) FROM orders"`"""
    session = open_session(file, environment)
    chosen = selected_app(session.site, app)
    name = chosen.name
    options = [] if admin else [f"-c role={name}"]
    # Visitors would wait for the locks of a forgotten transaction. A script may wait for its input, as from pg_dump.
    if chosen.limit_requests and not beside and sys.stdin.isatty():
        options.append(f"-c {IDLE_LIMIT}={chosen.timeout}s")
        log(f"a transaction is rolled back when it idles for {chosen.timeout} s; to allow that: SET {IDLE_LIMIT} = 0;")
    words = ["psql", "-h", COPY_SOCKETS if beside else SOCKETS, "-d", name, *(arguments or ())]
    command = f"{AS_POSTGRES} env PGOPTIONS={shlex.quote(' '.join(options))} {shlex.join(words)}"
    raise typer.Exit(asyncio.run(_run(session, command, replica=replica, beside=beside)))


async def _run(session: Session, command: str, *, replica: bool, beside: bool) -> int:
    """Runs the command on the primary, a replica or the restored copy, with the operator's terminal."""
    async with open_fleet(session.site.with_role(Role.DB), session.site.access) as fleet:
        if beside:
            remote = await find_copy(fleet)
        else:
            remote = await (find_replica if replica else find_primary)(session, fleet)
        return await attach(remote, f"cd / && {command}")
