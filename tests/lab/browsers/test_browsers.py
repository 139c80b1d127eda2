"""Chromium uses new JavaScript projects on three servers: through a deploy, a rollback and the loss of a server.

The spec has what `init` has written. Each failed request and each error on a console fails a test, unless the test
names it.
"""

from __future__ import annotations

import re
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from tempfile import NamedTemporaryFile
from time import sleep
from typing import TYPE_CHECKING

import pytest

from tests.lab.browsers.projects import CHAT, NEW, OLD, SHOPS, host, write_release, write_site
from tests.lab.browsers.tabs import chromium, open_tab
from tests.lab.browsers.visitors import Chatter, Shopper, new_shopper
from tests.lab.conftest import standing
from tests.lab.curl import asked
from tests.lab.machines import lost
from tests.lab.podman import podman
from tests.lab.sites import LabSite

if TYPE_CHECKING:
    from playwright.sync_api import Browser

pytestmark = [pytest.mark.lab, pytest.mark.timeout(2400)]
SWITCHED = re.compile(r"(?m)\b[abc] runs [0-9a-f]{12}")
ENDED_SESSION = r"/socket\.io/.*: 400 |(status of 400|WebSocket connection to).*/socket\.io/"
"""The next worker does not know a session of Socket.IO, so the client opens another."""
CUT_SESSION = r"/socket\.io/"
"""A server that crashes also takes the polls along that it holds."""
A_YEAR = "public, max-age=31536000, immutable"


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LabSite]:
    with podman(tmp_path_factory.mktemp("podman")), standing(write_site(tmp_path_factory.mktemp("apps"))) as site:
        assert len(site.session.site.servers) == 3
        yield site


@pytest.fixture(scope="module")
def browser(site: LabSite, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Browser]:
    with chromium(site, tmp_path_factory.mktemp("chromium")) as browser:
        yield browser


@pytest.fixture(scope="module")
def waiting() -> list[Shopper]:
    """Tabs of both releases that earlier tests leave open for the loss of a server."""
    return []


def while_running(site: LabSite, *words: str) -> Iterator[str]:
    """Runs a command, and yields what it has printed so far, again and again, and once after its end."""
    command = [site.command, *words, "-e", "lab"]
    with (
        NamedTemporaryFile() as output,
        subprocess.Popen(command, cwd=site.spec.parent, stdout=output, stderr=output) as process,
    ):
        status = None
        while status is None:
            sleep(0.5)
            status = process.poll()
            printed = Path(output.name).read_text()
            assert not status, printed
            yield printed
    print(printed)


@dataclass
class Change:
    """What the visitors of a shop have met during a command."""

    problems: list[str]
    releases: list[str]
    """Of the pages that new visitors got."""
    printed: str = ""


def shop_through(site: LabSite, browser: Browser, name: str, tabs: list[Shopper], *words: str) -> Change:
    """New visitors shop all the time. A tab is used when the release first serves, and a tab after each server."""
    change, used = Change([], []), 0
    for change.printed in while_running(site, *words, "--app", name):
        if "deploy" in words and "image of" not in change.printed:
            continue
        shopper = new_shopper(browser, name)
        change.releases.append(shopper.release)
        change.problems += shopper.shop()
        while used < len(SWITCHED.findall(change.printed)) + (len(set(change.releases)) > 1):
            change.problems += tabs.pop().shop()
            used += 1
    assert used == 4, change
    print(f"{name}, {words[0]}: new visitors got {' '.join(change.releases)}")
    return change


@pytest.mark.parametrize("name", SHOPS)
def test_a_shop_works_through_a_deploy_and_a_rollback(
    site: LabSite, browser: Browser, waiting: list[Shopper], name: str
) -> None:
    old_tabs = [new_shopper(browser, name) for _ in range(7)]
    assert {tab.release for tab in old_tabs} == {OLD}
    write_release(site.spec.parent.parent, name, NEW)
    deploy = shop_through(site, browser, name, old_tabs, "deploy")
    assert deploy.problems + old_tabs.pop().shop() == []
    assert "serves files" not in deploy.printed

    new_tabs = [new_shopper(browser, name) for _ in range(6)]
    assert {tab.release for tab in new_tabs} == {NEW}
    rollback = shop_through(site, browser, name, new_tabs, "rollback", "--yes")
    assert rollback.problems + new_tabs.pop().shop() + old_tabs.pop().shop() == []
    assert (deploy.releases[-1], rollback.releases[-1]) == (NEW, OLD)
    waiting += [*old_tabs, *new_tabs]


@pytest.mark.parametrize("name", SHOPS)
def test_hashed_files_are_cached_for_a_year_and_a_missing_file_is_not_the_front_page(site: LabSite, name: str) -> None:
    (app,) = (app for app in site.session.site.apps if app.name == name)
    files = set(re.findall(rf"{app.static_url}[\w./~-]+", asked(site, host(name), "/")[2]))
    assert {asked(site, host(name), file, "-I")[1]["cache-control"] for file in files} == {A_YEAR}
    assert asked(site, host(name), f"{app.static_url}missing.js")[0] == 404


def join_chat(browser: Browser) -> list[Chatter]:
    chatters = [Chatter(open_tab(browser, CHAT, query)) for query in ("", "?polling") * 2]
    assert len({chatter.talk() for chatter in chatters}) > 1, "the visitors are spread over the workers"
    return chatters


def go_on_chatting(chatters: list[Chatter], release: str, expected: str) -> None:
    """Each client has lost its session at most, and is with one worker of the release again."""
    for chatter in chatters:
        chatter.await_release(release)
        assert [problem for problem in chatter.tab.take_problems() if not re.search(expected, problem)] == []
        chatter.talk()


def test_socket_io_stays_with_one_worker_and_follows_a_deploy_and_a_rollback(site: LabSite, browser: Browser) -> None:
    chatters = join_chat(browser)
    write_release(site.spec.parent.parent, CHAT, NEW)
    for words, release in ((("deploy",), NEW), (("rollback", "--yes"), OLD)):
        for printed in while_running(site, *words, "--app", CHAT):
            for chatter in chatters:
                chatter.say(seconds=2)
            assert "serves files" not in printed
        go_on_chatting(chatters, release, ENDED_SESSION)
    for chatter in chatters:
        chatter.tab.page.context.close()


def test_open_tabs_go_on_when_the_server_with_the_address_is_lost(
    site: LabSite, browser: Browser, waiting: list[Shopper]
) -> None:
    chatters, shoppers = join_chat(browser), [*waiting, *(new_shopper(browser, name) for name in SHOPS)]
    with lost(site, site.holder()):
        assert [problem for shopper in shoppers for problem in shopper.shop()] == []
        go_on_chatting(chatters, OLD, CUT_SESSION)
        assert [problem for name in SHOPS for problem in new_shopper(browser, name).shop()] == []
    for chatter in chatters:
        chatter.talk()
        chatter.tab.page.context.close()


def test_without_any_key_a_tab_outlives_a_deploy(site: LabSite, browser: Browser) -> None:
    """The server of this app answers an unknown path with the front page, and names no lifetime."""
    start, table, rest = site.spec.read_text().partition("[apps.vite]\n")
    rest, count = re.subn(r"(?m)^static\w* = .*\n", "", rest)
    assert count == 3
    site.spec.write_text(start + table + rest)
    site.run("apply", "-e", "lab", "--yes")
    site.run("deploy", "-e", "lab", "--app", "vite")
    shopper = new_shopper(browser, "vite")
    write_release(site.spec.parent.parent, "vite", NEW)
    deployed = site.run("deploy", "-e", "lab", "--app", "vite")
    assert shopper.shop() == [] and "static" not in deployed.stderr
