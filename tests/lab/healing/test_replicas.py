"""Replicas that lack WAL come back without an operator, and `status` says so meanwhile."""

from __future__ import annotations

import re
from pathlib import Path
from time import time

import pytest

from tests.lab.backups.queries import keys
from tests.lab.database import LOCAL, PATRONICTL, journal, limited, roles, rows, sql
from tests.lab.drilled import event_times, recovered_run
from tests.lab.firing import ASK
from tests.lab.machines import lost, on
from tests.lab.sites import LabSite
from tests.lab.traffic import traffic
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
SLOTS = "SELECT count(*) FROM pg_replication_slots WHERE active AND wal_status = 'reserved'"
# Neither the primary nor the archive keeps any WAL.
FORGETFUL = {"wal_keep_size": "0", "max_slot_wal_keep_size": "'16MB'", "archive_command": "'true'"}
RELOAD = "SELECT pg_reload_conf()"


def test_a_replica_that_was_away_catches_up_from_the_archive_and_its_slot_works_again(site: LabSite, tmp_path: Path):
    run = recovered_run(site, tmp_path, "replica-away")
    assert event_times(run, "fetches WAL from the archive") and event_times(run, "drops the invalidated slot")
    assert not event_times(run, "copies the database anew")
    assert not [finding for finding in run["findings"] if finding["verdict"] == "fail"]
    until(lambda: sql(site, site.primary("patroni"), SLOTS) == "2", "a slot protects nothing")


def test_two_replicas_without_their_wal_are_copied_one_after_the_other(site: LabSite):
    primary, *replicas = roles(site)
    started = time()
    for replica in replicas:
        on(site, replica, "systemctl stop colonnade-heal")
    with limited(site, *replicas):
        sql(site, primary, *(f"ALTER SYSTEM SET {name} = {value}" for name, value in FORGETFUL.items()), RELOAD)
        sql(site, primary, LOCAL, rows("large", 60), *["SELECT pg_switch_wal(), pg_sleep(2)", "CHECKPOINT"] * 4)
        sql(site, primary, *(f"ALTER SYSTEM RESET {name}" for name in FORGETFUL), RELOAD)
    on(site, primary, "systemd-run --uid=postgres psql -c 'CREATE TABLE waits ()'")

    status = site.await_verdict("down")
    assert f"{primary}: commits: writes hang: no replica confirms commits" in status["reasons"]
    assert status["tiers"]["database"]["alive"] == 0
    firing = re.compile(r'"alertname":"WritesHang"[^\[]*?"state":"firing"')
    until(lambda: bool(firing.search(on(site, primary, ASK))), "no alert says that writes hang", 90)

    for replica in replicas:
        on(site, replica, "systemctl start colonnade-heal")
    site.await_verdict(within=300)
    copies = []
    for replica in replicas:
        log = journal(site, replica, "patroni", started)
        (begin,), (end,) = (re.findall(rf"^(\S+) .*{text}", log, re.M) for text in ("Removing data", "been created"))
        copies.append((float(begin), float(end)))
        assert "from leader" in log and sql(site, replica, "SELECT count(*) FROM large") == "60000"
    first, second = sorted(copies)
    assert first[1] < second[0]
    until(lambda: sql(site, primary, SLOTS) == "2", "a slot protects nothing")
    sql(site, primary, "DROP TABLE large, waits")


def test_a_primary_that_is_lost_while_no_replica_is_listed_as_synchronous_is_replaced(site: LabSite):
    """As during a bulk write, after both replicas have lost their connection once."""
    primary, *replicas = roles(site)
    with traffic(site) as running:
        running.await_writes(10)
    with limited(site, *replicas):
        until(lambda: "Quorum" not in on(site, primary, f"{PATRONICTL} list"), "Patroni still lists a replica", 60)
        site.lab("stop", primary)
    with lost(site, primary):
        site.await_verdict("degraded")
        assert set(running.seen.acknowledged) <= keys(site)


def test_one_query_cannot_fill_the_disk_with_temporary_files(site: LabSite):
    query = (
        "SELECT count(*) FROM (SELECT repeat('x', 1900) || i FROM generate_series(1, 5e6) AS i ORDER BY 1) AS sorted"
    )
    refused = site.run("psql", "-e", "lab", "--", "-c", query, check=False)
    assert "temp_file_limit" in refused.stderr
