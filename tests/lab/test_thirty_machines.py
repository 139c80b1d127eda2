"""The guestbook on thirty machines under one spec: 20 web servers and 4 app servers."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator

import pytest

from tests.lab.browser import Browser
from tests.lab.conftest import standing
from tests.lab.sites import LabSite, copied
from tests.lab.traffic import traffic
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1800)]
# 6 and 18 overload a computer with two cores.
COUNTS = {"web": 20, "app": 4}
LOST = ("web19", "web20", "app4")


@pytest.fixture(scope="module")
def thirty(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LabSite]:
    site = copied("guestbook", tmp_path_factory.mktemp("thirty"))
    # All machines share the processors of one computer.
    spec = site.spec.read_text().replace("[apps.web]\n", "[apps.web]\nworkers = 1\n")
    for network, (role, count) in enumerate(COUNTS.items(), 1):
        servers = ", ".join(f'{role}{number} = "10.0.{network}.{number}"' for number in range(1, count + 1))
        spec = re.sub(rf"^{role} = .*", f"{role} = {{ {servers} }}", spec, flags=re.M)
    site.spec.write_text(spec)
    with standing(site) as running:
        yield running


def test_every_app_server_answers(thirty: LabSite) -> None:
    assert len(json.loads(thirty.run("lab", "ps", "-o", "json").stdout)) == 30
    browser, seen = Browser(thirty), set[str]()

    def all_have_answered() -> bool:
        seen.update(json.loads(browser.get(f"{url}whoami")[1])["server"] for url in thirty.addresses * 10)
        return len(seen) == COUNTS["app"]

    until(all_have_answered, "some app servers get no requests", 60)


def test_the_loss_of_two_web_servers_and_an_app_server_fails_no_read(thirty: LabSite) -> None:
    with traffic(thirty) as running:
        for server in LOST:
            thirty.lab("stop", server)
            running.await_writes(30)
    print(running.seen.reads, "reads;", running.seen.failures)
    assert all(failure.startswith("POST") for _, failure in running.seen.failures)
    for server in LOST:
        thirty.lab("start", server)
    thirty.await_verdict(within=300)
