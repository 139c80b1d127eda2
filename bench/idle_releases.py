"""Processor time of an idle server under this version and earlier ones, by daemon: in a site of three, and alone."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path
from time import sleep
from typing import NamedTuple

from bench.idle import SECONDS, percent_by_unit
from bench.releases import OURS, REFERENCE, deployed_by, versions, why_not
from bench.row import Row, at_most, skipped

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
    if why := why_not():
        yield skipped("idle servers of releases", why)
        return
    for servers in AIMS:
        yield from rows(servers, {version: profile(version, servers) for version in versions(servers)})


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
    with deployed_by(version, servers) as site:
        first_minute = percent_by_unit(site.name)
        if servers > 1:
            sleep(SETTLED - SECONDS)
        at_rest = percent_by_unit(site.name)
    return Profile(*({unit: part / servers for unit, part in units.items()} for units in (first_minute, at_rest)))
