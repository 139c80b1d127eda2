"""Ten machines get updates while one client reads and one writes."""

from __future__ import annotations

import json

import pytest

from tests.lab.machines import on
from tests.lab.receivers import ALERTS, HTTP, SMTP, receiving
from tests.lab.releases import applied
from tests.lab.sites import LabSite
from tests.lab.traffic import traffic
from tests.lab.updates import PACKAGES, PATCH, publish, versions

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1800)]


def started(site: LabSite, server: str, unit: str) -> int:
    """Microseconds after the computer's start."""
    return int(on(site, server, f"systemctl show --value -p ActiveEnterTimestampMonotonic {unit}"))


def test_every_server_is_updated_and_nobody_notices(updating: LabSite) -> None:
    publish(updating, 1, *PACKAGES)
    planned = json.loads(updating.run(*PATCH, "--dry-run", "-o", "json").stdout)["servers"]
    assert {server["result"] for server in planned} == {"pending"}
    assert len(planned) == 10
    primary = updating.primary("patroni")
    assert planned[-1]["name"] == primary
    before = started(updating, primary, "patroni.service"), started(updating, "lb1", "haproxy.service")
    with traffic(updating) as running:
        updating.run(*PATCH, timeout=1500)
    assert not running.seen.failures
    for package in PACKAGES:
        assert set(versions(updating, package).values()) == {"test1"}
    # New files on the disk are not enough.
    after = started(updating, primary, "patroni.service"), started(updating, "lb1", "haproxy.service")
    assert after[0] > before[0]
    assert after[1] > before[1]
    assert updating.primary("patroni") != primary
    assert "every server is up to date" in updating.run(*PATCH).stdout


def test_a_broken_update_stops_at_the_first_server_and_its_repair_goes_on_from_there(updating: LabSite) -> None:
    publish(updating, 2, "nginx", broken=("nginx",))
    first = json.loads(updating.run(*PATCH, "--dry-run", "-o", "json").stdout)["servers"][0]["name"]
    with traffic(updating) as running:
        done = updating.run(*PATCH, check=False)
        assert done.returncode == 1
        assert f"{first}: nginx could not be upgraded" in done.stderr
        assert {name for name, version in versions(updating, "nginx").items() if version == "test2"} == {first}
        publish(updating, 3, "nginx")
        updating.run(*PATCH, timeout=1500)
    assert not running.seen.failures
    assert set(versions(updating, "nginx").values()) == {"test3"}
    assert updating.await_verdict()["drained"] == []


def test_a_run_is_reported_to_the_receivers_of_alerts(updating: LabSite) -> None:
    publish(updating, 6, "nginx")
    host = updating.network.gateway
    with receiving(host, SMTP, HTTP) as received, applied(updating, ALERTS.format(host=host)):
        updating.run(*PATCH, "--on", "web1")
        received.await_all(lambda seen: bool(seen.mails and seen.posts), 60)
    assert f"[{updating.name}] patch succeeded" in received.subjects()
    assert "patched web1" in received.text_of(f"[{updating.name}] patch succeeded")
