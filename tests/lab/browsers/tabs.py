"""Tabs of Chromium that note each failed request and each error on the console."""

from __future__ import annotations

import shlex
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Any

from tests.lab.browsers.projects import host
from tests.lab.sites import LabSite
from tests.lab.stranger import Stranger, stranger
from tests.observe.dashboard.pages import ARGUMENTS, CHROMIUM, PATIENCE

if TYPE_CHECKING:
    from playwright.sync_api import Browser, Page, Request, Response

CANCELLED = "net::ERR_ABORTED"
"""The page itself has ended the request: it has read enough, or has left."""
TYPES = {"script": "javascript", "stylesheet": "css"}


def chromium_on(computer: Stranger, folder: Path) -> Path:
    """Writes a program into the folder that starts Chromium on that computer."""
    program = folder / "chromium"
    program.write_text(f'#!/bin/sh\nexec {shlex.join(["ip", "netns", "exec", computer.name, CHROMIUM])} "$@"\n')
    program.chmod(0o755)
    return program


@contextmanager
def chromium(site: LabSite, folder: Path) -> Iterator[Browser]:
    """Runs on a computer of its own. On this computer, each link that a lab adds would end Chromium's requests."""
    from playwright.sync_api import sync_playwright

    with stranger(site) as computer, sync_playwright() as playwright:
        program = chromium_on(computer, folder)
        rules = f"--host-resolver-rules=MAP {host('*')} {site.network.vip(0)}, MAP * ~NOTFOUND"
        browser = playwright.chromium.launch(executable_path=program, args=[*ARGUMENTS, rules])
        try:
            yield browser
        finally:
            browser.close()


@dataclass
class Tab:
    """One visitor, who shares neither cookies nor a cache with another."""

    page: Page
    problems: list[str] = field(default_factory=list)

    def take_problems(self) -> list[str]:
        """Returns the problems since the last call."""
        # Playwright delivers events only during a call.
        self.page.wait_for_timeout(0)
        problems, self.problems = self.problems, []
        return problems

    def note_response(self, response: Response) -> None:
        expected, given = TYPES.get(response.request.resource_type, ""), response.headers.get("content-type", "")
        if response.status >= 400 or (response.status == 200 and expected not in given):
            self.problems.append(f"{response.request.method} {response.url}: {response.status} {given}")

    def note_failure(self, request: Request) -> None:
        if request.failure != CANCELLED:
            self.problems.append(f"{request.method} {request.url}: {request.failure}")

    def note_message(self, message: Any) -> None:
        if message.type == "error":
            self.problems.append(f"console: {message.text} ({message.location['url']})")


def open_tab(browser: Browser, name: str, query: str = "") -> Tab:
    """Opens the front page of an app."""
    tab = Tab(browser.new_page(ignore_https_errors=True))
    tab.page.set_default_timeout(PATIENCE * 1000)
    tab.page.on("response", tab.note_response)
    tab.page.on("requestfailed", tab.note_failure)
    tab.page.on("console", tab.note_message)
    tab.page.on("pageerror", lambda error: tab.problems.append(f"exception: {error.message}"))
    tab.page.goto(f"https://{host(name)}/{query}")
    return tab


@contextmanager
def noting_timeouts(tab: Tab) -> Iterator[None]:
    """Makes an element that never appears one more problem of the tab, beside those that say why."""
    from playwright.sync_api import TimeoutError as Timeout

    try:
        yield
    except Timeout as error:
        tab.problems.append(str(error))
