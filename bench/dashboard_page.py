"""How soon the dashboard's page loads and shows a lost server, in Debian's Chromium on loopback."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path
from time import monotonic
from typing import TYPE_CHECKING

from tests.observe.dashboard import stories
from tests.observe.dashboard.pages import ARGUMENTS, CHROMIUM, Served, served

from bench.row import Row, at_most, skipped

if TYPE_CHECKING:
    from playwright.sync_api import Page

# Other programs on the computer only add time, so the fastest try counts.
TRIES = 5


def shown(spec: Path) -> Iterable[Row]:
    if not Path(CHROMIUM).exists():
        yield skipped("the dashboard's page", "no Chromium; try: make setup-test")
        return
    from playwright.sync_api import sync_playwright

    with sync_playwright() as playwright, served(stories.calm()) as dashboard:
        with playwright.chromium.launch(executable_path=CHROMIUM, args=ARGUMENTS) as browser:
            page = browser.new_page()
            loading = min(load_seconds(page, dashboard) for _ in range(TRIES))
            updating = min(update_seconds(page, dashboard) for _ in range(TRIES))
        yield at_most("the dashboard's page loads", loading, 1, "s")
        yield at_most("the page shows a new snapshot", updating, 2, "s")


def load_seconds(page: Page, dashboard: Served) -> float:
    began = monotonic()
    page.goto(dashboard.url)
    return monotonic() - began


def update_seconds(page: Page, dashboard: Served) -> float:
    dashboard.show(stories.calm())
    page.wait_for_selector("#server-web1.ok")
    began = monotonic()
    dashboard.show(stories.without(stories.calm(), "web1"))
    page.wait_for_selector("#server-web1.unknown")
    return monotonic() - began
