"""Whether more servers carry more, and what more servers cost `plan`. Each part makes a lab of its own."""

from __future__ import annotations

import asyncio
import os
import re
import shutil
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path

from bench.command import Run, best, colonnade
from bench.lab_site import await_serving, primary_of
from bench.pgbench import pgbench, through
from bench.processor_time import computer_ticks
from bench.row import Row, at_least, at_most, skipped
from colonnade import lab
from colonnade.cli.common.session import Session, open_session
from colonnade.cli.lab import spec_of
from colonnade.drill.history import Operation, Result
from colonnade.drill.load import Load, Request, Visitors, running
from colonnade.errors import UserError
from colonnade.model.site import Role

APP = Path(__file__).with_name("app")
# Four such servers leave one of two cores to all others and to the load.
CORES = 0.25
SECONDS = 20
# Queues empty, and a drain reaches every pool.
SETTLE = 10
# Four for each of four servers: none waits for work.
CLIENTS = 16
QUERY = "SELECT count(*) FROM generate_series(1, 50000)"
Roles = Mapping[str, Sequence[int]]
"""The numbers of the servers with each role."""
FOUR_APPS = {"lb": (1, 2), "web": (1, 2), "db": (1, 2, 3), "monitor": (3,), "app": (4, 5, 6, 7)}
FOUR_REPLICAS = {"lb": (1, 2), "web": (1, 2), "app": (1,), "monitor": (2,), "db": (3, 4, 5, 6, 7)}


def with_servers(count: int) -> Roles:
    """Web servers make the difference: as many app servers would overload two cores."""
    return {"lb": (1, 2), "db": (3, 4, 5), "monitor": (6,), "app": (7, 8), "web": range(9, count + 1)}


def app_servers(_: Path) -> Iterable[Row]:
    yield from _guarded(
        "four app servers against one", lambda name: _four_to_one(name, FOUR_APPS, Role.APP, pages, 3.6)
    )


def replicas(_: Path) -> Iterable[Row]:
    yield from _guarded(
        "four replicas against one", lambda name: _four_to_one(name, FOUR_REPLICAS, Role.DB, reads, 3.4)
    )


def plans(_: Path) -> Iterable[Row]:
    yield from _guarded("`plan` of 30 servers against 10", _thirty_to_ten)


def pages(session: Session) -> float:
    """Answers a second to clients that never pause."""
    site, operations = session.site, list[Operation]()
    visitors = Visitors(steps=(Request(kind="http.get", path="/work"),), count=CLIENTS, think=0)
    load = Load(
        domain=site.domain,
        addresses=site.addresses,
        ca_cert=session.visitor_cas,
        origin=time.monotonic(),
        visitors=(visitors,),
    )

    async def make() -> None:
        async with running(load, operations.append):
            await asyncio.sleep(SECONDS)

    asyncio.run(make())
    if failed := [operation for operation in operations if operation.result is not Result.OK]:
        raise UserError("load", f"{len(failed)} requests failed, the first with: {failed[0].detail}")
    return len(operations) / (operations[-1].ended - operations[0].started)


def reads(session: Session) -> float:
    """Queries a second through `DATABASE_REPLICA_URL`."""
    options = f"--no-vacuum --client={CLIENTS} --time={SECONDS} --file=-"
    return pgbench(session, through(session, suffix="_replica"), options, QUERY)


def _four_to_one(name: str, roles: Roles, role: Role, rate: Callable[[Session], float], aim: float) -> Iterator[Row]:
    """The same site both times: three of the four are drained."""
    with _own_lab() as spec:
        session = _up(spec, roles)
        primary = primary_of(session)
        four = [server.name for server in session.site.with_role(role) if server.name != primary]
        lab.limit_cores(spec_of(session), four, CORES)
        time.sleep(SETTLE)
        before = computer_ticks()
        of_four = rate(session)
        busy = computer_ticks().busy_since(before)
        for server in four[1:]:
            _require(colonnade("drain", server, "-f", str(spec), "-e", "lab"))
        time.sleep(SETTLE)
        of_one = rate(session)
    remark = f"{of_four:.0f} to {of_one:.0f} a second; this computer {busy:.0f} % busy"
    yield at_least(name, of_four / of_one, aim, "times", remark=remark)


def _thirty_to_ten(name: str) -> Iterator[Row]:
    runs = []
    with _own_lab() as spec:
        for count in (10, 30):
            _up(spec, with_servers(count))
            runs.append(_require(best(lambda: colonnade("plan", "--exit-code", "-f", str(spec), "-e", "lab"))))
    ten, thirty = runs
    remark = f"{thirty.seconds:.2f} s to {ten.seconds:.2f} s; processor {thirty.cpu:.2f} s to {ten.cpu:.2f} s"
    yield at_most(name, thirty.seconds / ten.seconds, 3, "times", remark=remark)


def spec_text(roles: Roles) -> str:
    """The benchmarks' app with one worker, on these servers."""
    lines = (
        f"{role} = {{ " + ", ".join(f's{number} = "10.0.0.{10 + number}"' for number in numbers) + " }"
        for role, numbers in roles.items()
    )
    text = re.sub(r"^all = .*", "\n".join(lines), (APP / "colonnade.toml").read_text(), flags=re.M)
    return text.replace('name = "bench"', 'name = "growth"').replace("[apps.web]\n", "[apps.web]\nworkers = 1\n")


@contextmanager
def _own_lab() -> Iterator[Path]:
    """The path for its spec."""
    with tempfile.TemporaryDirectory(prefix="colonnade-bench-") as folder:
        shutil.copytree(APP, folder, ignore=shutil.ignore_patterns(".*", "*.toml", "*.age"), dirs_exist_ok=True)
        spec = Path(folder, "colonnade.toml")
        try:
            yield spec
        finally:
            colonnade("lab", "down", "-f", str(spec))


def _up(spec: Path, roles: Roles) -> Session:
    spec.write_text(spec_text(roles))
    _require(colonnade("lab", "up", "-f", str(spec)))
    if not await_serving(spec):
        raise UserError("growth", "the site does not serve")
    return open_session(spec, "lab")


def _require(run: Run) -> Run:
    if run.code:
        raise UserError("growth", " ".join((run.errors or run.output).strip().split("\n")[-2:]))
    return run


def _guarded(name: str, part: Callable[[str], Iterable[Row]]) -> Iterator[Row]:
    try:
        yield from part(name) if os.geteuid() == 0 else [skipped(name, "the lab needs root")]
    except UserError as error:
        yield skipped(name, f"{error.problem} {error.detail.strip()}")
