"""A site behind a password, with a redirect and a private app: what operators do works as on any other."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.lab.curl import asked
from tests.lab.drilled import recovered_run
from tests.lab.machines import lost
from tests.lab.sites import LabSite

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]

DOMAIN, PASSWORD = "trio.example.com", "a long pässword"
RULES = f"""
[apps.stock]
path = "../stock"
command = "python3 -m http.server $PORT"
workers = 1
private = true

[redirects]
"www.{DOMAIN}" = "{DOMAIN}"

[access.site]
users = {{ ada = "SITE_PASSWORD" }}
"""
# Enough for each web server to get some.
CALLS = 'for i in 1 2 3 4 5 6; do curl -sSf -m 30 "$STOCK_PRIVATE_URL/count.txt"; done'


@pytest.fixture(scope="module")
def guarded(trio: LabSite) -> LabSite:
    stock = trio.spec.parent.parent / "stock"
    stock.mkdir()
    (stock / "count.txt").write_text("7\n")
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


def test_an_app_reaches_the_private_one_while_a_server_is_lost(guarded: LabSite) -> None:
    with lost(guarded, "c"):
        calls = guarded.run("exec", "-e", "lab", "--app", "web", "--on", "a", "--", "sh", "-ec", CALLS)
    assert calls.stdout.split() == ["7"] * 6
