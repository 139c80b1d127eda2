"""Three machines with every role each get updates: each of them is balancer, app server and database server at once."""

from __future__ import annotations

import json
import random
import subprocess
from collections.abc import Iterator

import pytest

from colonnade.components.patroni.drains import LINK
from tests.lab.database import roles
from tests.lab.machines import lose_during, on
from tests.lab.sites import COMMAND, LabSite
from tests.lab.traffic import BEFORE_THE_LEASE_ENDS, traffic
from tests.lab.updates import PATCH, on_all, power_button, publish, reboot_required, updates, versions
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1800)]

PACKAGES = ("haproxy", "nginx", "patroni", "keepalived", "libssl3t64")


@pytest.fixture
def updating(trio: LabSite) -> Iterator[LabSite]:
    """The trio with a source of packages that a test can publish to."""
    trio.await_verdict()
    with updates(trio):
        yield trio
    trio.await_verdict()


def started(site: LabSite, unit: str) -> dict[str, str]:
    return on_all(site, f"systemctl show --value -p ActiveEnterTimestampMonotonic {unit}")


def test_every_server_is_updated_and_rebooted_and_nobody_notices(updating: LabSite) -> None:
    primary = updating.primary("patroni")
    publish(updating, 1, *PACKAGES)
    reboot_required(updating, *"abc")
    with power_button(updating) as rebooted, traffic(updating) as running:
        updating.run(*PATCH, timeout=1500)
    assert not running.seen.failures
    assert running.seen.longest_gap < BEFORE_THE_LEASE_ENDS
    assert rebooted[-1] == primary
    assert set(rebooted) == set("abc")
    for package in PACKAGES:
        assert set(versions(updating, package).values()) == {"test1"}
    assert updating.await_verdict()["drained"] == []
    assert "every server is up to date" in updating.run(*PATCH).stdout


def test_a_broken_update_stops_at_the_first_server_and_its_repair_goes_on_from_there(updating: LabSite) -> None:
    publish(updating, 2, "nginx", broken=("nginx",))
    first = json.loads(updating.run(*PATCH, "--dry-run", "-o", "json").stdout)["servers"][0]["name"]
    primary = updating.primary("patroni")
    before = {unit: started(updating, unit) for unit in ("patroni", "haproxy")}
    with traffic(updating) as running:
        done = updating.run(*PATCH, check=False)
        assert done.returncode == 1
        assert f"{first}: nginx could not be upgraded" in done.stderr
        assert {name for name, version in versions(updating, "nginx").items() if version == "test2"} == {first}
        publish(updating, 3, *PACKAGES)
        updating.run(*PATCH, timeout=1500)
    assert not running.seen.failures
    for package in PACKAGES:
        assert set(versions(updating, package).values()) == {"test3"}
    # New files on the disk are not enough.
    for unit, times in before.items():
        assert not times.items() & started(updating, unit).items(), f"{unit} was not restarted"
    assert updating.primary("patroni") != primary
    assert updating.await_verdict()["drained"] == []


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


def test_a_primary_that_is_lost_beside_a_drained_server_is_replaced_and_a_second_run_finishes(
    updating: LabSite,
) -> None:
    primary, *replicas = roles(updating)

    def is_installing() -> bool:
        return any(on(updating, name, f"test -L {LINK} && pgrep -x apt-get || true") for name in replicas)

    def has_joined() -> bool:
        return not any(reason.startswith(f"{primary}: ") for reason in updating.status()["reasons"])

    publish(updating, 6, "patroni")
    with traffic(updating) as running:
        try:
            assert f"error: {primary}: " in lose_during(updating, primary, PATCH, is_installing)
            running.await_writes(10)
        finally:
            updating.lab("start", primary)
        until(has_joined, "it does not join", 240)
        updating.run(*PATCH, timeout=1500)
    assert set(versions(updating, "patroni").values()) == {"test6"}
    assert updating.await_verdict()["drained"] == []
