"""Loads a site and the plain server in turns, since the speed of a computer drifts. The lab is temporary."""

from __future__ import annotations

import asyncio
import os
import re
import shutil
import tempfile
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from statistics import median, quantiles

import aiohttp

from bench.command import colonnade
from bench.lab_site import await_serving, primary_of
from bench.processor_time import used_by_units
from bench.real_page import plain_server
from bench.real_page.visitors import Entrance, Visitor, logged_in, visit
from bench.row import Row, at_least, skipped
from colonnade import lab
from colonnade.cli.common.session import Session, open_session
from colonnade.errors import UserError
from colonnade.lab import nspawn
from colonnade.lab.spec import Machine

APP = Path(__file__).with_name("app")
TARGET = "a real page"
AIMS = {1: 0.95, 3: 0.85}
"""By the number of servers: the site's rate, divided by that of as many plain servers."""
# Three such servers leave half a core of two to the visitors.
CORES = 0.5
# Enough to use up the quota of every server.
VISITORS_PER_SERVER = 8
# A turn has one scrape of Prometheus.
ROUNDS, SECONDS, WARM_UP_SECONDS = 5, 10, 4
# With this pause between its requests, a single visitor stays below the quota.
PAUSE = 0.05
NOTES = "runuser -u postgres -- psql -At -d web -c 'SELECT text FROM tracker_note'"


@dataclass(frozen=True)
class Turn:
    seconds: float
    times: list[float]
    """The seconds of each request."""
    used: Counter[str]
    """Microseconds of processor time by unit."""

    @property
    def rate(self) -> float:
        return len(self.times) / self.seconds


@dataclass(frozen=True)
class Measured:
    """What a site or the plain server did."""

    servers: int
    idle: Turn
    alone: Turn
    """With a single visitor."""
    loaded: list[Turn]


def compared(spec: Path) -> Iterable[Row]:
    if os.geteuid() != 0:
        yield skipped(TARGET, "the lab needs root")
        return
    for servers in AIMS:
        with tempfile.TemporaryDirectory(prefix="colonnade-bench-") as folder:
            own_spec = write_project(Path(folder), servers)
            try:
                yield from rows(*measure(start(own_spec)))
            except UserError as error:
                yield Row(TARGET, f"failed: {error} {error.detail.strip()[-500:]}", ok=False)
            except (aiohttp.ClientError, TimeoutError) as error:
                yield Row(TARGET, f"failed: a request got no answer: {error!r}", ok=False)
            finally:
                colonnade("lab", "down", "-f", str(own_spec))


def write_project(folder: Path, servers: int) -> Path:
    """Returns the spec of the app on so many servers with all roles."""
    shutil.copytree(APP, folder, ignore=shutil.ignore_patterns(".*", "*.age", "__pycache__"), dirs_exist_ok=True)
    spec = folder / "colonnade.toml"
    addresses = ", ".join(f'{name} = "10.0.0.{number}"' for number, name in enumerate("abc"[:servers], 11))
    text = re.sub(r"^all = .*", f"all = {{ {addresses} }}", spec.read_text(), flags=re.M)
    spec.write_text(text if servers == 1 else f'vip = ["10.0.0.20", "10.0.0.21"]\n{text}')
    return spec


def start(spec: Path) -> Session:
    """Starts the site and the plain server."""
    done = colonnade("lab", "up", "-f", str(spec))
    if done.code or not await_serving(spec):
        raise UserError("lab up", "the site does not serve", detail=done.errors)
    session = open_session(spec, "lab")
    plain_server.start_plain_server(session)
    return session


def measure(session: Session) -> tuple[Measured, Measured]:
    """Returns the figures of the site and of the plain server. Raises UserError for a wrong page or a lost write."""
    spec, site = plain_server.with_plain_server(session), session.site
    *servers, plain = spec.all
    names = [machine.name for machine in spec.all]
    entrances = [
        Entrance(site.domain, addresses, session.vault.ca_cert) for addresses in (site.addresses, [plain.address])
    ]
    with ExitStack() as stack:
        stack.callback(lab.limit_cores, spec, names, None)
        lab.limit_cores(spec, names, CORES)
        results = asyncio.run(_take_turns(entrances, [tuple(servers), (plain,)]))
    for database, (_, notes) in zip((spec.named(primary_of(session)), plain), results, strict=True):
        if lost := notes - set(nspawn.run_script(spec, database, NOTES).split()):
            raise UserError(database.name, f"its database lacks {len(lost)} of {len(notes)} acknowledged notes")
    return results[0][0], results[1][0]


async def _take_turns(
    entrances: Sequence[Entrance], machines: Sequence[tuple[Machine, ...]]
) -> list[tuple[Measured, set[str]]]:
    """Returns the figures and the acknowledged notes of the site, and those of the plain server."""
    site_count, plain_count = (VISITORS_PER_SERVER * len(group) for group in machines)
    async with logged_in(entrances[0], site_count) as of_site, logged_in(entrances[1], plain_count) as of_plain:
        sides = list(zip((of_site, of_plain), machines, strict=True))
        for visitors, _ in sides:
            await visit(visitors, WARM_UP_SECONDS)
        rounds = [[await _turn(visitors, group) for visitors, group in sides] for _ in range(ROUNDS)]
        results = []
        for (visitors, group), loaded in zip(sides, zip(*rounds, strict=True), strict=True):
            alone, idle = await _turn(visitors[:1], group, PAUSE), await _turn([], group)
            notes = {note for visitor in visitors for note in visitor.notes}
            results.append((Measured(len(group), idle, alone, list(loaded)), notes))
        return results


async def _turn(visitors: Sequence[Visitor], machines: tuple[Machine, ...], pause: float = 0) -> Turn:
    before = used_by_units(machines)
    times, _ = await asyncio.gather(visit(visitors, SECONDS, pause), asyncio.sleep(SECONDS))
    return Turn(SECONDS, times, used_by_units(machines) - before)


def rows(site: Measured, plain: Measured) -> Iterator[Row]:
    ratios = [ours.rate / (site.servers * theirs.rate) for ours, theirs in zip(site.loaded, plain.loaded, strict=True)]
    name = f"{TARGET}, {site.servers} against {site.servers} plain"
    yield at_least(name, median(ratios), AIMS[site.servers], "times", remark=f"{min(ratios):.2f} to {max(ratios):.2f}")
    for label, measured in (("the site", site), ("a plain server", plain)):
        yield from _details(label, measured)


def _details(label: str, measured: Measured) -> Iterator[Row]:
    times = [time for turn in measured.loaded for time in turn.times]
    yield Row(f"  {label}", f"{median(turn.rate for turn in measured.loaded):.0f} a second, {_latency(times)}")
    yield Row("    a single visitor", _latency(measured.alone.times))
    used = sum((turn.used for turn in measured.loaded), Counter[str]())
    seconds = sum(turn.seconds for turn in measured.loaded)
    loaded, idle = used.total() / seconds, measured.idle.used.total() / measured.idle.seconds
    cores = f"{loaded / 1e6 / measured.servers:.2f} of {CORES}, and {idle / 1e6 / measured.servers:.3f} when idle"
    yield Row("    cores of each server", cores)
    yield Row("    ms of processor for each request", f"{used.total() / len(times) / 1000:.2f}")
    # What the unit uses without requests counts too: the quota pays for it.
    for unit, microseconds in used.most_common():
        if microseconds / len(times) >= 10:
            at_rest = measured.idle.used[unit] * seconds / measured.idle.seconds
            shares = f"{microseconds / len(times) / 1000:.2f}, of which {at_rest / len(times) / 1000:.2f} when idle too"
            yield Row(f"      {unit}", shares)


def _latency(times: Sequence[float]) -> str:
    return f"median {1000 * median(times):.1f} ms, p99 {1000 * quantiles(times, n=100, method='inclusive')[-1]:.1f} ms"
