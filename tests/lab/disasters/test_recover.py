"""What does not heal by itself."""

from __future__ import annotations

import re
import subprocess
from datetime import UTC, datetime

import pytest

from colonnade import lab
from colonnade.cli.lab import spec_of
from colonnade.components.etcd import DATA as ETCD_DATA
from colonnade.lab import root_filesystem
from tests.lab.backups.queries import ask, keys
from tests.lab.curl import asked
from tests.lab.database import limited, roles, rows, sql
from tests.lab.disasters.documented import documented, run_documented
from tests.lab.disasters.recovered import (
    ETCD,
    TWO_LOST,
    assert_survives_a_failover,
    etcd_hashes,
    is_strict,
    lost_after,
    written,
)
from tests.lab.machines import lost, on
from tests.lab.releases import applied
from tests.lab.sites import LabSite
from tests.lab.waiting import until
from tests.postgres_paths import DATA

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1200)]
ARCHIVER = "SELECT pid FROM pg_stat_activity WHERE backend_type = 'archiver'"


def has_sessions(site: LabSite) -> bool:
    visit = ["curl", "-sf", "-m", "20", "--cacert", str(site.ca), f"{site.addresses[0]}visits.json"]
    return subprocess.run(visit, capture_output=True).returncode == 0


def test_the_last_server_takes_writes_and_the_lost_ones_return_as_replicas(site: LabSite):
    assert "nothing to recover" in site.run("recover", "-e", "lab").stdout
    primary, *replicas = roles(site)
    # The survivor is the primary of nothing.
    survivor = next(name for name in replicas if name != site.primary("valkey"))
    (other,) = set(replicas) - {survivor}
    start = datetime.now(UTC).replace(microsecond=0)
    before = written(site)
    site.lab("stop", primary)
    site.lab("stop", other)
    end = datetime.now(UTC)

    refused = site.run("recover", "-e", "lab", "--yes", check=False)
    assert refused.returncode == 4 and f"--lost {primary}" in refused.stderr and "not declared lost" in refused.stderr
    recover, apply = documented(TWO_LOST, db2=primary, db3=other)
    assert site.run(*recover[:-1], check=False).returncode == 3
    recovered = site.run(*recover)
    assert f"{site.name} serves: " in recovered.stdout and asked(site, site.session.site.domain, "/")[0] == 200
    output = recovered.stderr
    assert f"promote {survivor}" in output and start <= lost_after(output) <= end
    assert "No acknowledged commit is lost" not in output
    assert "nothing to recover" in site.run(*recover).stdout
    until(lambda: has_sessions(site), "the site serves no session", 60)
    after = written(site)
    assert f"{survivor}: commits: commits are on this server only" in site.status()["reasons"]

    # Together they are the majority of the etcd that they know.
    for name in (primary, other):
        site.lab("start", name)
    until(lambda: site.status()["tiers"]["database"]["alive"] == 3 and is_strict(site), "they do not follow", 240)
    assert site.primary("patroni") == survivor
    site.run(*apply)
    assert_survives_a_failover(site, before | after)


def test_blank_servers_start_no_empty_database_and_join_after_a_recovery(site: LabSite):
    survivor, *replicas = roles(site)
    before, machines = written(site), spec_of(site.session)
    for name in replicas:
        site.lab("stop", name)
        root_filesystem.delete(machines.named(name))
    on(site, survivor, "systemctl stop etcd && mv /usr/bin/etcd /usr/bin/etcd.off")
    lab.up(machines, print)
    failed = site.run("apply", "-e", "lab", "--yes", check=False)
    assert failed.returncode == 1
    for name in replicas:
        assert on(site, name, f"ls -A {DATA} /var/lib/etcd/colonnade 2>/dev/null || true") == ""
    on(site, survivor, "mv /usr/bin/etcd.off /usr/bin/etcd && systemctl stop etcd")

    site.run("recover", "-e", "lab", "--yes")
    ask(site, "CREATE TABLE recovered (); DROP TABLE recovered")
    site.run("apply", "-e", "lab", "--yes", timeout=900)
    site.await_verdict()
    until(lambda: is_strict(site), "commits need no replica")
    assert len(set(etcd_hashes(site))) == 1
    assert before <= keys(site)


def test_a_replica_that_is_too_far_behind_is_promoted_only_on_request(site: LabSite):
    with applied(site, '[postgres]\ndurability = "none"'):
        primary, *replicas = roles(site)
        with limited(site, *replicas):
            sql(site, primary, rows("archived", 40))
            on(site, primary, "/etc/colonnade/backups/archive")
            # The archive gets nothing more.
            on(site, primary, f"kill -STOP {sql(site, primary, ARCHIVER)}")
            sql(site, primary, rows("large", 40), "SELECT pg_sleep(3)")
            site.lab("stop", primary)
        with lost(site, primary):
            assert sum("blocks its promotion" in reason for reason in site.await_verdict("down")["reasons"]) == 2
            output = run_documented(site, "No replica can be promoted", db1=primary)
            missing = re.search(r"lacks ([\d,]+) bytes", output)
            assert missing and 40e6 < int(missing[1].replace(",", "")) < 80e6
            assert "replay the archive" in output
            assert (
                sql(site, site.primary("patroni"), "SELECT count(*), to_regclass('large') IS NULL FROM archived")
                == "40000|t"
            )


def test_all_servers_are_back_and_none_leads(site: LabSite):
    primary, *replicas = roles(site)
    before = written(site)
    for name in (*replicas, primary):
        on(site, name, "ln -s ../drained.yml /etc/colonnade/patroni/conf.d/ && systemctl stop patroni")
    assert "No acknowledged commit is lost" in run_documented(site, "All servers are back, and none leads")
    for name in (*replicas, primary):
        site.run("undrain", name, "-e", "lab")
    site.await_verdict()
    assert before <= keys(site)


def test_doctor_finds_a_member_of_etcd_with_other_data_and_recover_repairs_it_while_the_site_serves(site: LabSite):
    def findings() -> str:
        return site.run("doctor", "-e", "lab", check=False).stdout

    assert "etcd" not in findings()
    primary = site.primary("patroni")
    on(site, primary, f"{ETCD} put /divergent as-on-the-others && sleep 1 && systemctl stop etcd")
    on(site, primary, "sed -i s/as-on-the-others/only-on-this-one/g /var/lib/etcd/colonnade/member/snap/db")
    on(site, primary, "systemctl start etcd")
    site.await_verdict()
    assert len(set(etcd_hashes(site))) == 2
    assert f"etcd holds other data on {primary} than on" in findings()
    assert f"have {primary} join etcd anew" in run_documented(site, "The members of etcd hold different data")
    assert len(set(etcd_hashes(site))) == 1
    assert site.primary("patroni") == primary


def test_a_member_of_etcd_that_never_starts_holds_up_no_election_and_joins_anew(site: LabSite):
    """Only a and c have the last entries, and a loses them. So a and b go on with a log that c cannot follow."""
    on(site, "a", f"systemctl stop etcd; cp -a {ETCD_DATA} /root/earlier; systemctl start etcd")
    # With another election before the loss, the lost entries could have the same term as their successors.
    member = on(site, "a", f"{ETCD} member list | grep ', a,' | cut -d, -f1").strip()
    for name in "bc":
        on(site, name, f"{ETCD} move-leader {member} || true")
    on(site, "b", "systemctl stop etcd; sync")
    on(site, "a", f"for number in 1 2 3 4 5; do {ETCD} put /lost $number; done; sleep 1")
    on(site, "c", "systemctl stop etcd; sync")
    on(site, "a", f"systemctl stop etcd; rm -r {ETCD_DATA}; mv /root/earlier {ETCD_DATA}; sync")
    for name in "abc":
        site.lab("stop", name)
    for name in "ab":
        site.lab("start", name)
    until(lambda: on(site, "a", "systemctl is-active etcd || true").strip() == "active", "etcd has no majority", 90)
    site.lab("start", "c")
    site.await_verdict("degraded", within=300)
    until(lambda: on(site, "c", "systemctl is-active patroni || true").strip() == "active", "Patroni waits", 180)
    until(lambda: on(site, "c", f"ls -d {ETCD_DATA}.damaged || true").strip() != "", "c keeps its data", 300)
    site.await_verdict()
    assert len(set(etcd_hashes(site))) == 1
