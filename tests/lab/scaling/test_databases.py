"""Database servers come and go, with their slots and votes."""

from __future__ import annotations

import re
import time

import pytest

from tests.lab.database import PROGRESS, journal, slow_copies
from tests.lab.scaling.steps import MEMBERS, SLOTS, make_primary, on, scaled
from tests.lab.sites import LabSite
from tests.lab.traffic import BEFORE_THE_LEASE_ENDS, traffic

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1200, func_only=True)]


def test_five_databases_and_three_again(scaling: LabSite) -> None:
    with traffic(scaling):
        scaled(scaling, "db=5")
        seen = scaling.await_verdict()
        assert (seen["tiers"]["database"]["alive"], seen["tiers"]["etcd"]["total"]) == (5, 3)
        scaled(scaling, "db=3")
    primary = scaling.await_verdict()["primary"]["patroni"]
    # One slot for each of the other two.
    assert on(scaling, primary, SLOTS) == "2"


def test_a_primary_that_stays_as_a_web_server_hands_over_first(scaling: LabSite) -> None:
    scaled(scaling, "db=4")
    make_primary(scaling, "s2")
    before = scaling.spec.read_text()
    scaling.spec.write_text(re.sub(r'^(db = .*)s2 = "[^"]+", ', r"\1", before, flags=re.MULTILINE))
    try:
        with traffic(scaling) as running:
            progress = scaling.run("apply", "-e", "lab", "--yes").stderr
        tiers = scaling.await_verdict()["tiers"]
    finally:
        scaling.spec.write_text(before)
    scaling.run("apply", "-e", "lab", "--yes")
    scaled(scaling, "db=3")
    assert "s2 is the primary: switchover first" in progress
    assert running.seen.longest_gap < BEFORE_THE_LEASE_ENDS
    assert (tiers["database"]["total"], tiers["etcd"]["total"], tiers["web"]["alive"]) == (3, 3, 2)


def test_a_vote_moves_with_its_server_and_there_are_never_more_than_four(scaling: LabSite) -> None:
    """s3, the primary, leaves. Another database takes its place in etcd and among the Sentinels, after a slow copy."""
    make_primary(scaling, "s3")
    started = time.time()
    with slow_copies(scaling, "s3", ("s1", "s2"), 120):
        assert re.search(PROGRESS, scaled(scaling, "db", "--add", "s4", "--remove", "s3"))
    assert journal(scaling, "s4", "patroni", started).count("waiting for checkpoint") == 1
    members = on(scaling, "s1", MEMBERS)
    assert sorted(line.split(", ")[2] for line in members.splitlines()) == ["s1", "s2", "s4"]
    assert all(line.endswith("false") for line in members.splitlines())
    scaling.await_verdict()
    scaled(scaling, "db", "--add", "s3", "--remove", "s4")
