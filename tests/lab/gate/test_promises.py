"""What colonnade promises, while one client reads and one writes. `traffic` fails for a lost write or a stale read."""

from __future__ import annotations

import pytest

from colonnade.onhost.lib.valkey import ASK
from tests.lab.backups.queries import ask, keys
from tests.lab.browser import Browser
from tests.lab.machines import lost, on
from tests.lab.releases import deploy, edited, live
from tests.lab.traffic import BEFORE_THE_LEASE_ENDS, traffic

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
# No entry is written between the moment and the accident.
ACCIDENT = "BEGIN; LOCK TABLE entries; SELECT clock_timestamp(); DROP TABLE entries; COMMIT"


def test_each_server_serves_the_page_over_https(site):
    assert len(site.addresses) == 3
    for address in site.addresses:
        status, page = Browser(site).get(address)
        assert status == 200
        assert "Served by" in page


def test_applying_again_changes_nothing_and_says_so_in_one_line(site):
    done = site.run("apply", "-e", "lab", "--yes")
    assert done.stdout.count("\n") == 1
    assert done.stdout.rstrip().endswith("nothing to do")


def test_a_deploy_and_its_rollback_fail_no_request(site):
    before = live(site)
    with traffic(site) as running, edited(site, "api.py", "# one line\n"):
        done = deploy(site)
        after = live(site)
        site.run("rollback", "-e", "lab")
    assert running.seen.failures == []
    assert after != before
    assert live(site) == before
    assert "kB" in done.stderr
    assert "nothing was shipped" in deploy(site).stdout


def test_a_lost_primary_is_replaced_and_rejoins_as_a_replica(site):
    former = site.primary("patroni")
    with traffic(site) as running, lost(site, former):
        running.await_writes(10)
        assert site.await_verdict("degraded")["tiers"]["database"]["alive"] == 2
    assert running.seen.longest_gap < BEFORE_THE_LEASE_ENDS
    assert site.primary("patroni") != former


def test_a_dropped_table_comes_back_with_every_entry_that_was_acknowledged(site):
    """Some entries are in the new backup, the later ones only in the archive of WAL."""
    listed = site.run("backup", "list", "-e", "lab").stdout
    ask(site, "CREATE SEQUENCE accounts")
    cache, valkey = site.primary("valkey"), f"{ASK} {site.session.site.apps[0].name}"
    with traffic(site) as running:
        site.run("backup", "now", "-e", "lab")
        assert site.run("backup", "list", "-e", "lab").stdout.count("\n") > listed.count("\n")
        running.await_writes(30)
        moment = ask(site, ACCIDENT)
        ask(site, "SELECT max(nextval('accounts')) FROM generate_series(1, 50)")
        on(site, cache, f"{valkey} SET profile-of-50 Ada && {valkey} LPUSH queue task")
        site.run("restore", "-e", "lab", "--to", moment, "--yes")
        running.await_writes(10)
    assert ask(site, "SELECT nextval('accounts')") == "51"
    assert on(site, cache, f"{valkey} EXISTS profile-of-50 && {valkey} LLEN queue").split() == ["0", "1"]
    assert set(running.seen.acknowledged) <= keys(site)
    site.await_verdict()
