"""Processor time of an idle server under this version and under earlier ones, by daemon.

Each version sets up the example `trio` with its own code, on new machines: first with three servers, then with one.
Only one site runs at a time.
"""

from __future__ import annotations

import os
import re
import tempfile
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from time import sleep
from typing import NamedTuple

from tests.lab.connections import complete
from tests.lab.sites import COMMAND, copied
from tests.promises.releases import check_out, command_of, git

from bench.idle import SECONDS, percent_by_unit
from bench.row import Row, at_most, skipped
from colonnade import lab
from colonnade.cli.lab import spec_of

REFERENCE, OURS = "994b366", "now"
# Parts of the reference's processor time, by the number of servers.
AIMS = {3: 0.5, 1: 0.25}
# Seconds after a deploy. Replicas are probed until PgBouncer closes the connections of the workers' start.
SETTLED = 120
# Percent of one core. Smaller units are in the total only.
LEAST_SHOWN = 0.1


class Profile(NamedTuple):
    """Percent of one core for each server, by unit."""

    first_minute: dict[str, float]
    at_rest: dict[str, float]


def against_releases(spec: Path) -> Iterable[Row]:
    commits = os.environ.get("IDLE_COMMITS", f"074ad82 {REFERENCE}").split()
    if os.geteuid() != 0 or any(git("cat-file", "-e", commit).returncode for commit in commits):
        yield skipped("idle servers of releases", f"needs root, and a clone that has {' and '.join(commits)}")
        return
    for servers in AIMS:
        yield from rows(servers, {version: profile(version, servers) for version in (*commits, OURS)})


def rows(servers: int, profiles: dict[str, Profile]) -> Iterable[Row]:
    def columns(percents: Iterable[float]) -> str:
        return "".join(f"{percent:9.2f}" for percent in percents)

    first_minute, at_rest = zip(*profiles.values(), strict=True)
    yield Row(f"a server in a site of {servers}, % of one core", "".join(f"{version:>9}" for version in profiles))
    for name, by_version in (("in the minute after a deploy", first_minute), ("at rest", at_rest)):
        yield Row(f"  {name}", columns(sum(units.values()) for units in by_version))
        largest = {unit: max(units.get(unit, 0) for units in by_version) for units in by_version for unit in units}
        for unit in sorted(largest, key=largest.__getitem__, reverse=True):
            if largest[unit] >= LEAST_SHOWN:
                yield Row(f"    {unit}", columns(units.get(unit, 0) for units in by_version))
    if REFERENCE in profiles:
        ours, theirs = (sum(profiles[version].at_rest.values()) for version in (OURS, REFERENCE))
        yield at_most(f"  at rest, against {REFERENCE}", ours / theirs, AIMS[servers], "times")


def profile(version: str, servers: int) -> Profile:
    with tempfile.TemporaryDirectory(prefix="colonnade-idle-") as name, site_of(version, servers, Path(name)) as site:
        first_minute = percent_by_unit(site)
        if servers > 1:
            sleep(SETTLED - SECONDS)
        at_rest = percent_by_unit(site)
    return Profile(*({unit: part / servers for unit, part in units.items()} for units in (first_minute, at_rest)))


@contextmanager
def site_of(version: str, servers: int, folder: Path) -> Iterator[str]:
    """Yields the name of a site that the version has just deployed. Fails unless the site serves before and after."""
    command = COMMAND if version == OURS else command_of(check_out(version, folder / "release"))
    # The machines are this version's, so that all versions share one image. Its state files go to a copy of the site.
    site, twin = replace(copied("trio", folder / "site"), command=command), copied("trio", folder / "twin")
    if servers == 1:
        text = re.sub(r"^vip = .*", "", site.spec.read_text(), flags=re.M)
        for spec in (site.spec, twin.spec):
            spec.write_text(re.sub(r", b = .* }", " }", text))
    try:
        lab.up(replace(spec_of(twin.session), state=site.state), lambda line: None)
        site.run("apply", "-e", "lab", "--yes")
        site.run("deploy", "-e", "lab")
        site.await_verdict()
        # An open login would count as work of the site.
        complete(site.connections.close())
        yield twin.name
        site.await_verdict(within=0)
    finally:
        complete(site.connections.close())
        twin.lab("down")
