"""The programs around a failover work in their units, whether the primary's server, its disk or its Patroni fails."""

from __future__ import annotations

from contextlib import nullcontext
from time import time

import pytest

from colonnade.cli.lab import spec_of
from colonnade.components.patroni.drains import FOLDER
from colonnade.lab import disk
from colonnade.onhost.lib.patroni import STAMP_FILE
from colonnade.onhost.programs.patroni.stamps import BARRED
from tests.lab.backups.queries import keys
from tests.lab.database import is_primary, journal, roles
from tests.lab.machines import lost, on
from tests.lab.sites import LabSite
from tests.lab.traffic import traffic
from tests.lab.updates import power_button
from tests.lab.waiting import until
from tests.postgres_paths import DATA

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]


def test_a_lost_primary_is_replaced_after_the_second_comparison(site: LabSite):
    primary, *replicas = roles(site)
    started = time()
    with traffic(site) as running:
        running.await_writes(10)
        for server in replicas:
            on(site, server, "systemctl reload pgbouncer")
        with lost(site, primary):
            site.await_verdict("degraded")
            running.await_writes(10)
    assert set(running.seen.acknowledged) <= keys(site)
    assert "before-promotion` exited with 0" in journal(site, site.primary("patroni"), "patroni", started)
    for server in replicas:
        assert "is not promoted" not in journal(site, server, "patroni", started)
        pool = journal(site, server, "pgbouncer", started)
        assert "RELOAD command issued" in pool and "SIGHUP" not in pool
        reconnects = journal(site, server, "'colonnade-reconnect@*'", started)
        assert "Started" in reconnects and "Failed" not in reconnects, reconnects


@pytest.mark.parametrize("is_busy", [True, False], ids=["with writes", "idle"])
def test_a_primary_whose_disk_answers_with_errors_is_fenced_like_a_lost_one(site: LabSite, is_busy: bool):
    primary, *replicas = roles(site)
    with traffic(site) if is_busy else nullcontext():
        started = time()
        # Only the disk: the kernel and all processes go on.
        if not disk.cut_power(spec_of(site.session).named(primary)):
            pytest.skip("this computer cannot make a disk from a file")
        try:
            until(lambda: any(is_primary(site, server) for server in replicas), "no replica is promoted", 60)
        finally:
            site.lab("stop", primary)
            site.lab("start", primary)
        site.await_verdict()
    lines = "".join(journal(site, server, "colonnade-failover", started) for server in replicas)
    assert f"deleted the lease of {primary}" in lines


def test_the_primary_and_a_replica_reboot_at_once_and_neither_is_taken_for_reset(site: LabSite):
    primary, replica, _ = roles(site)
    started = time()
    with traffic(site) as running, power_button(site) as rebooted:
        for server in (primary, replica):
            on(site, server, "systemd-run --on-active=2 --timer-property=AccuracySec=1ms systemctl reboot")
        until(lambda: len(rebooted) == 2, "they do not boot", 180)
        running.await_writes(10)
        site.await_verdict(within=240)
    assert not any(BARRED in journal(site, server, "patroni", started) for server in rebooted)


def test_a_snapshot_from_the_last_moment_before_a_stop_is_a_reset(site: LabSite):
    _, replica, _ = roles(site)
    started, stamp = time(), f"{DATA}/{STAMP_FILE}"
    on(site, replica, f"systemctl stop colonnade-heal && cp -p {stamp} /run/stamp && systemctl stop patroni")
    on(site, replica, f"cp -p /run/stamp {stamp} && systemctl start patroni colonnade-heal")
    until(lambda: BARRED in journal(site, replica, "patroni", started), "it keeps its vote")
    until(lambda: not on(site, replica, f"cat {FOLDER}/reset.yml 2>/dev/null || true"), "it stays barred", 120)
    site.await_verdict()


def test_a_primary_whose_patroni_crashes_at_each_start_is_replaced_and_joins_after_the_repair(site: LabSite):
    """Its PostgreSQL outlives Patroni, and stays a primary."""
    primary, *replicas = roles(site)
    broken = f"{FOLDER}/broken.yml"
    with traffic(site) as running:
        on(site, primary, f"echo '[' >{broken} && systemctl kill --kill-whom=main -s KILL patroni")
        try:
            until(lambda: any(is_primary(site, server) for server in replicas), "no replica is promoted", 90)
            running.await_writes(10)
            until(lambda: int(on(site, primary, "systemctl show -P NRestarts patroni")) > 3, "it is not started again")
            reasons = site.await_verdict("degraded")["reasons"]
            assert f"{primary}: patroni.service: patroni does not answer" in reasons
        finally:
            on(site, primary, f"rm {broken}")
        site.await_verdict()
    assert site.primary("patroni") in replicas
