"""The table: what is wanted, what was measured."""

from __future__ import annotations

import argparse
import json
import os
import sys
from collections.abc import Callable, Iterable
from functools import partial
from pathlib import Path

from bench import (
    age,
    backup,
    bad_releases,
    bulk,
    changes,
    connections,
    consistent_reads,
    conversion,
    custom_domains,
    dashboard_page,
    deploy,
    distance,
    edge,
    first_start,
    growth,
    health_checks,
    idle,
    idle_releases,
    judging,
    lab_site,
    load,
    looking,
    outage,
    own_python,
    path,
    pgbench,
    restore,
    scale,
    sockets,
    takeover,
    trial,
    tunnel,
    uploads,
    valkey,
    watching,
)
from bench.command import best, run
from bench.commands import measure
from bench.real_page import compare as real_page
from bench.row import Row, at_most, skipped
from colonnade.errors import UserError

SPEC = Path(__file__).parents[1] / "examples/guestbook/colonnade.toml"
EDGE_LIMIT = 1.3
Part = Callable[[Path], Iterable[Row]]
Loaded = Callable[[Path, int], Iterable[Row]]


def designed(spec: Path) -> Iterable[Row]:
    done = best(lambda: run(sys.executable, str(Path(__file__).with_name("design_1000.py"))), 3)
    found = json.loads(done.output)
    remark = f"{found['files']} files, {found['cpu']:.2f} s of processor"
    yield at_most(f"design of {found['servers']} servers", found["seconds"], 2, "s", remark=remark)
    yield from health_checks.counted()


def edged(spec: Path) -> Iterable[Row]:
    try:
        result = edge.measure(spec)
    except UserError as error:
        yield skipped("the edge's processor time", f"{error.problem}; try: {error.hint}")
        return
    remark = f"{result.edge:.0f} µs to {result.bare:.0f} µs for each request"
    yield at_most("the edge against a bare HAProxy", result.ratio, EDGE_LIMIT, "times", remark=remark)
    yield Row("  and in journald, for its log", f"{result.journald:.0f} µs for each request")


PARTS: dict[str, Part] = {
    "design": designed,
    "judging": judging.judged,
    "page": dashboard_page.shown,
    "start": lab_site.start_up,
    "site": lab_site.running,
    "watching": watching.overhead,
    "idle": idle.idle_site,
    "edge": edged,
    "domains": custom_domains.compared,
    "load": load.loaded,
    "path": path.asked,
    "uploads": uploads.uploaded,
    "bulk": bulk.failover_with_data,
    "reads": consistent_reads.compared,
    "changes": changes.measured,
    "pgbench": pgbench.compared,
    "sockets": sockets.held,
}
# Only when they are named. They need the lab of growth.py, which the last one enlarges.
GROWTH: dict[str, Part] = {"apps": growth.app_servers, "replicas": growth.replicas, "plans": growth.plans}
# Only when they are named: the first is a part of `path`, the others make machines of their own.
NAMED: dict[str, Part] = {
    "proxies": path.smallest,
    "connections": connections.compared,
    "valkey": valkey.compared,
    "one": first_start.one_against_three,
    "age": age.compared,
    "looking": looking.against_release,
    "distance": distance.compared,
    "try": trial.compared,
    "tunnel": tunnel.compared,
    "own-python": own_python.compared,
    "restore": restore.against_release,
    "takeover": takeover.pauses,
    "conversion": conversion.pauses,
    "real-page": real_page.compared,
    "real-page-1": partial(real_page.compared, sizes=[1]),
    "real-page-3": partial(real_page.compared, sizes=[3]),
    "real-page-8g": partial(real_page.compared, sizes=[3], memory="8G"),
    "overload": partial(real_page.compared, sizes=[3], has_rival=False),
    "overload-8g": partial(real_page.compared, sizes=[3], memory="8G", has_rival=False),
    "outage": outage.compared,
    "idle-releases": idle_releases.against_releases,
    "reads-releases": consistent_reads.against_releases,
    **GROWTH,
}
# These are under a load of their own.
LOADED: dict[str, Loaded] = {
    "deploy": deploy.deployed,
    "bad": bad_releases.bad_releases,
    "scale": scale.scaled,
    "backup": backup.backed_up,
}


def main() -> int:
    parser = argparse.ArgumentParser(prog="bench/run")
    parser.add_argument("-f", "--file", type=Path, default=SPEC)
    parser.add_argument("--up", action="store_true", help="take the lab down first, and time how it comes up")
    parser.add_argument("--rate", type=int, default=lab_site.RATE, help="requests a second of deploy, bad and scale")
    parser.add_argument("--only", action="append", default=[], metavar="ROW", help="of commands: a part, or 'logs*'")
    parser.add_argument("--scale", type=int, choices=measure.SCALES, help="of commands: only the small or large input")
    parser.add_argument("--work", type=Path, metavar="FOLDER", help="of commands: keep the inputs and the labs here")
    names = (*PARTS, *LOADED, *NAMED, "commands")
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"{', '.join(names)}; all when none is named")
    args = parser.parse_args()
    if unknown := set(args.parts) - set(names):
        parser.error(f"no part is called {', '.join(sorted(unknown))}")
    spec = args.file.resolve()
    chosen: list[Part] = [lab_site.coming_up] if args.up else []
    chosen += [part for name, part in PARTS.items() if not args.parts or name in args.parts]
    chosen += [under(part, args.rate) for name, part in LOADED.items() if not args.parts or name in args.parts]
    chosen += [part for name, part in NAMED.items() if name in args.parts]
    if "commands" in args.parts:
        if not (cases := measure.chosen_cases(args.only)):
            parser.error(f"no row of commands is called {', '.join(args.only)}")
        chosen.append(lambda _: measure.timed(cases, (args.scale,) if args.scale else measure.SCALES, args.work))
    if GROWTH.keys() & args.parts:
        return show(growth.on_own_lab(chosen))
    return show(row for part in chosen for row in part(spec))


def under(part: Loaded, rate: int) -> Part:
    return lambda spec: part(spec, rate)


def show(rows: Iterable[Row]) -> int:
    """Prints each line once it is known; 1 when a limit is missed."""
    line = "{:<46} {:<58} {:<10} {}"
    print(line.format("target", "measured", "limit", "ok"))
    missed = False
    for row in rows:
        said = {True: "yes", False: "NO", None: ""}[row.ok]
        print(line.format(row.target, row.measured, row.limit, said).rstrip(), flush=True)
        missed = missed or row.ok is False
    load, cores = os.getloadavg()[0], os.cpu_count() or 1
    if load > cores:
        print(f"This computer has more to do than this (load {load:.1f} on {cores} cores): times are longer for it.")
    return int(missed)


if __name__ == "__main__":
    sys.exit(main())
