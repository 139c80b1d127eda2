"""Three machines with every role each get updates: each of them is balancer, app server and database server at once."""

from __future__ import annotations

import pytest

from tests.lab.sites import LabSite
from tests.lab.traffic import BEFORE_THE_LEASE_ENDS, traffic
from tests.lab.updates import PATCH, power_button, publish, reboot_required, updates, versions

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1800)]

PACKAGES = ("haproxy", "nginx", "patroni", "keepalived", "libssl3t64")


def test_every_server_is_updated_and_rebooted_and_nobody_notices(trio: LabSite) -> None:
    trio.await_verdict()
    primary = trio.primary("patroni")
    with updates(trio):
        publish(trio, 1, *PACKAGES)
        reboot_required(trio, *"abc")
        with power_button(trio) as rebooted, traffic(trio) as running:
            trio.run(*PATCH, timeout=1500)
        assert not running.seen.failures
        assert running.seen.longest_gap < BEFORE_THE_LEASE_ENDS
        assert rebooted[-1] == primary
        assert set(rebooted) == set("abc")
        for package in PACKAGES:
            assert set(versions(trio, package).values()) == {"test1"}
    assert trio.await_verdict()["drained"] == []
