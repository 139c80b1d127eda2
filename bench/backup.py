"""What backups cost: their speed beside PostgreSQL's own tools, the visitors' wait meanwhile, and the bytes of a day.

On the lab of the spec, which must run. The app's database gets a table of 1 GB, which is removed at the end.
"""

from __future__ import annotations

import asyncio
import json
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path
from time import perf_counter

from bench.command import colonnade
from bench.deploy import under_load
from bench.lab_site import why_not
from bench.row import Row, at_most, skipped
from colonnade.cli.common.session import Session, open_session
from colonnade.components.pgbackrest import ROOT
from colonnade.components.pgbackrest.options import backup_servers
from colonnade.components.shared.postgres.paths import AS_POSTGRES, SOCKETS
from colonnade.errors import UserError
from colonnade.remote.fleet import open_fleet

# A million rows of 1 kB that cannot be compressed much.
FILL = """
CREATE TABLE bench_rows AS
SELECT i, (SELECT string_agg(md5(random()::text || i || j), '') FROM generate_series(1, 30) AS j) AS body
FROM generate_series(1, 1000000) AS i
"""
# The first reader marks every row as committed, which would change every page.
SETTLE = "VACUUM (FREEZE) bench_rows"
CHANGE = "UPDATE bench_rows SET body = reverse(body) WHERE i <= 10000"
# What people used before, on the same server.
TOOLS = {
    "pg_basebackup": f"pg_basebackup -h {SOCKETS} -U replicator -D - -Ft -X fetch -Z server-zstd -c fast",
    "pg_dump": f"pg_dump -h {SOCKETS} -Fc {{app}}",
}


def backed_up(spec: Path, rate: int) -> Iterable[Row]:
    if why := why_not(spec):
        yield skipped("backup under load", why)
        return
    try:
        session = open_session(spec, "lab")
        with filled(spec):
            yield from _under_load(session, spec, rate)
            yield from _beside_other_tools(session)
            _ask(spec, CHANGE)
            _command(spec, "backup", "now")
            yield Row("  bytes of a day with 1 % of 1 GB changed", f"{_newest_size(session, spec) / 1e6:.0f} MB")
    except UserError as error:
        yield skipped("backup", f"{error.problem}; try: {error.hint}")


def _under_load(session: Session, spec: Path, rate: int) -> Iterator[Row]:
    seen = asyncio.run(under_load(session, "backup now", spec, rate))
    if seen.code:
        raise UserError("backup now", seen.errors.strip(), "see colonnade status")
    yield at_most(f"backup of 1 GB under {rate} a second: failed requests", len(seen.failed), 0, "", 0)
    remark = f"{seen.during:.0f} ms during, {seen.before:.0f} ms before, {seen.ended - seen.began:.0f} s"
    yield at_most("  p99 during to p99 before", seen.during / seen.before, 1.5, "times", 1, remark)


def _beside_other_tools(session: Session) -> Iterator[Row]:
    """One after the other on the first server that keeps backups."""
    app = session.site.apps[0].name
    ours = asyncio.run(_seconds(session, f"{ROOT}/backup full"))
    for name, command in TOOLS.items():
        theirs = asyncio.run(_seconds(session, f"{AS_POSTGRES} {command.format(app=app)} >/dev/null"))
        yield Row(
            f"  time of a full backup to that of {name}", f"{ours / theirs:.1f} times, {ours:.0f} s to {theirs:.0f} s"
        )


async def _seconds(session: Session, command: str) -> float:
    server = backup_servers(session.site)[0]
    async with open_fleet([server], session.site.access) as fleet:
        began = perf_counter()
        status, _, errors = await fleet.remotes[server.name].run(command)
        if status:
            raise UserError(server.name, errors.decode(errors="replace").strip(), "see colonnade status")
        return perf_counter() - began


def _newest_size(session: Session, spec: Path) -> int:
    """Of the server that has a full backup of the table."""
    keeper = backup_servers(session.site)[0].name
    backups = json.loads(_command(spec, "backup", "list", "-o", "json"))
    return int([backup for backup in backups if backup["server"] == keeper][-1]["size"])


@contextmanager
def filled(spec: Path) -> Iterator[None]:
    _ask(spec, FILL)
    try:
        _ask(spec, SETTLE)
        yield
    finally:
        _ask(spec, "DROP TABLE IF EXISTS bench_rows")


def _ask(spec: Path, statement: str) -> None:
    _command(spec, "psql", last=("--", "-qc", statement))


def _command(spec: Path, *words: str, last: tuple[str, ...] = ()) -> str:
    done = colonnade(*words, "-f", str(spec), "-e", "lab", *last)
    if done.code:
        raise UserError(" ".join(words), done.errors.strip(), "see colonnade status")
    return done.output
