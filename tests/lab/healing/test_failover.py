"""The programs around a failover work in their units: the check before a promotion, and the pool's reconnect."""

from __future__ import annotations

from time import time

import pytest

from tests.lab.backups.queries import keys
from tests.lab.database import journal, roles
from tests.lab.machines import lost, on
from tests.lab.sites import LabSite
from tests.lab.traffic import traffic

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
