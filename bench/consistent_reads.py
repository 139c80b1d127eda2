"""What `reads = "consistent"` adds to a commit and to a read: on a lab that runs without the key, or by version.

It measures without the key and with it in turns, because the computer's speed drifts.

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

from tests.lab.sites import LabSite

from bench import lab_site, releases
from bench.row import Row, at_most, skipped
from colonnade.cli.common.session import Session
from colonnade.components.app.environment import values
from colonnade.components.shared.postgres.clients import Client
from colonnade.components.shared.postgres.options import has_consistent_reads
from colonnade.errors import UserError
from colonnade.model.site import Role
from colonnade.remote.connection import connect
from colonnade.spec import load

TARGET = "a commit with consistent reads to one without"
LIMIT = 1.3
ROUNDS = 2
# After an apply replicas may be out of rotation for 10 s.
SETTLE_SECONDS = 15
# What read_back.py prints: figures by pace.
Turn = dict[str, dict[str, float]]


def compared(spec: Path) -> Iterable[Row]:
    has_key = has_consistent_reads(load(spec, "lab").site)
    if why := lab_site.why_not(spec) or ("the spec has the key" if has_key else ""):
        yield skipped(TARGET, why)
        return
    try:
        yield from rows(*in_turns(LabSite(spec)))
    except UserError as error:
        yield skipped(TARGET, str(error))


def against_releases(spec: Path) -> Iterable[Row]:
    if why := releases.why_not():
        yield skipped(TARGET, why)
        return
    for version in releases.versions():
        with releases.deployed_by(version, 3) as site:
            has_key = "reads" in json.loads(site.run("schema").stdout)["$defs"]["PatroniOptions"]["properties"]
            consistent, plain = in_turns(site) if has_key else ([], [_measure(site) for _ in range(ROUNDS + 1)])
        yield Row(f"version {version}", "" if has_key else "has no consistent reads")
        yield from rows(consistent, plain)


def in_turns(site: LabSite) -> tuple[list[Turn], list[Turn]]:
    """Returns the turns with the key and those without it, which are the first and the last."""
    original = site.spec.read_text()
    consistent, plain = [], [_measure(site)]
    for _ in range(ROUNDS):
        try:
            _apply(site, with_key(original))
            consistent.append(_measure(site))
        finally:
            _apply(site, original)
        plain.append(_measure(site))
    return consistent, plain


def rows(consistent: list[Turn], plain: list[Turn]) -> Iterable[Row]:
    def times(turns: list[Turn], pace: str, figure: str = "commit") -> list[float]:
        return [turn[pace][figure] for turn in turns]

    def against(ours: list[float], theirs: list[float]) -> tuple[float, str]:
        return mean(ours) / mean(theirs), f"{_listed(ours)} to {_listed(theirs)}"

    if consistent:
        ratio, remark = against(times(consistent, "paced"), times(plain, "paced"))
        yield at_most(TARGET, ratio, LIMIT, "times", remark=remark)
        for name, figure in (("each commit right after the last read", "commit"), ("that read", "read")):
            ratio, remark = against(times(consistent, "at_once", figure), times(plain, "at_once", figure))
            yield Row(f"  {name}", f"{ratio:.2f} times, {remark}")
        count, stale, by_replicas = (_total(consistent, name) for name in ("rows", "stale", "by_replicas"))
        without = f"{_total(plain, 'stale')} of {_total(plain, 'rows')} without the key"
        yield at_most("  stale", stale, 0, "reads", 0, f"of {count}, {by_replicas} on replicas; {without}")
    ratio, remark = against(times(plain, "paced"), times(plain, "at_once"))
    yield Row("  without the key: after a pause to at once", f"{ratio:.2f} times, {remark}")


def _listed(milliseconds: list[float]) -> str:
    return " ".join(f"{time:.2f}" for time in milliseconds) + " ms"


def _total(turns: list[Turn], name: str) -> float:
    return sum(figures[name] for turn in turns for figures in turn.values())


def with_key(spec: str) -> str:
    table = '[postgres]\nreads = "consistent"\n'
    return spec.replace("\n[postgres]\n", f"\n{table}") if "\n[postgres]\n" in spec else f"{spec}\n{table}"


def _apply(site: LabSite, text: str) -> None:
    site.spec.write_text(text)
    done = site.run("apply", "-f", str(site.spec), "-e", "lab", "--yes", check=False)
    if done.returncode:
        raise UserError("apply", done.stderr.strip().split("\n")[-1], "colonnade status -e lab")
    sleep(SETTLE_SECONDS)


def _measure(site: LabSite) -> Turn:
    return asyncio.run(_read_back(site.session))


async def _read_back(session: Session) -> Turn:
    site, app = session.site, session.site.apps[0]
    login = session.vault.login(app.name, f"postgres/app/{app.name}")
    unused = dict.fromkeys(("cache", "secret_key", "former_keys"), "")
    variables = values(app, "", {"database_user": login.user, "database": login.password, **unused}, Client.POOLS)
    urls = json.dumps([variables["DATABASE_URL"], variables["DATABASE_REPLICA_URL"]])
    program = Path(__file__).with_name("read_back.py").read_text()
    async with connect(site.with_role(Role.APP)[0], site.access) as remote:
        output = await remote.require(f"python3 -c {shlex.quote(program)}", "the measurement failed", urls.encode())
    measured: Turn = json.loads(output)
    return measured
