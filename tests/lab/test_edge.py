"""A site with a password, a redirect, a private app and cached pages: what operators do works as on any other."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.lab.curl import asked
from tests.lab.drilled import recovered_run
from tests.lab.machines import lost
from tests.lab.sites import LabSite
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]

DOMAIN, PASSWORD = "trio.example.com", "a long pässword"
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
def app(environ, respond):
    respond("200 OK", [("Cache-Control", "public, max-age=3600")])
    return [b"{edition}"]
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


def test_a_deploy_and_a_rollback_empty_the_page_cache(guarded: LabSite) -> None:
    def wait_for_hit(edition: str) -> str:
        """Returns the id of the first hit. Each answer up to it must be of this edition."""
        answers = []

        def is_hit() -> bool:
            _, headers, body = asked(guarded, DOMAIN, "/news/today")
            answers.append((body, headers["x-request-id"]))
            return "age" in headers

        until(is_hit, "the page is not cached")
        assert {body for body, _ in answers} == {edition}
        return answers[-1][1]

    request = wait_for_hit("first")
    lines = guarded.run("logs", "-e", "lab", "--app", "news", "--grep", "cache=hit").stdout
    assert f"cache=hit id={request}" in lines
    write_news(guarded, "second")
    guarded.run("deploy", "-e", "lab", "--app", "news")
    wait_for_hit("second")
    guarded.run("rollback", "-e", "lab", "--app", "news")
    wait_for_hit("first")


def test_an_app_reaches_the_private_one_while_a_server_is_lost(guarded: LabSite) -> None:
    with lost(guarded, "c"):
        calls = guarded.run("exec", "-e", "lab", "--app", "web", "--on", "a", "--", "sh", "-ec", CALLS)
    assert calls.stdout.split() == ["7"] * 6
