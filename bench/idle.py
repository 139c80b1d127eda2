"""Processor time of a site without visitors, by daemon."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path
from time import monotonic, sleep

from bench.lab_site import why_not
from bench.processor_time import used_by_units
from bench.row import Row, at_most, skipped
from colonnade.lab.spec import machines_on_disk
from colonnade.spec import load

# Everything that a timer starts each minute counts once.
SECONDS = 60
# Percent of one core: half of what the guestbook's ten machines took at first.
LIMIT = 27


def idle_site(spec: Path) -> Iterable[Row]:
    if why := why_not(spec):
        yield skipped("the idle site", why)
        return
    site = load(spec, "lab").site
    percents = percents_by_unit([site.name], SECONDS)[site.name]
    yield at_most(f"{len(site.servers)} idle machines, of one core", sum(percents.values()), LIMIT, "%", 1)
    yield Row("  by unit", ", ".join(f"{unit} {percent:.1f}" for unit, percent in list(percents.items())[:8]))


def percents_by_unit(sites: Iterable[str], seconds: float) -> dict[str, dict[str, float]]:
    """Returns for each site the percent of one core that each unit takes in the next seconds, the largest first."""
    machines = {site: machines_on_disk(site) for site in sites}
    began, before = monotonic(), {site: used_by_units(machines[site]) for site in machines}
    sleep(seconds)
    one_percent = (monotonic() - began) * 1e4
    used = {site: used_by_units(machines[site]) - before[site] for site in machines}
    return {site: {unit: time / one_percent for unit, time in used[site].most_common()} for site in used}
