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
    machines = machines_on_disk(load(spec, "lab").site.name)
    began, before = monotonic(), used_by_units(machines)
    sleep(SECONDS)
    used = used_by_units(machines) - before
    one_percent = (monotonic() - began) * 1e4
    yield at_most(f"{len(machines)} idle machines, of one core", used.total() / one_percent, LIMIT, "%", 1)
    yield Row("  by unit", ", ".join(f"{unit} {time / one_percent:.1f}" for unit, time in used.most_common(8)))
