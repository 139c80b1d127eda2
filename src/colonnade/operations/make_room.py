"""Frees room on full database disks, so that the operator can drop or empty a table."""

from __future__ import annotations

from dataclasses import dataclass

from colonnade.components.ballast.api import PROGRAM
from colonnade.components.shared.postgres.psql import psql
from colonnade.errors import UserError
from colonnade.model.progress import server_lines
from colonnade.model.scripts import sql_script
from colonnade.model.site import Role
from colonnade.observe.run_probes import run_probes
from colonnade.onhost.lib.sizes import format_size
from colonnade.operations.session import Session
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet, open_fleet
from colonnade.remote.waiting import Wait, progress_of

RETURN = 180
"""Seconds without progress in which etcd and PostgreSQL must start again and commit."""
LARGEST = sql_script("components/ballast", "largest-tables")
SHOWN = 10


@dataclass(frozen=True)
class Table:
    database: str
    name: str
    size: int
    """Bytes, with its indexes."""


async def make_room(session: Session) -> list[Table]:
    """Deletes a ballast file on each database server, and returns the largest tables once a commit succeeds.

    It takes no lock: a deploy that hangs on the full disk may hold that.
    """
    async with open_fleet(session.site.with_role(Role.DB), session.site.access) as fleet:
        files_left = await _delete_ballast(session, fleet)
        primary = await _await_commit(session, fleet, files_left)
        return await _largest_tables(primary)


async def _delete_ballast(session: Session, fleet: Fleet) -> bool:
    """Returns whether any server has another file. A server that fails does not keep the others full."""

    async def delete(remote: Remote) -> int:
        """Deletes ballast on the server, and returns how many ballast files are left."""
        answer = await remote.require(f"{PROGRAM} delete", "no ballast can be deleted", hint="colonnade apply")
        freed, left = map(int, answer.split())
        result = f"{format_size(freed)} freed, ballast files left: {left}" if freed else "no ballast file is left"
        session.log(f"{remote.server.name}: {result}")
        return left

    answers, errors = await fleet.run_on(delete)
    failures = [*errors.values(), *fleet.failures.values()]
    if not answers:
        raise failures[0]
    for error in failures:
        session.log(f"warning: {error}")
    return any(answers.values())


async def _await_commit(session: Session, fleet: Fleet, files_left: bool) -> Remote:
    """Returns the primary, once it has confirmed a commit."""
    hint = "run the command again for more room" if files_left else "give the servers larger disks"
    problem = UserError(session.site.name, "the database takes no commit yet", f"colonnade status; {hint}")
    wait = Wait(RETURN, 1, server_lines(session.log))
    while True:
        readings = await run_probes(session.layout(), fleet, list(fleet.remotes), ("patroni",))
        for name, of_server in readings.items():
            commits = (reading.facts for reading in of_server if reading.name == "commits")
            if any(facts.role == "primary" or facts.serves == "alone" for facts in commits):
                return fleet.remotes[name]
        await wait.pause_or_raise(problem, progress_of(readings))


async def _largest_tables(primary: Remote) -> list[Table]:
    """Returns the largest tables of all databases, the largest first."""

    async def rows(database: str, sql: str) -> list[str]:
        problem = "the database takes commits, but its tables cannot be listed"
        return (await primary.require(psql(database), problem, sql.encode(), "colonnade psql")).decode().splitlines()

    tables = []
    for database in await rows("postgres", "SELECT datname FROM pg_database WHERE NOT datistemplate AND datallowconn"):
        for row in await rows(database, LARGEST):
            size, _, name = row.partition("|")
            tables.append(Table(database, name, int(size)))
    return sorted(tables, key=lambda table: -table.size)[:SHOWN]
