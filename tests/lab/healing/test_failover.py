"""The programs around a failover work in their units: the check before a promotion, and the pool's reconnect."""

from __future__ import annotations

from time import time

import pytest

from colonnade.onhost.lib.patroni import CAUGHT_UP, CAUGHT_UP_FILE
from tests.lab.backups.queries import keys
from tests.lab.database import PATRONICTL, journal, roles
from tests.lab.machines import lost, on
from tests.lab.sites import LabSite
from tests.lab.traffic import traffic
from tests.lab.waiting import until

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


def test_replicas_that_have_just_booted_replace_a_primary_that_they_have_fenced(site: LabSite):
    """The candidate asks the lost primary too, and must not take its own fence for the answer of a starting server."""
    primary, *replicas = roles(site)

    def tagged_members() -> int:
        return on(site, primary, f"{PATRONICTL} list").count(CAUGHT_UP)

    until(lambda: tagged_members() == 3, "a member has not caught up", 60)
    for server in replicas:
        on(site, server, f"systemctl stop colonnade-heal; rm {CAUGHT_UP_FILE}; systemctl reload patroni")
    until(lambda: tagged_members() == 1, "a replica keeps its tag", 60)
    started = time()
    with lost(site, primary):
        try:
            site.await_verdict("degraded")
        finally:
            for server in replicas:
                on(site, server, "systemctl start colonnade-heal")
        promoted = site.primary("patroni")
    assert f"fenced {primary}" in journal(site, promoted, "colonnade-failover", started)
    assert f"it waits for {primary}" in journal(site, promoted, "patroni", started)
