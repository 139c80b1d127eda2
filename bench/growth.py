"""Whether more servers carry more, and what more servers cost `plan`. The parts share a temporary lab."""

from __future__ import annotations

import asyncio
import os
import re
import shutil
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import ExitStack
from pathlib import Path

from bench.command import Run, best, colonnade
from bench.lab_site import await_serving, primary_of
from bench.pgbench import pgbench, through
from bench.processor_time import computer_ticks, used_by_units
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
SECONDS = 15
# Queues empty, and a drain reaches every pool.
SETTLE = 10
# Four for each of four servers: none waits for work.
CLIENTS = 16
QUERY = "SELECT count(*) FROM generate_series(1, 50000)"
Roles = Mapping[str, Sequence[int]]
"""The numbers of the servers with each role."""
TEN: Roles = {"lb": (1,), "web": (1,), "monitor": (1,), "app": range(2, 6), "db": range(6, 11)}
# Web servers make the difference: as many app servers would overload two cores.
THIRTY: Roles = {**TEN, "web": (1, *range(11, 31))}


def on_own_lab(parts: Iterable[Callable[[Path], Iterable[Row]]]) -> Iterator[Row]:
    if os.geteuid() != 0:
        yield skipped("a lab of ten servers", "the lab needs root")
        return
    with tempfile.TemporaryDirectory(prefix="colonnade-bench-") as folder:
        shutil.copytree(APP, folder, ignore=shutil.ignore_patterns(".*", "*.toml", "*.age"), dirs_exist_ok=True)
        spec = Path(folder, "colonnade.toml")
        try:
            _up(spec, TEN)
            for part in parts:
                yield from part(spec)
        except UserError as error:
            yield _failed("a lab of ten servers", error)
        finally:
            colonnade("lab", "down", "-f", str(spec))


def app_servers(spec: Path) -> Iterable[Row]:
    return _four_to_one("four app servers against one", spec, Role.APP, pages, 3.6)


def replicas(spec: Path) -> Iterable[Row]:
    return _four_to_one("four replicas against one", spec, Role.DB, reads, 3.4)


def plans(spec: Path) -> Iterable[Row]:
    """Leaves the lab with thirty servers."""
    name = "`plan` of 30 servers against 10"
    try:
        ten = _plan(spec)
        yield Row("`plan` of 10 servers", f"{ten.seconds:.2f} s, {ten.cpu:.2f} s of processor")
        _up(spec, THIRTY)
        thirty = _plan(spec)
    except UserError as error:
        yield _failed(name, error)
        return
    remark = f"{thirty.seconds:.2f} s, {thirty.cpu:.2f} s of processor"
    yield at_most(name, thirty.seconds / ten.seconds, 3, "times", remark=remark)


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


def _four_to_one(name: str, spec: Path, role: Role, load: Callable[[Session], float], aim: float) -> Iterator[Row]:
    """The same site both times: three of the four are drained."""
    session, site = open_session(spec, "lab"), ("-f", str(spec), "-e", "lab")
    try:
        _require_serving(spec)
        members = [server.name for server in session.site.with_role(role)]
        primary = primary_of(session)
        four = [server for server in members if server != primary]
        with ExitStack() as stack:
            stack.callback(lab.limit_cores, spec_of(session), four, None)
            lab.limit_cores(spec_of(session), four, CORES)
            of_four, four_used = _measure(session, load, members)
            for server in four[1:]:
                stack.callback(colonnade, "undrain", server, *site)
                _require(colonnade("drain", server, *site))
            time.sleep(SETTLE)
            of_one, one_used = _measure(session, load, members)
    except UserError as error:
        yield _failed(name, error)
        return
    yield at_least(name, of_four / of_one, aim, "times", remark=f"{of_four:.0f} to {of_one:.0f} a second")
    yield Row("  cores with four", four_used)
    yield Row("  cores with one", one_used)


def _measure(session: Session, load: Callable[[Session], float], servers: Iterable[str]) -> tuple[float, str]:
    """The rate, and as text who did the work: a ratio says nothing if the computer was the limit."""
    machines = [spec_of(session).named(server) for server in servers]
    before = [used_by_units((machine,)).total() for machine in machines]
    ticks, began = computer_ticks(), time.monotonic()
    rate = load(session)
    busy, microseconds = computer_ticks().busy_since(ticks), 1e6 * (time.monotonic() - began)
    cores = (
        f"{machine.name} {(used_by_units((machine,)).total() - used) / microseconds:.2f}"
        for machine, used in zip(machines, before, strict=True)
    )
    return rate, f"{', '.join(cores)}; this computer {busy:.0f} % busy"


def _plan(spec: Path) -> Run:
    _require_serving(spec)
    return _require(best(lambda: colonnade("plan", "--exit-code", "-f", str(spec), "-e", "lab"), 3))


def spec_text(roles: Roles) -> str:
    """The benchmarks' app with one worker, on these servers."""
    lines = (
        f"{role} = {{ " + ", ".join(f's{number} = "10.0.0.{10 + number}"' for number in numbers) + " }"
        for role, numbers in roles.items()
    )
    text = re.sub(r"^all = .*", "\n".join(lines), (APP / "colonnade.toml").read_text(), flags=re.M)
    return text.replace('name = "bench"', 'name = "growth"').replace("[apps.web]\n", "[apps.web]\nworkers = 1\n")


def _up(spec: Path, roles: Roles) -> None:
    spec.write_text(spec_text(roles))
    _require(colonnade("lab", "up", "-f", str(spec)))
    _require_serving(spec)


def _require_serving(spec: Path) -> None:
    if not await_serving(spec):
        status = colonnade("status", "-f", str(spec), "-e", "lab").output
        raise UserError("growth", "the site is not healthy", detail=status)


def _require(run: Run) -> Run:
    if run.code:
        raise UserError("growth", " ".join((run.errors or run.output).strip().split("\n")[-4:]))
    return run


def _failed(name: str, error: UserError) -> Row:
    return Row(name, f"failed: {error.problem} {error.detail.strip()}", ok=False)
