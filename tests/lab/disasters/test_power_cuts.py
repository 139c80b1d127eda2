"""All servers lose power, and with it what they have not flushed."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

import pytest

from colonnade import lab
from colonnade.cli.lab import spec_of
from colonnade.components.haproxy import maintenance
from tests.lab.database import LOCAL, limit_wal, roles, sql
from tests.lab.disasters.documented import run_documented
from tests.lab.drilled import recovered_run
from tests.lab.machines import on
from tests.lab.sites import LabSite
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]


def at_once(site: LabSite, switch, *names: str) -> None:
    with ThreadPoolExecutor() as pool:
        list(pool.map(partial(switch, spec_of(site.session)), names))


def test_what_apply_deploy_and_maintenance_have_reported_is_on_the_disk(site: LabSite):
    site.spec.write_text(site.spec.read_text().replace("[apps.web]\n", '[apps.web]\nenv = { CHANGED = "yes" }\n'))
    site.run("apply", "-e", "lab", "--yes")
    (site.spec.parent.parent / "guestbook" / "static" / "new.txt").write_text("new")
    site.run("deploy", "-e", "lab")
    (release,) = site.answered_status()["releases"]
    site.run("maintenance", "on", "-e", "lab")
    on(site, "a", "echo text >/root/not-flushed")
    at_once(site, lab.stop, *"abc")
    at_once(site, lab.start, *"abc")
    assert on(site, "a", "cat /root/not-flushed 2>/dev/null || true") == ""
    assert [on(site, name, f"cat {maintenance.FILE}").split() for name in "abc"] == [["web"]] * 3
    site.await_verdict("degraded")
    site.run("maintenance", "off", "-e", "lab")
    assert site.await_verdict()["releases"] == {release: ["a", "b", "c"]}
    assert "nothing to do" in run_documented(site, "A power cut")
    assert [on(site, name, "cat /srv/colonnade/web/current/static/new.txt") for name in "abc"] == ["new"] * 3


def test_the_replica_that_has_most_wins_although_it_has_replayed_least(site: LabSite):
    primary, slow, short = roles(site)
    # Patroni would end a pause that SQL asks for.
    on(site, slow, "pkill -STOP -f '^postgres: .* startup'")
    # Small records, which take long to replay.
    sql(
        site, primary, LOCAL, "CREATE TABLE many (i int PRIMARY KEY)", "INSERT INTO many SELECT generate_series(1, 3e6)"
    )
    end = sql(site, primary, "SELECT pg_current_wal_flush_lsn()")
    until(lambda: sql(site, short, f"SELECT pg_last_wal_replay_lsn() >= '{end}'") == "t", "it stays behind", 120)
    sql(site, short, "CHECKPOINT")
    limit_wal(site, short)
    sql(site, primary, "INSERT INTO many VALUES (0)")
    at_once(site, lab.stop, *"abc")
    at_once(site, lab.start, slow, short)
    try:
        site.await_verdict("degraded", within=240)
        assert sql(site, site.primary("patroni"), "SELECT min(i) FROM many", "DROP TABLE many") == "0"
    finally:
        site.lab("start", primary)
    site.await_verdict(within=240)


def test_a_power_cut_under_load_loses_no_acknowledged_write(site: LabSite, tmp_path: Path):
    run = recovered_run(site, tmp_path, "power-cut", "--data", "100MB")
    verdicts = {finding["checker"]: finding["verdict"] for finding in run["findings"]}
    assert verdicts["ledger"] == verdicts["append"] == "pass", run["findings"]


def test_the_drill_with_two_lost_servers_loses_no_acknowledged_write(site: LabSite, tmp_path: Path):
    run = recovered_run(site, tmp_path, "two-lost")
    assert all(injection["injected"] is not None for injection in run["injections"]), run["injections"]
    verdicts = {finding["checker"]: finding["verdict"] for finding in run["findings"]}
    assert verdicts["ledger"] == verdicts["append"] == "pass", run["findings"]
