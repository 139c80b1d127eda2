"""`lab up --rough` and the drill `rough-network`."""

from __future__ import annotations

from pathlib import Path

import pytest

from colonnade.lab.spec import site_folder
from tests.lab.drilled import recovered_run
from tests.lab.machines import on
from tests.lab.sites import LabSite
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]


def lost_pings(site: LabSite) -> int:
    """Of 2,000. A rough lab loses 20, and none in one run of 500 million."""
    output = on(site, "a", f"ping -qn -c2000 -i0.002 -W1 {site.network.gateway}")
    return 2000 - int(output.partition(" received")[0].split()[-1])


def test_a_lab_is_rough_until_the_next_up(site: LabSite) -> None:
    site.lab("up", "--rough")
    try:
        assert 0 < lost_pings(site) < 1000
        until(lambda: "pauses" in (site_folder(site.name) / ".rough/machine.log").read_text(), "no machine paused")
    finally:
        site.lab("up")
    assert lost_pings(site) == 0


def test_five_rough_minutes_disturb_nothing(site: LabSite, tmp_path: Path) -> None:
    run = recovered_run(site, tmp_path, "rough-network")
    findings = {finding["checker"]: finding for finding in run["findings"]}
    for checker in ("connections", "slow", "failovers", "alerts", "ledger"):
        assert findings[checker]["verdict"] == "pass", findings[checker]
    assert findings["slow"]["counts"].keys() == {"uploads", "downloads", "polls", "transactions", "copies", "cut"}
    assert findings["connections"]["counts"]["sockets"] > 0
    assert findings["http"]["counts"]["failed"] == 0, findings["http"]
    assert lost_pings(site) == 0
