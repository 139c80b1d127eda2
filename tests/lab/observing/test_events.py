"""The timeline has each event once, with its cause."""

from __future__ import annotations

import time

import pytest

from colonnade.model.events import KEPT
from colonnade.observe.dashboard.sources.prometheus_events import events
from tests.lab.machines import on
from tests.lab.observing.looking import dashboards, query, since
from tests.lab.sessions.clients import as_worker
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
FORGED = "\\n[1] LOG:  selected new timeline ID: 9\\n2026-01-01 00:00:00,000 INFO: switchover: demoting myself\\n"


def test_commands_and_a_promotion_are_listed_once_with_their_causes(site):
    from playwright.sync_api import expect

    began, program = time.time(), site.spec.parent / "plain/counting.py"
    with dashboards(site) as pages:
        site.spec.write_text(
            site.spec.read_text().replace("[apps.plain]\n", "[apps.plain]\nwarm = '/'\nstart = 5\ntimeout = 55\n")
        )
        site.run("apply", "-e", "lab", "--yes")
        text = program.read_text()
        program.write_text("raise SystemExit(1)")
        assert site.run("deploy", "-e", "lab", "--app", "plain", check=False).returncode
        program.write_text(text + "# again\n")
        site.run("deploy", "-e", "lab", "--app", "plain")
        site.run("rollback", "-e", "lab", "--app", "plain")
        on(site, "a", as_worker(f"""ask(new(), "SELECT pg_sleep(1.1), '{FORGED}'")"""))
        on(site, "a", "kill -KILL $(head -1 /var/lib/postgresql/17/colonnade/postmaster.pid)")
        until(lambda: "failover" in [kind for kind, _, _ in since(site, began)], "no promotion", 120)
        site.await_verdict()
        listed = since(site, began)
        print(*listed, sep="\n")
        apply, failed, deploy, rollback, promotion = listed
        assert apply[1] == "apply: apps.plain.start, apps.plain.timeout, apps.plain.warm" and apply[2].startswith(
            "by root@"
        )
        assert failed[0] == "deploy" and "; failed: " in failed[2]
        assert deploy[1].startswith("deploy plain: release ") and "failed" not in deploy[2]
        assert rollback[1].startswith("rollback plain: release ")
        assert promotion == ("failover", "a is primary of the database", "PostgreSQL on a was not running")
        for page in pages:
            expect(page.locator("#timeline li", has_text=promotion[2])).to_have_count(1, timeout=60_000)
            expect(page.locator("#timeline li", has_text=deploy[1])).to_have_count(1)
            assert page.locator("#timeline .kind.failover").count() == sum(
                kind == "failover" for kind, _, _ in since(site, 0)
            )


def test_events_outlast_a_reboot_and_their_files(site):
    before = since(site, 0)
    until(lambda: len(events({"events": query(site, KEPT)})) == len(before), "the monitor does not keep them", 60)
    on(site, "a", "rm /var/lib/colonnade-metrics/*-events.prom; journalctl --sync; sync")
    site.lab("stop", "a")
    site.lab("start", "a")
    site.await_verdict()
    until(lambda: since(site, 0)[: len(before)] == before, "events are lost or listed twice", 60)
    written = on(site, "a", "cat /var/lib/colonnade-metrics/journal-events.prom")
    assert all(cause in written for kind, _, cause in before if kind == "failover")


def test_a_restore_is_listed(site):
    site.run("backup", "now", "-e", "lab")
    time.sleep(3)
    began = time.time()
    site.run("restore", "-e", "lab", "--to", "1s", "--yes")
    until(lambda: "restore" in [kind for kind, _, _ in since(site, began)], "it is not listed", 60)
    print(*since(site, began), sep="\n")
    ((_, text, cause),) = (event for event in since(site, began) if event[0] == "restore")
    assert text.startswith("restore: colonnade restore --to") and "failed" not in cause
