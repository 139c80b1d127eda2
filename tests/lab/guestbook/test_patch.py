"""Ten machines get updates while one client reads and one writes."""

from __future__ import annotations

import json
import random
import subprocess
from collections.abc import Iterator

import pytest

from tests.lab.machines import on
from tests.lab.receivers import ALERTS, HTTP, SMTP, receiving
from tests.lab.releases import applied
from tests.lab.sites import COMMAND, LabSite
from tests.lab.traffic import traffic
from tests.lab.updates import PATCH, power_button, publish, reboot_required, updates, versions

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1800)]

# What runs on every kind of server: the balancers, the endpoints beside the app, and all that speaks TLS.
PACKAGES = ("haproxy", "nginx", "patroni", "libssl3t64")


@pytest.fixture(autouse=True)
def site(guestbook: LabSite) -> Iterator[LabSite]:
    guestbook.await_verdict()
    with updates(guestbook):
        yield guestbook
    guestbook.await_verdict()


def started(site: LabSite, server: str, unit: str) -> int:
    """Microseconds after the computer's start."""
    return int(on(site, server, f"systemctl show --value -p ActiveEnterTimestampMonotonic {unit}"))


def test_every_server_is_updated_and_nobody_notices(site: LabSite) -> None:
    publish(site, 1, *PACKAGES)
    planned = json.loads(site.run(*PATCH, "--dry-run", "-o", "json").stdout)["servers"]
    assert {server["result"] for server in planned} == {"pending"}
    assert len(planned) == 10
    primary = site.primary("patroni")
    assert planned[-1]["name"] == primary
    before = started(site, primary, "patroni.service"), started(site, "lb1", "haproxy.service")
    with traffic(site) as running:
        site.run(*PATCH, timeout=1500)
    assert not running.seen.failures
    for package in PACKAGES:
        assert set(versions(site, package).values()) == {"test1"}
    # New files on the disk are not enough.
    after = started(site, primary, "patroni.service"), started(site, "lb1", "haproxy.service")
    assert after[0] > before[0]
    assert after[1] > before[1]
    assert site.primary("patroni") != primary
    assert "every server is up to date" in site.run(*PATCH).stdout


def test_a_broken_update_stops_at_the_first_server_and_its_repair_goes_on_from_there(site: LabSite) -> None:
    publish(site, 2, "nginx", broken=("nginx",))
    first = json.loads(site.run(*PATCH, "--dry-run", "-o", "json").stdout)["servers"][0]["name"]
    with traffic(site) as running:
        done = site.run(*PATCH, check=False)
        assert done.returncode == 1
        assert f"{first}: nginx could not be upgraded" in done.stderr
        assert {name for name, version in versions(site, "nginx").items() if version == "test2"} == {first}
        publish(site, 3, "nginx")
        site.run(*PATCH, timeout=1500)
    assert not running.seen.failures
    assert set(versions(site, "nginx").values()) == {"test3"}
    assert site.await_verdict()["drained"] == []


def test_servers_that_need_it_reboot_one_after_the_other(site: LabSite) -> None:
    """An app server, the balancer that holds an address, and the database's primary."""
    servers = ["app1", site.holder(), site.primary("patroni")]
    reboot_required(site, *servers)
    publish(site, 4, "nginx")
    only = [word for server in servers for word in ("--on", server)]
    with power_button(site) as rebooted, traffic(site) as running:
        site.run(*PATCH, *only, timeout=1500)
    assert rebooted == servers
    assert not running.seen.failures


def test_an_operator_who_is_killed_leaves_nothing_that_a_second_run_does_not_finish(site: LabSite) -> None:
    chance = random.Random(5)
    publish(site, 5, *PACKAGES)
    with traffic(site) as running:
        for _ in range(5):
            process = subprocess.Popen(
                [COMMAND, *PATCH], cwd=site.spec.parent, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
            )
            try:
                process.wait(chance.uniform(10, 90))
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()
        site.run(*PATCH, timeout=1500)
    assert not running.seen.failures
    for package in PACKAGES:
        assert set(versions(site, package).values()) == {"test5"}
    assert site.await_verdict()["drained"] == []


def test_a_run_is_reported_to_the_receivers_of_alerts(site: LabSite) -> None:
    publish(site, 6, "nginx")
    host = site.network.gateway
    with receiving(host, SMTP, HTTP) as received, applied(site, ALERTS.format(host=host)):
        site.run(*PATCH, "--on", "web1")
        received.await_all(lambda seen: bool(seen.mails and seen.posts), 60)
    assert f"[{site.name}] patch succeeded" in received.subjects()
    assert "patched web1" in received.text_of(f"[{site.name}] patch succeeded")
