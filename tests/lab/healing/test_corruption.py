"""A bad page is noticed, and the commands of the runbook lead back: for a replica, for the primary, and for all."""

from __future__ import annotations

import re
import shlex
from pathlib import Path
from time import time

import pytest

from colonnade.components.shared.postgres.paths import CORRUPTION
from tests.lab.bad_pages import FROZEN_TABLE, spoil
from tests.lab.database import journal, roles, sql
from tests.lab.firing import ASK
from tests.lab.machines import on
from tests.lab.sites import LabSite
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
RUNBOOK = Path(__file__).parents[3] / "docs/runbooks/DatabaseCorrupt.md"
COUNT = "SELECT count(*) FROM spoiled"


def follow_runbook(site: LabSite, step: str, server: str, moment: str = "") -> None:
    """Run the commands of the step that begins with these words, and agree when one asks."""
    text = RUNBOOK.read_text().split(f"\n- {step}")[1].split("\n- ")[0]
    commands = re.findall(r"`([^`]+)`", text)
    assert commands
    for command in commands:
        program, *words = ({"SERVER": server, "TIME": moment}.get(word, word) for word in shlex.split(command))
        if program == "colonnade":
            site.run(*words, "-e", "lab", *(["--yes"] if words[0] == "restore" else []), timeout=900)
        else:
            on(site, server, f"echo y | {command}")


@pytest.fixture
def table(site: LabSite) -> str:
    """The file of a table that all members have on their disks."""
    primary, *replicas = roles(site)
    end = sql(site, primary, "DROP TABLE IF EXISTS spoiled", *FROZEN_TABLE, "SELECT pg_current_wal_flush_lsn()")
    has_replayed = f"SELECT pg_last_wal_replay_lsn() >= '{end}'"
    until(lambda: all(sql(site, replica, has_replayed) == "t" for replica in replicas), "the table does not arrive")
    for replica in replicas:
        sql(site, replica, "CHECKPOINT")
    return sql(site, primary, "SELECT pg_relation_filepath('spoiled')")


def await_marked(site: LabSite, table: str, *servers: str) -> None:
    expected = {f"{server} {table}" for server in servers}
    until(lambda: set(on(site, "a", f"{CORRUPTION} list").splitlines()) == expected, f"marked are not {servers}", 90)


def is_firing(site: LabSite, server: str, table: str) -> bool:
    alert = rf'"alertname":"DatabaseCorrupt"[^}}]*"file":"{table}"[^}}]*"server":"{server}"'
    return bool(re.search(alert, on(site, "a", ASK)))


def test_a_replica_whose_query_meets_a_bad_page(site: LabSite, table: str):
    _, replica, _ = roles(site)
    on(site, replica, f"{spoil(table)} && systemctl restart patroni")
    read = f"cd / && runuser -u postgres -- psql -c '{COUNT}' 2>&1 || true"
    until(lambda: "invalid page" in on(site, replica, read), "the query does not fail", 90)
    await_marked(site, table, replica)
    until(lambda: is_firing(site, replica, table), "no alert names server and file", 90)
    assert any(f"{replica}: " in reason and table in reason for reason in site.await_verdict("degraded")["reasons"])
    assert table in site.run("doctor", "-e", "lab", check=False).stdout

    follow_runbook(site, "A replica is corrupt", replica)
    assert sql(site, replica, COUNT) == "1000"
    site.await_verdict()
    until(lambda: not is_firing(site, replica, table), "the alert stays", 90)


def test_a_primary_hands_over_to_the_replica_that_is_healthy(site: LabSite, table: str):
    primary, corrupt, healthy = roles(site)
    started = time()
    for server in (primary, corrupt):
        on(site, server, spoil(table))
        assert table in on(site, server, f"! {CORRUPTION} check 2>&1")
    follow_runbook(site, "Run", healthy)
    await_marked(site, table, primary, corrupt)
    assert "keeps its data" in on(site, healthy, "! /etc/colonnade/patroni/copy-anew --force 2>&1")

    follow_runbook(site, "The primary is corrupt", primary)
    assert site.primary("patroni") == healthy
    assert "before-promotion` exited with 0" in journal(site, healthy, "patroni", started)
    follow_runbook(site, "A replica is corrupt", corrupt)
    site.await_verdict()
    assert {sql(site, server, COUNT) for server in roles(site)} == {"1000"}


def test_a_restore_repairs_a_page_that_is_bad_on_all_servers(site: LabSite, table: str):
    primary, *replicas = roles(site)
    for server in (primary, *replicas):
        on(site, server, f"{spoil(table)} && ! {CORRUPTION} check")
    await_marked(site, table, primary, *replicas)
    refused = site.run("drain", primary, "-e", "lab", check=False)
    assert refused.returncode and "corrupt" in refused.stderr
    assert site.primary("patroni") == primary

    sql(site, primary, "CREATE TABLE last_commit AS SELECT 1")
    follow_runbook(
        site, "No server is healthy", primary, sql(site, primary, "SELECT clock_timestamp(), pg_sleep(2)").strip("|")
    )
    site.await_verdict()
    assert {sql(site, server, COUNT, "TABLE last_commit") for server in roles(site)} == {"1000\n1"}
    sql(site, site.primary("patroni"), "DROP TABLE spoiled, last_commit")
