"""What `reads = "consistent"` adds to a commit and to a read. On a lab that runs without the key.

It adds the key to the spec for a while, and measures without it before and after: the computer's speed drifts.

The limit is for commits at the same pace. A commit after a pause of some milliseconds is slower than the commits of a
tight loop, with and without the key, and a consistent read is such a pause.
"""

from __future__ import annotations

import asyncio
import json
import shlex
from collections.abc import Iterable
from pathlib import Path
from statistics import mean
from time import sleep

from bench.command import colonnade
from bench.lab_site import why_not
from bench.row import Row, at_most, skipped
from colonnade.cli.common.session import open_session
from colonnade.components.app.environment import values
from colonnade.components.shared.postgres.clients import Client
from colonnade.components.shared.postgres.options import has_consistent_reads
from colonnade.errors import UserError
from colonnade.model.site import Role
from colonnade.remote.connection import connect
from colonnade.spec import load

TARGET = "a commit with consistent reads to one without"
LIMIT = 1.3
# After an apply replicas may be out of rotation for 10 s.
SETTLE_SECONDS = 15
Figures = dict[str, float]


def compared(spec: Path) -> Iterable[Row]:
    if why := why_not(spec) or ("the spec has the key" if has_consistent_reads(load(spec, "lab").site) else ""):
        yield skipped(TARGET, why)
        return
    original = spec.read_text()
    try:
        before = asyncio.run(_measure(spec))
        try:
            _apply(spec, with_key(original))
            consistent = asyncio.run(_measure(spec))
        finally:
            _apply(spec, original)
        after = asyncio.run(_measure(spec))
    except UserError as error:
        yield skipped(TARGET, str(error))
        return
    ratio, remark = _commits(consistent["paced"], before["paced"], after["paced"])
    yield at_most(TARGET, ratio, LIMIT, "times", remark=remark)
    ratio, remark = _commits(consistent["at_once"], before["at_once"], after["at_once"])
    yield Row("  each commit right after the last read", f"{ratio:.2f} times, {remark}")
    read = mean((before["at_once"]["read"], after["at_once"]["read"]))
    yield Row("  a read right after a commit", f"{consistent['at_once']['read']:.2f} ms to {read:.2f} ms")
    rows, stale, by_replicas = (_total(consistent, name) for name in ("rows", "stale", "by_replicas"))
    remark = f"of {rows}, {by_replicas} on replicas; {_total(before, 'stale')} without the key"
    yield at_most("  stale", stale, 0, "reads", 0, remark)


def _commits(consistent: Figures, before: Figures, after: Figures) -> tuple[float, str]:
    """Returns the ratio of the commits' times, and the times as text."""
    remark = f"{consistent['commit']:.2f} ms to {before['commit']:.2f} and {after['commit']:.2f} ms"
    return consistent["commit"] / mean((before["commit"], after["commit"])), remark


def _total(by_pace: dict[str, Figures], name: str) -> float:
    return sum(figures[name] for figures in by_pace.values())


def with_key(spec: str) -> str:
    table = '[postgres]\nreads = "consistent"\n'
    return spec.replace("\n[postgres]\n", f"\n{table}") if "\n[postgres]\n" in spec else f"{spec}\n{table}"


def _apply(spec: Path, text: str) -> None:
    spec.write_text(text)
    done = colonnade("apply", "-f", str(spec), "-e", "lab", "--yes")
    if done.code:
        raise UserError("apply", done.errors.strip().split("\n")[-1], "colonnade status -e lab")
    sleep(SETTLE_SECONDS)


async def _measure(spec: Path) -> dict[str, Figures]:
    layout = open_session(spec, "lab").known_design().layout
    site, app = layout.site, layout.site.apps[0]
    login = layout.vault.login(app.name, f"postgres/app/{app.name}")
    unused = dict.fromkeys(("cache", "secret_key", "former_keys"), "")
    variables = values(app, "", {"database_user": login.user, "database": login.password, **unused}, Client.POOLS)
    urls = json.dumps([variables["DATABASE_URL"], variables["DATABASE_REPLICA_URL"]])
    program = Path(__file__).with_name("read_back.py").read_text()
    async with connect(site.with_role(Role.APP)[0], site.access) as remote:
        output = await remote.require(f"python3 -c {shlex.quote(program)}", "the measurement failed", urls.encode())
    measured: dict[str, Figures] = json.loads(output)
    return measured
