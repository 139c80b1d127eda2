"""Ten machines get updates, with reboots and a killed command between, while one client reads and one writes."""

from __future__ import annotations

import random
import subprocess

import pytest

from tests.lab.sites import COMMAND, LabSite
from tests.lab.traffic import traffic
from tests.lab.updates import PACKAGES, PATCH, power_button, publish, reboot_required, versions

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1800)]


def test_servers_that_need_it_reboot_one_after_the_other(updating: LabSite) -> None:
    """An app server, the balancer that holds an address, and the database's primary."""
    servers = ["app1", updating.holder(), updating.primary("patroni")]
    reboot_required(updating, *servers)
    publish(updating, 4, "nginx")
    only = [word for server in servers for word in ("--on", server)]
    with power_button(updating) as rebooted, traffic(updating) as running:
        updating.run(*PATCH, *only, timeout=1500)
    assert rebooted == servers
    assert not running.seen.failures


def test_an_operator_who_is_killed_leaves_nothing_that_a_second_run_does_not_finish(updating: LabSite) -> None:
    chance = random.Random(5)
    publish(updating, 5, *PACKAGES)
    with traffic(updating) as running:
        for _ in range(5):
            process = subprocess.Popen(
                [COMMAND, *PATCH], cwd=updating.spec.parent, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
            )
            try:
                process.wait(chance.uniform(10, 90))
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()
        updating.run(*PATCH, timeout=1500)
    assert not running.seen.failures
    for package in PACKAGES:
        assert set(versions(updating, package).values()) == {"test5"}
    assert updating.await_verdict()["drained"] == []
