"""The page in Debian's Chromium: by keyboard, to a screen reader, on a phone, in the dark, in a storm."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import replace
from typing import TYPE_CHECKING, Any

import pytest

from tests.observe.dashboard import stories
from tests.observe.dashboard.pages import ARGUMENTS, CHROMIUM, Served, served

if TYPE_CHECKING:
    from playwright.sync_api import Browser, Page

pytestmark = [pytest.mark.browser, pytest.mark.timeout(240)]
WIDE = {"viewport": {"width": 1360, "height": 900}}
# Without transitions a style has its final value at once, however slow the computer is.
STILL = {"reduced_motion": "reduce"}
DARK = {**WIDE, "color_scheme": "dark"}
PHONE = {"viewport": {"width": 390, "height": 844}, "device_scale_factor": 2, "has_touch": True, "is_mobile": True}
# Milliseconds until a busy computer counts as a broken page.
PATIENCE = 60_000

Open = Callable[..., AbstractContextManager["Page"]]


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    from playwright.sync_api import sync_playwright

    with sync_playwright() as playwright:
        started = playwright.chromium.launch(executable_path=CHROMIUM, args=ARGUMENTS)
        yield started
        started.close()


@pytest.fixture
def open_page(browser: Browser) -> Open:
    """A page after its first snapshot. Whatever the browser complains of fails the test."""
    from playwright.sync_api import expect

    @contextmanager
    def opened(running: Served, **options: Any) -> Iterator[Page]:
        complaints: list[str] = []
        context = browser.new_context(**{**WIDE, **STILL, **options})
        page = context.new_page()
        page.set_default_timeout(PATIENCE)
        page.on("console", lambda message: complaints.append(message.text) if message.type == "error" else None)
        page.on("pageerror", lambda error: complaints.append(str(error)))
        page.goto(running.url)
        expect(page).to_have_title(re.compile("^guestbook: "), timeout=PATIENCE)
        yield page
        assert complaints == []
        context.close()

    return opened


@pytest.fixture(scope="module")
def calm() -> Iterator[Served]:
    with served(stories.calm()) as running:
        yield running


def test_a_lost_server_appears_without_a_reload(open_page: Open) -> None:
    with served(stories.calm()) as running, open_page(running) as page:
        assert page.title() == "guestbook: serving"
        running.show(stories.without(stories.calm(), "web1"))
        page.wait_for_selector("#server-web1.unknown >> text=not seen")
        assert page.locator("[role=status]").inner_text().startswith("Serving, degraded")
        assert page.title() == "guestbook: degraded"


def test_paths_and_queries_stay_text(open_page: Open) -> None:
    markup = "</code></th><img src=x onerror=alert(1)><script>alert(1)</script>&amp;"
    with served(stories.calm()) as running, open_page(running) as page:
        running.show(replace(stories.calm(), top=stories.busy(stories.NOON, markup)))
        # A long query is folded.
        page.wait_for_selector("#queries >> text=onerror", state="attached")
        for _ in ("as an update", "in the first page"):
            text = page.locator("#slow").text_content()
            # The middle of one long path is left out.
            assert text.count(markup) == 4 and text.count("<script>alert(1)</script>&amp;") >= 5
            assert page.locator("#slow img, #slow script").count() == 0
            page.reload()


def test_a_server_that_falls_silent_leaves_the_page_grey_and_saying_so(open_page: Open) -> None:
    with served(stories.calm()) as running, open_page(running) as page:
        running.hub.events = silence  # type: ignore[method-assign]
        page.reload()
        page.wait_for_selector("html.blind", state="attached")
        assert "may have changed" in page.locator("#age").inner_text()
        assert "grayscale(1)" in page.evaluate("getComputedStyle(document.querySelector('main')).filter")


def test_a_login_that_has_ended_leads_to_a_new_one(browser: Browser) -> None:
    """A tab that was hidden for a night is looked at again."""
    with served(stories.calm()) as running:
        page = browser.new_page()
        page.goto(running.url)
        page.wait_for_selector("#server-web1.ok")
        for path in ("**/events", "**/dashboard.js"):
            page.route(path, lambda route: route.fulfill(status=401))
        hide = "Object.defineProperty(document, 'hidden', {{ value: {}, configurable: true }})"
        seen = "document.dispatchEvent(new Event('visibilitychange'))"
        page.evaluate(f"{hide.format('true')}; {seen}")
        with page.expect_navigation():
            page.evaluate(f"{hide.format('false')}; {seen}")
        page.close()


async def silence() -> Any:
    """Events that never come."""
    import asyncio

    yield b": begun\n\n"
    await asyncio.sleep(60)


def test_everything_is_reached_with_the_keyboard(open_page: Open, calm: Served) -> None:
    with open_page(calm) as page:
        walked = list(walk(page))
        assert walked[0] == "Skip to the servers"
        servers = [server.name for server in stories.shape().servers]
        reached = [word.partition(":")[0] for word in walked]
        assert [name for name in servers if name not in reached] == []
        assert {"The picture in words", "Table of servers"} <= set(walked)


def walk(page: Page) -> Iterator[str]:
    """What has the focus after each Tab, until the page ends."""
    for _ in range(60):
        page.keyboard.press("Tab")
        name: str = page.evaluate(
            "(e => e === document.body ? '' : e.getAttribute('aria-label') || e.textContent.trim())"
            "(document.activeElement)"
        )
        if not name:
            return
        yield name


def test_a_node_leads_to_its_row_and_what_is_open_stays_open(open_page: Open) -> None:
    with served(stories.calm()) as running, open_page(running) as page:
        page.locator("#ways summary").focus()
        page.keyboard.press("Enter")
        running.show(stories.without(stories.calm(), "web1"))
        page.wait_for_selector("#server-web1.unknown")
        assert page.evaluate("document.activeElement.textContent") == "The picture in words"
        assert page.locator("#ways").get_attribute("open") is not None
        page.locator("svg.wide a[href='#server-db2']").first.focus()
        page.keyboard.press("Enter")
        page.wait_for_url("**/#server-db2")
        assert page.locator("#server-db2").is_visible()


@pytest.mark.parametrize("options", [WIDE, DARK, PHONE], ids=["wide", "dark", "phone"])
@pytest.mark.parametrize("story", ["calm", "sick", "blind"])
def test_axe_finds_no_violation(open_page: Open, story: str, options: dict[str, Any]) -> None:
    from axe_playwright_python.sync_playwright import Axe

    observation = {"calm": stories.calm, "sick": stories.sick, "blind": stories.blind}[story]()
    with served(observation) as running, open_page(running, **options) as page:
        found = Axe().run(page)
        assert found.violations_count == 0, found.generate_report()


@pytest.mark.parametrize("story", ["calm", "sick", "storm"])
def test_nothing_is_wider_than_a_phone(open_page: Open, story: str) -> None:
    observation = {"calm": stories.calm, "sick": stories.sick, "storm": stories.storm}[story]()
    with served(observation) as running, open_page(running, **PHONE) as page:
        assert page.evaluate("document.documentElement.scrollWidth") <= 390
        assert page.locator("svg.narrow").is_visible()
        assert not page.locator("svg.wide").is_visible()


def test_long_queries_are_folded_on_a_phone(open_page: Open) -> None:
    columns = ", ".join(f'"shop_order"."column_{n}"' for n in range(40))
    query = f'SELECT {columns} FROM "shop_order" WHERE id = $1'  # noqa: S608
    calm = stories.calm()
    assert calm.top
    queries = tuple(replace(calm.top.queries[0], query=f"{query} LIMIT {n}") for n in range(10))
    with served(replace(calm, top=replace(calm.top, queries=queries))) as running, open_page(running, **PHONE) as page:
        assert page.evaluate("document.querySelector('#queries').offsetHeight") < 2 * 844
        assert page.evaluate("document.querySelector('#servers').offsetTop < document.querySelector('#slow').offsetTop")
        assert 'FROM "shop_order"' in page.locator("#queries summary").first.inner_text()
        page.locator("#queries summary").first.click()
        assert query in page.locator("#queries details").first.inner_text()


def test_500_alerts_leave_the_page_usable(open_page: Open) -> None:
    with served(stories.calm()) as running, open_page(running) as page:
        running.show(stories.storm(500))
        page.wait_for_selector("#alerts >> text=500")
        assert page.locator("#verdict h1").is_visible()
        assert page.evaluate("document.documentElement.scrollHeight") < 6000
        page.locator("#alerts summary").first.click()
        assert page.locator("#alerts details").first.get_attribute("open") is not None


def test_whoever_wants_no_motion_gets_none(open_page: Open, calm: Served) -> None:
    with open_page(calm, reduced_motion="reduce") as page:
        assert page.evaluate("getComputedStyle(document.querySelector('main')).transitionDuration") == "0s"
