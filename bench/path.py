"""What a request costs on its way to the app: processor time of each daemon, beside HAProxy and nginx set up by hand,
and beside Caddy.

On the lab of the spec, which must run. The chains are asked in turns, since the speed of a computer drifts.
"""

from __future__ import annotations

import subprocess
import sys
import time
from collections import Counter
from collections.abc import Iterable, Iterator
from pathlib import Path
from statistics import median

from bench.lab_site import why_not
from bench.processor_time import used_by_units
from bench.reference_chains import CADDY_PORT, CHECKED_PORT, DIRECT_PORT, reference_chains
from bench.row import Row, at_most, skipped
from colonnade.cli.common.session import Session, open_session
from colonnade.cli.lab import spec_of
from colonnade.drill.load import Load, Stream, Summary
from colonnade.drill.load.wire import load_line, read_line
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.site import Role

SITE_PORT = 443
RATE, SECONDS = 300, 4.0
# Prometheus scrapes each target once in this time.
IDLE_SECONDS = 10.0
# More writes overload two cores: their ratios then differed by a factor of two.
WRITE_RATE = 100
# Single ratios differ by a quarter.
ROUNDS = 5
# The rest of the way may cost so many times what it costs by hand.
LIMIT = 1.25
# The app, PgBouncer and the database are the same in all chains. Other units only add noise.
PATH = (
    "haproxy",
    "nginx",
    "colonnade-endpoints",
    "systemd-journald",
    "bench-haproxy",
    "bench-nginx",
    "bench-endpoints",
    "bench-caddy",
)
Round = dict[int, Counter[str]]
"""By the chain's port: microseconds of each unit."""


SMALLEST = "the smallest page"


def smallest(spec: Path) -> Iterable[Row]:
    return asked(spec, SMALLEST)


def asked(spec: Path, only: str = "") -> Iterable[Row]:
    if why := why_not(spec):
        yield skipped("what a request costs on its way", why)
        return
    session = open_session(spec, "lab")
    app, ports = session.site.apps[0], (SITE_PORT, DIRECT_PORT, CHECKED_PORT, CADDY_PORT)
    streams = {name: stream for name, stream in _streams(app).items() if only in ("", name)}
    try:
        with reference_chains(session, app):
            idle = _used(session, None, 0)
            for name, stream in streams.items():
                rounds = [{port: _used(session, stream, port, idle) for port in ports} for _ in range(ROUNDS)]
                yield from _rows(name, rounds, stream.rate)
    except UserError as error:
        yield skipped("what a request costs on its way", f"{error.problem}; try: {error.hint}")


def _rows(name: str, rounds: list[Round], rate: float) -> Iterator[Row]:
    yield Row(f"{name}, µs for each request", _shares(rounds, SITE_PORT, rate))
    yield Row("  by hand", _shares(rounds, DIRECT_PORT, rate))
    ratio, spread = _ratio(rounds, SITE_PORT)
    yield at_most("  its way against HAProxy and nginx by hand", ratio, LIMIT, "times", remark=spread)
    ratio, spread = _ratio(rounds, CHECKED_PORT)
    yield Row("  by hand with a bare HAProxy behind nginx", f"{ratio:.2f} times ({spread})")
    yield Row("  Caddy", _shares(rounds, CADDY_PORT, rate))
    ratio, spread = _ratio(rounds, SITE_PORT, CADDY_PORT)
    yield at_most("  its way against Caddy", ratio, 1, "times", remark=spread)


def _shares(rounds: list[Round], port: int, rate: float) -> str:
    total = sum((each[port] for each in rounds), Counter[str]())
    return ", ".join(f"{unit} {used / (rate * SECONDS * len(rounds)):.0f}" for unit, used in total.most_common(7))


def _ratio(rounds: list[Round], port: int, against: int = DIRECT_PORT) -> tuple[float, str]:
    """To another chain of the same round: the median, and the range as text."""
    ratios = [sum(each[port][unit] for unit in PATH) / sum(each[against][unit] for unit in PATH) for each in rounds]
    return median(ratios), f"{min(ratios):.2f} to {max(ratios):.2f}"


def _streams(app: App) -> dict[str, Stream]:
    """A static file, the smallest page, one with a query and one that writes; those that the spec names."""
    files = sorted(path for path in (app.path / "static").rglob("*") if path.is_file())
    found = {"a static file": f"/static/{files[0].relative_to(app.path / 'static')}"} if files else {}
    found |= {SMALLEST: app.health} | ({"a page with a query": app.drill.read} if app.drill.read else {})
    streams = {name: Stream(kind="http.get", path=path, rate=RATE) for name, path in found.items()}
    if app.drill.write:
        streams["a POST"] = Stream(
            kind="http.post", method="POST", path=app.drill.write, body_template=app.drill.body, rate=WRITE_RATE
        )
    return streams


def _used(session: Session, stream: Stream | None, port: int, idle: Counter[str] | None = None) -> Counter[str]:
    """Microseconds of each unit while the requests are made, beyond `idle`. Without a stream that is the result."""
    machines = spec_of(session).all
    before, began = used_by_units(machines), time.monotonic()
    if stream is None:
        time.sleep(IDLE_SECONDS)
    else:
        _make(session, stream, port)
    used = used_by_units(machines)
    used.subtract(before)
    share = (time.monotonic() - began) / IDLE_SECONDS
    return used - Counter({unit: round(share * microseconds) for unit, microseconds in (idle or {}).items()})


def _make(session: Session, stream: Stream, port: int) -> None:
    web_servers = tuple(server.address for server in session.site.with_role(Role.WEB))
    load = Load(
        domain=session.site.domain,
        addresses=web_servers if port == CADDY_PORT else session.site.addresses,
        ca_cert=session.vault.ca_cert,
        origin=time.monotonic(),
        streams=(stream,),
        seconds=SECONDS,
        port=port,
    )
    command = [sys.executable, "-m", "colonnade.drill.load"]
    lines = subprocess.run(command, input=load_line(load), stdout=subprocess.PIPE, check=True).stdout.splitlines()
    read = [read_line(line) for line in lines]
    if failed := [each.detail for each in read if not isinstance(each, Summary) and each.result.value != "ok"]:
        problem = f"{len(failed)} requests for {stream.path} at port {port} failed, the first with: {failed[0]}"
        raise UserError("path", problem, "see colonnade status")
