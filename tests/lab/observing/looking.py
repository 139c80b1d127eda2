"""What the monitor and the dashboards of the site show."""

from __future__ import annotations

import signal
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING

from colonnade.observe import prometheus
from colonnade.observe.dashboard.sources.prometheus_events import EVENTS, events
from colonnade.observe.prometheus import Sample
from tests.lab.machines import on
from tests.lab.observing.conftest import SECRETS
from tests.lab.sites import LabSite
from tests.observe.dashboard.pages import ARGUMENTS, CHROMIUM

if TYPE_CHECKING:
    from playwright.sync_api import Page

HOST = "status.example.com"


def query(site: LabSite, promql: str, monitor: str = "a") -> tuple[Sample, ...]:
    session = site.session
    curl = prometheus.curl(session.layout(), session.site.by_name[monitor], [prometheus.query(promql)])
    text = on(site, monitor, curl)
    samples = prometheus.samples(text)
    assert samples is not None, text
    return samples


def since(site: LabSite, moment: float, monitor: str = "a") -> list[tuple[str, str, str]]:
    """(kind, text, cause) of the timeline's events, the oldest first."""
    timeline = events({"events": query(site, EVENTS["events"], monitor)})
    return [(event.kind, event.text, event.cause) for event in reversed(timeline) if event.at > moment]


@contextmanager
def dashboards(site: LabSite) -> Iterator[tuple[Page, Page]]:
    """That of this computer, and that of the monitor."""
    from playwright.sync_api import sync_playwright

    rule = f"--host-resolver-rules=MAP {HOST} {site.address_of('a')}"
    command = [site.command, "dashboard", "-e", "lab", "--no-browser"]
    with (
        subprocess.Popen(command, cwd=site.spec.parent, stdout=subprocess.PIPE, text=True) as process,
        sync_playwright() as playwright,
    ):
        try:
            chromium = playwright.chromium.launch(executable_path=CHROMIUM, args=[*ARGUMENTS, rule])
            own, monitor = (chromium.new_page(ignore_https_errors=True) for _ in range(2))
            for page in (own, monitor):
                page.set_default_timeout(60_000)
            assert process.stdout
            own.goto(process.stdout.readline().strip())
            monitor.goto(f"https://{HOST}/")
            monitor.get_by_label("Name").fill("ada")
            monitor.get_by_label("Password").fill(SECRETS["ADA"])
            monitor.keyboard.press("Enter")
            yield own, monitor
        finally:
            process.send_signal(signal.SIGINT)
