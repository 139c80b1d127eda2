"""Processor time of an idle server under this version and earlier ones, by unit: in a site of three, and alone.

All sites run side by side and are measured in the same minutes, so the computer's speed is the same for all.
"""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import ExitStack
from pathlib import Path
from time import monotonic, sleep

from bench.idle import percents_by_unit
from bench.releases import OURS, deployed_by, versions, why_not
from bench.row import Row, at_most, skipped

REFERENCE = "6d0d2fd7"
# Parts of the reference's processor time, by the number of servers.
AIMS = {3: 0.7, 1: 0.55}
# Seconds after a deploy, by the number of servers. Replicas are probed until PgBouncer closes the connections of the
# workers' start.
SETTLED = {3: 120, 1: 20}
# The longest period of a site's regular work, so that each version pays for that work once.
SECONDS = 300
# Percent of one core. Smaller units are in the total only.
LEAST_SHOWN = 0.02


def against_releases(spec: Path) -> Iterable[Row]:
    if why := why_not(REFERENCE):
        yield skipped("idle servers of releases", why)
        return
    with ExitStack() as stack:
        names, settled = dict[tuple[int, str], str](), 0.0
        for servers in AIMS:
            # This version comes last, so what a new site still has to do counts against this version.
            for version in versions(servers, REFERENCE):
                site = stack.enter_context(deployed_by(version, servers, label=f"-{len(names)}"))
                names[servers, version], settled = site.name, max(settled, monotonic() + SETTLED[servers])
        sleep(max(0, settled - monotonic()))
        percents = percents_by_unit(names.values(), SECONDS)
    for servers in AIMS:
        yield from rows(
            servers, {version: percents[name] for (size, version), name in names.items() if size == servers}
        )


def rows(servers: int, sites: dict[str, dict[str, float]]) -> Iterable[Row]:
    """`sites` has the percent of one core that each unit takes in the whole site, by version."""

    def columns(percents: Iterable[float]) -> str:
        return "".join(f"{percent / servers:9.2f}" for percent in percents)

    totals = {version: sum(units.values()) for version, units in sites.items()}
    yield Row(f"an idle server in a site of {servers}, % of one core", "".join(f"{version:>9}" for version in sites))
    yield Row("  all units", columns(totals.values()))
    largest = {unit: max(units.get(unit, 0) for units in sites.values()) for units in sites.values() for unit in units}
    for unit in sorted(largest, key=largest.__getitem__, reverse=True):
        if largest[unit] / servers >= LEAST_SHOWN:
            yield Row(f"    {unit}", columns(units.get(unit, 0) for units in sites.values()))
    if REFERENCE in sites:
        yield at_most(f"  against {REFERENCE}", totals[OURS] / totals[REFERENCE], AIMS[servers], "times")
