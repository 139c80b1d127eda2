"""A site with a password, a redirect, a private app and cached pages: what operators do works as on any other."""

from __future__ import annotations

from collections import Counter, deque
from pathlib import Path

import pytest

from tests.lab.curl import asked
from tests.lab.drilled import recovered_run
from tests.lab.machines import lost
from tests.lab.sites import LabSite
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]

DOMAIN, PASSWORD = "trio.example.com", "a long pässword"
SERVERS = ("a", "b", "c")
RULES = f"""
[apps.stock]
path = "../stock"
command = "python3 -m http.server $PORT"
workers = 1
private = true

[apps.news]
path = "../news"
wsgi = "news:app"
prefix = "/news"
workers = 1
canary = 0
page_cache = true

[redirects]
"www.{DOMAIN}" = "{DOMAIN}"

[access.site]
users = {{ ada = "SITE_PASSWORD" }}
public = "/news"
"""
NEWS = """
import socket, time

def app(environ, respond):
    if slow := environ.get("HTTP_X_SLOW_SERVER"):
        time.sleep(0.3 if slow == socket.gethostname() else 0)
        respond("200 OK", [])
        return [socket.gethostname().encode()]
    respond("200 OK", [("Cache-Control", "public, max-age=3600")])
    return [b"{edition}" + environ.get("HTTP_COOKIE", "").encode()]
"""
# Enough for each web server to get some.
CALLS = 'for i in 1 2 3 4 5 6; do curl -sSf -m 30 "$STOCK_PRIVATE_URL/count.txt"; done'


def write_news(site: LabSite, edition: str) -> None:
    folder = site.spec.parent.parent / "news"
    folder.mkdir(exist_ok=True)
    (folder / "requirements.txt").touch()
    (folder / "news.py").write_text(NEWS.format(edition=edition))


@pytest.fixture(scope="module")
def guarded(trio: LabSite) -> LabSite:
    stock = trio.spec.parent.parent / "stock"
    stock.mkdir()
    (stock / "count.txt").write_text("7\n")
    write_news(trio, "first")
    trio.spec.write_text(trio.spec.read_text() + RULES)
    trio.run("secrets", "set", "SITE_PASSWORD", "-e", "lab", stdin=PASSWORD)
    trio.run("apply", "-e", "lab", "--yes")
    trio.run("deploy", "-e", "lab", "--again")
    trio.await_verdict()
    return trio


def test_visitors_are_redirected_and_asked_for_the_password(guarded: LabSite) -> None:
    assert asked(guarded, f"www.{DOMAIN}", "/a?b")[1]["location"] == f"https://{DOMAIN}/a?b"
    assert asked(guarded, DOMAIN, "/")[0] == 401
    assert asked(guarded, DOMAIN, "/", "--user", f"ada:{PASSWORD}")[0] == 200
    assert asked(guarded, f"stock.private.{guarded.name}.internal", "/count.txt")[0] == 421


def test_trace_and_drills_need_no_password(guarded: LabSite, tmp_path: Path) -> None:
    assert "→ 200" in guarded.run("trace", "/healthz", "-e", "lab").stdout
    run = recovered_run(guarded, tmp_path, "worker-killed")
    assert {finding["checker"]: finding["verdict"] for finding in run["findings"]}["session"] == "pass"


def wait_for_hit(site: LabSite, balancer: str, edition: str) -> str:
    """Returns the id of a load balancer's first hit. Each answer up to it must be of this edition."""
    address, answers = site.address_of(balancer), []

    def is_hit() -> bool:
        _, headers, body = asked(site, DOMAIN, "/news/today", address=address)
        answers.append((body, headers["x-request-id"]))
        return "age" in headers

    until(is_hit, f"{balancer} has not cached the page")
    assert {body for body, _ in answers} == {edition}, balancer
    return answers[-1][1]


def test_a_deploy_and_a_rollback_empty_the_page_cache_of_each_load_balancer(guarded: LabSite) -> None:
    def assert_cached(edition: str) -> list[str]:
        """The app marks even the pages of ada and ben as public. They ask before and after the first stranger."""
        hits = []
        for balancer in SERVERS * 2:
            for user in ("user=ada", "user=ben"):
                answer = asked(guarded, DOMAIN, "/news/today", "--cookie", user, address=guarded.address_of(balancer))
                assert answer[2] == edition + user
            hits.append(wait_for_hit(guarded, balancer, edition))
        return hits

    hits = assert_cached("first")
    lines = guarded.run("logs", "-e", "lab", "--app", "news", "--grep", "cache=hit").stdout
    assert [request for request in hits if f"cache=hit id={request}" not in lines] == []
    write_news(guarded, "second")
    guarded.run("deploy", "-e", "lab", "--app", "news")
    assert_cached("second")
    guarded.run("rollback", "-e", "lab", "--app", "news")
    assert_cached("first")


def wait_until_spared(site: LabSite, server: str) -> None:
    """Makes a server slow, until it has a sixth of 60 requests at most, and each other server a third at least.

    One request follows another, so `leastconn` alone would give each server a third, however slow it is.
    """
    answers: deque[str] = deque(maxlen=60)

    def is_spared() -> bool:
        answers.extend(asked(site, DOMAIN, "/news/who", "-H", f"X-Slow-Server: {server}")[2] for _ in range(20))
        counts = Counter(answers)
        assert counts.keys() <= set(SERVERS), counts
        return 0 < counts[server] <= 10 and all(counts[other] >= 20 for other in SERVERS if other != server)

    until(is_spared, f"{server} has not got a smaller share", within=300)
    report = f"app news: {server}, the primary's server, gets 75 % of its share"
    assert report in site.run("logs", "-e", "lab", "--grep", "of its share").stdout


def test_the_private_app_and_the_smaller_share_outlast_the_loss_of_the_primarys_server(guarded: LabSite) -> None:
    primary = guarded.primary("patroni")
    wait_until_spared(guarded, primary)
    caller = next(server for server in SERVERS if server != primary)
    with lost(guarded, primary):
        until(lambda: guarded.primary("patroni") != primary, "no replica was promoted", within=120)
        calls = guarded.run("exec", "-e", "lab", "--app", "web", "--on", caller, "--", "sh", "-ec", CALLS)
    assert calls.stdout.split() == ["7"] * 6
    successor = guarded.primary("patroni")
    assert successor != primary
    wait_until_spared(guarded, successor)
