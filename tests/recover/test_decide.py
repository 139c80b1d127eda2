"""Which step a recovery takes next."""

from __future__ import annotations

from dataclasses import replace

import pytest

from colonnade.recover.decide import Action, next_step
from colonnade.recover.read import outvoted
from colonnade.recover.state import Cluster, Member, State, Voter
from tests.sites import example

QUORUM = Cluster("a", frozenset("bc"), quorum=1, position=5000, is_strict=True)
PRIMARY = Member("a", role="primary", is_confirming=True)


def replica(name, position=1000, timeline=1, **more):
    return Member(name, role="replica", position=position, timeline=timeline, **more)


def step(*members, voters=None, cluster=QUORUM, lost=""):
    voters = tuple(Voter(member.name) for member in members) if voters is None else voters
    return next_step(State(voters, members, cluster, voters_needed=2), frozenset(lost))


def test_a_site_that_takes_writes_needs_nothing():
    assert step(PRIMARY, replica("b")) is None


def test_the_member_of_etcd_that_knows_most_is_kept_and_never_a_blank_one():
    voters = (Voter("a", False, True, False, 0), Voter("b", True, True, False, 7), Voter("c", True, True, False, 9))
    found = step(replica("b"), voters=voters, cluster=None)
    assert (found.action, found.servers) == (Action.NEW_ETCD, ("c",))
    # They are a majority, and may only be slow to elect.
    assert found.after > 0 and found.risk


def test_stopped_daemons_are_started_before_anything_is_given_up():
    voters = (Voter("a", has_quorum=False), Voter("b", is_started=False, has_quorum=False))
    assert step(replica("a"), voters=voters).action is Action.START_ETCD
    stopped = step(replica("b"), Member("a", is_started=False), Member("c", has_data=False, is_started=False))
    assert (stopped.action, stopped.servers, stopped.risk) == (Action.START_PATRONI, ("a",), "")


@pytest.mark.parametrize("has_quorum", [True, False])
def test_without_any_data_no_database_is_started(has_quorum):
    found = step(Member("a", has_data=False, is_started=False), voters=(Voter("a", has_quorum=has_quorum),))
    assert found.action is Action.FAIL and "--from-nothing" in found.plan


def test_the_newest_timeline_wins_and_then_the_most_wal():
    assert step(replica("a", 9000), replica("b", 2000, 2), replica("c", 3000, 2)).servers == ("c",)


def test_a_server_with_data_that_does_not_say_how_much_stops_the_promotion():
    members = (replica("b"), Member("c"))
    assert step(*members).action is Action.FAIL
    assert step(*members, lost="c").action is Action.PROMOTE


@pytest.mark.parametrize(
    ("running", "cluster", "is_safe"),
    [
        ("bc", QUORUM, True),
        ("a", QUORUM, True),
        ("b", QUORUM, False),
        ("b", replace(QUORUM, confirming=frozenset("b"), quorum=0), True),
        ("b", replace(QUORUM, confirming=frozenset("c"), quorum=0), False),
        ("bc", Cluster(position=5000), False),
    ],
)
def test_it_says_whether_acknowledged_commits_can_be_lost(running, cluster, is_safe):
    risk = step(*(replica(name, silence=12) for name in running), cluster=cluster).risk
    assert risk.startswith("No acknowledged") is is_safe
    assert is_safe or ("4,000 bytes" in risk and "12 s" in risk)


def test_a_paused_patroni_is_resumed_before_a_promotion():
    assert step(replica("b"), cluster=replace(QUORUM, is_paused=True)).action is Action.RESUME


def test_a_primary_commits_alone_only_if_no_replica_comes():
    alone = replace(PRIMARY, is_confirming=False)
    assert (step(alone).action, step(alone).after) == (Action.WITHOUT_REPLICA, 0)
    assert step(alone, replica("b")).after > 0
    assert step(alone, cluster=replace(QUORUM, is_strict=False)) is None


def test_the_cache_and_a_load_balancer_need_other_servers():
    assert outvoted(example("trio"), {"a", "b"}) == []
    assert outvoted(example("trio"), {"b"}) == ["b"]
