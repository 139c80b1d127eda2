"""Servers crash and are partitioned while one client reads and one writes: no acknowledged write is lost."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.lab.drilled import event_times, recovered_run
from tests.lab.machines import lost
from tests.lab.sites import LabSite
from tests.lab.traffic import UNNOTICED, traffic

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]


def test_a_primary_that_is_lost_far_ahead_of_its_replicas_is_replaced(guestbook: LabSite, tmp_path: Path) -> None:
    run = recovered_run(guestbook, tmp_path, "primary-lost-bulk")
    (loss,) = (injection for injection in run["injections"] if injection["fault"] == "lose")
    assert guestbook.primary("patroni") != loss["server"]
    assert not [finding for finding in run["findings"] if finding["verdict"] == "fail"]


def test_the_address_of_a_lost_balancer_moves_and_apply_refuses_meanwhile(guestbook: LabSite) -> None:
    former = guestbook.holder()
    with traffic(guestbook) as running, lost(guestbook, former):
        running.await_writes(30)
        holders = guestbook.await_verdict("degraded")["holders"]
        assert list(holders.values()) == [list({"lb1", "lb2"} - {former})] * 2
        refused = guestbook.run("apply", "-e", "lab", "--yes", check=False)
    assert max(running.seen.longest_gap, running.seen.longest_read_gap) < UNNOTICED
    assert refused.returncode == 4
    assert former in refused.stderr and "nothing was changed" in refused.stderr


def test_a_partitioned_primary_is_replaced_before_its_lease_ends(guestbook: LabSite, tmp_path: Path) -> None:
    """It returns after 14 of the lease's 20 s, and must come back as a replica."""
    run = recovered_run(guestbook, tmp_path, "primary-cut", "--hold", "14")
    (partition,) = run["injections"]
    assert event_times(run, "deletes the lease")[0] < event_times(run, "promoted itself")[0] < partition["healed"]
    assert guestbook.primary("patroni") != partition["server"]
    assert not [finding for finding in run["findings"] if finding["verdict"] == "fail"]
