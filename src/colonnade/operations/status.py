"""Is the site serving, and what can it still lose?"""

from __future__ import annotations

import asyncio

from colonnade.apply.drain.status import read_planned_outage
from colonnade.components.haproxy.api import own_headers
from colonnade.observe.external_check import check_from_outside
from colonnade.observe.run_probes import run_probes, run_probes_in_batches
from colonnade.observe.status import SiteStatus, judge, with_unfinished
from colonnade.observe.unfinished_changes import (
    changes_of_site,
    read_site_marks,
    servers_with_apps,
)
from colonnade.onhost.steps.unfinished import Marks
from colonnade.operations.session import Session
from colonnade.remote.fleet import Fleet

# Lab machines share one computer. With thirty at once on two cores, probes timed out and a healthy site looked down.
LARGE_LAB, LAB_BATCH = 16, 2


async def read_site_status(session: Session, fleet: Fleet) -> SiteStatus:
    """Probes every server and every address of the site once, and returns the judged status."""
    status, _ = await read_status_and_marks(session, fleet, servers_with_apps(session.site, fleet))
    return status


async def read_status_and_marks(session: Session, fleet: Fleet, marked: Fleet) -> tuple[SiteStatus, dict[str, Marks]]:
    """Also returns the marks of the servers in `marked`."""
    layout = session.layout()
    is_large_lab = session.loaded.is_lab and len(session.site.servers) >= LARGE_LAB
    readings, outside, planned, marks = await asyncio.gather(
        run_probes_in_batches(layout, fleet, LAB_BATCH) if is_large_lab else run_probes(layout, fleet),
        check_from_outside(session.site, session.visitor_cas, own_headers(session.site, session.vault)),
        read_planned_outage(layout, fleet),
        read_site_marks(session.site, marked),
    )
    return with_unfinished(judge(session.site, readings, outside, planned), changes_of_site(session.site, marks)), marks
