"""What is slow: in a terminal, in a browser, and in PostgreSQL's log."""

from __future__ import annotations

import json
import os
import pty
import select
import signal
import subprocess
import termios
import time
from contextlib import contextmanager

import pytest

from tests.lab.curl import asked
from tests.lab.database import journal
from tests.lab.machines import on
from tests.lab.observing.looking import dashboards, query
from tests.lab.sessions.clients import as_worker, running
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
MARKUP = "<img src=x onerror=alert(1)>"
HOLDS = f"""
import time
holder = new()
ask(holder, "BEGIN; SELECT pg_advisory_xact_lock(9) AS holds")
threading.Thread(target=ask, args=(new(), 'SELECT pg_advisory_xact_lock(9) AS "{MARKUP}"')).start()
print("ready")
time.sleep(600)
"""
HEIGHT = 24


def test_a_slow_query_is_logged_with_its_plan_and_without_the_list_of_its_parameters(site):
    since = time.time()
    # The manual says both: the list is left out, and a value that a condition uses is in the plan.
    statement = r"SELECT pg_sleep(1.1), length($1) FROM entries RIGHT JOIN pg_am ON true WHERE amname = $2 LIMIT 1"
    script = f"SELECT 'fast';\n{statement} \\bind only-a-parameter btree \\g\n"
    on(site, "a", f"""set -a; . /etc/colonnade/apps/web.env; psql "$DATABASE_URL" <<'END'\n{script}END""")
    until(lambda: "Query Text: SELECT pg_sleep(1.1)" in journal(site, "a", "patroni", since), "it is not logged")
    log = journal(site, "a", "patroni", since)
    assert "Seq Scan on pg_am" in log and "'btree'" in log
    assert "only-a-parameter" not in log and "fast" not in log


@contextmanager
def in_terminal(site):
    ours, theirs = pty.openpty()
    termios.tcsetwinsize(theirs, (HEIGHT, 100))
    environment = {name: value for name, value in os.environ.items() if name not in ("LINES", "COLUMNS")}
    command = [site.command, "top", "-e", "lab"]
    with subprocess.Popen(command, cwd=site.spec.parent, env=environment, stdout=theirs, stderr=theirs) as process:

        def view_with(word):
            text, deadline = "", time.monotonic() + 60
            while not (views := [view for view in text.split("\x1b[J")[:-1] if word in view]):
                assert select.select([ours], [], [], max(0, deadline - time.monotonic()))[0], text
                text += os.read(ours, 1 << 16).decode(errors="replace")
            return views[-1]

        try:
            yield view_with
        finally:
            process.send_signal(signal.SIGINT)
    assert process.returncode == 0
    os.close(ours)
    os.close(theirs)


def logins(site):
    return on(site, "a", "journalctl -u ssh -o cat").count("Accepted publickey")


def test_top_follows_the_site_with_one_login_and_logs_in_again_after_a_loss(site):
    before = logins(site)
    with in_terminal(site) as view_with:
        view_with("most frequent paths")
        for _ in range(30):
            asked(site, "trio.example.com", "/live%1b%5b2J")
        view = view_with(r"GET /live\x1b[2J")
        print(view)
        assert view.count("\n") < HEIGHT and "queries that took the most time" in view
        view_with("web: ")
        assert logins(site) == before + 1
        newest = "$(ss -Htnp state established sport = :22 | grep -o 'pid=[0-9]*' | cut -d= -f2 | sort -n | tail -1)"
        on(site, "a", f"kill {newest}")
        until(lambda: logins(site) == before + 2, "it does not log in again")
        view_with("on 2 workers")


def test_a_request_with_a_large_body_counts_as_in_progress(site, tmp_path):
    def most():
        return json.loads(site.run("top", "-e", "lab", "-o", "json").stdout)["apps"]["plain"]["most_in_progress"]

    (tmp_path / "body").write_bytes(bytes(900_000))
    address = site.address_of("a")
    curl = ["curl", "-sk", "-H", "Host: plain.example.com", "--data-binary", f"@{tmp_path}/body", f"https://{address}/"]
    with subprocess.Popen(curl) as upload:
        try:
            until(lambda: bool(query(site, 'haproxy_backend_current_sessions{proxy="bodies-app-plain"} > 0')), "none")
            until(lambda: most() >= 1, "top does not count it")
        finally:
            upload.terminate()


def test_the_dashboards_show_it_as_text(site):
    from playwright.sync_api import expect

    on(site, "a", as_worker(f"""ask(new(), 'SELECT pg_sleep(3) AS "{MARKUP}", 1, 2, 3, 4')"""))
    with running(site, "a", "holds", HOLDS), dashboards(site) as (own, monitor):
        for _ in range(40):
            asked(site, "trio.example.com", "/" + MARKUP.replace(" ", "%20"))
        for table in ("frequent-paths", "queries", "locks"):
            expect(own.locator(f"#{table}")).to_contain_text(MARKUP, timeout=60_000)
        expect(own.locator("#locks")).to_contain_text("AS holds")
        for page in (own, monitor):
            expect(page.locator("#workers tr", has_text="web").locator("td").last).to_have_text("2", timeout=60_000)
            expect(page.locator("#use tbody tr")).not_to_contain_text("unknown")
            expect(page.locator("#pools")).to_contain_text("web")
            assert page.locator("main img").count() == 0
        expect(monitor.locator("#slow")).to_contain_text("Run colonnade top")
        assert monitor.locator("#queries").count() == 0
