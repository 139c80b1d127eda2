"""Which step a recovery takes next."""

from __future__ import annotations

from dataclasses import replace

import pytest

from colonnade.components.etcd.api import Comparison
from colonnade.operations.recover.decide import Action, foreseen_steps, next_step
from colonnade.operations.recover.read import outvoted
from colonnade.operations.recover.state import Cluster, Member, State, Voter
from tests.sites import example

QUORUM = Cluster("a", frozenset("bc"), quorum=1, position=5000, is_strict=True)
PRIMARY = Member("a", role="primary", is_confirming=True)


def replica(name, **more):
    return Member(name, role="replica", **more)


def step(*members, voters=None, cluster=QUORUM, lost="", hashes=None):
    """`hashes` groups the members of etcd, as "ab c". Without it they are equal."""
    voters = tuple(Voter(member.name) for member in members) if voters is None else voters
    groups = hashes.split() if hashes else [[voter.name for voter in voters]]
    state = State(voters, members, cluster, 2, 3, hashes=Comparison(tuple(map(tuple, groups))))
    return next_step(state, frozenset(lost))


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


def test_the_keys_of_a_minority_of_etcd_never_prove_that_no_commit_is_lost():
    found = step(replica("a"), voters=(Voter("a", has_quorum=False),), lost="bc")
    assert (found.action, found.survivors, found.has_all_commits) == (Action.NEW_ETCD, ("a",), False)


def test_a_primary_without_etcd_has_all_commits_only_while_no_database_server_is_missing():
    voters = (Voter("x", has_quorum=False),)
    assert step(PRIMARY, replica("b"), replica("c"), voters=voters).has_all_commits
    assert not step(PRIMARY, replica("b"), voters=voters).has_all_commits


def test_an_interrupted_promotion_is_repeated_unless_the_site_has_a_primary_again():
    held = Member("b", is_started=False, is_held=True)
    found = step(held, cluster=Cluster())
    assert (found.action, found.after, found.has_all_commits) == (Action.PROMOTE, 0, False)
    assert step(PRIMARY, held).action is Action.START_PATRONI


def test_patroni_is_not_started_or_resumed_if_it_could_elect_a_server_that_lacks_commits():
    assert step(Member("b", is_started=False)).action is Action.PROMOTE
    assert step(replica("b"), cluster=replace(QUORUM, is_paused=True)).action is Action.PROMOTE


def test_a_divergent_member_of_etcd_joins_anew_only_while_the_others_are_a_majority():
    members = (PRIMARY, replica("b"), replica("c"))
    found = step(*members, hashes="ac b")
    assert (found.action, found.servers) == (Action.REJOIN_ETCD, ("b",))
    assert step(*members[:2], hashes="a b").action is Action.FAIL
    assert not step(replica("b"), replica("c"), hashes="b c").has_all_commits


@pytest.mark.parametrize(
    ("silent", "hashes", "action"),
    [
        (Voter("c", has_quorum=False, hears_leader=True), "ab", Action.REJOIN_ETCD),
        (Voter("c", has_quorum=False), "ab", Action.FAIL),
        (Voter("c", hears_leader=True), "ab", Action.FAIL),
        (Voter("c", has_quorum=False, hears_leader=True), "a b", Action.FAIL),
        (Voter("c", has_quorum=False, hears_leader=True), "a", Action.FAIL),
    ],
)
def test_a_member_that_does_not_follow_the_leader_joins_anew_if_a_majority_agrees(silent, hashes, action):
    found = step(PRIMARY, replica("b"), replica("c"), voters=(Voter("a"), Voter("b"), silent), hashes=hashes)
    assert (found.action, found.servers[-1], found.after) == (action, "c", 120)


def test_a_recovery_does_not_end_before_each_member_of_etcd_is_compared():
    members = (PRIMARY, replica("b"), replica("c"))
    assert step(*members, hashes="ab").action is Action.FAIL
    assert step(*members, hashes="ab", lost="c") is None
    voters = (Voter("a"), Voter("b"), Voter("c", has_data=False, is_started=False, has_quorum=False))
    assert step(*members, voters=voters, hashes="ab").action is Action.START_ETCD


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
    assert step(*map(replica, running), cluster=cluster).has_all_commits is is_safe


def test_a_paused_patroni_is_resumed_before_a_promotion():
    assert step(replica("b"), replica("c"), cluster=replace(QUORUM, is_paused=True)).action is Action.RESUME


def test_a_primary_commits_alone_only_if_no_replica_comes():
    alone = replace(PRIMARY, is_confirming=False)
    assert (step(alone).action, step(alone).after) == (Action.WITHOUT_REPLICA, 0)
    assert step(alone, replica("b")).after > 0
    assert step(alone, cluster=replace(QUORUM, is_strict=False)) is None


def test_the_cache_and_a_load_balancer_need_other_servers():
    assert outvoted(example("trio"), {"a", "b"}) == []
    assert outvoted(example("trio"), {"b"}) == ["b"]


def test_the_first_question_covers_exactly_the_steps_that_a_last_server_must_take():
    lost, alone = frozenset("ab"), State((Voter("c", has_quorum=False),), (replica("c"),), None, 2, 3, outvoted=("c",))
    promoted = replace(alone, voters=(Voter("c"),), members=(Member("c", role="primary"),), cluster=QUORUM)
    writing = replace(promoted, cluster=replace(QUORUM, is_strict=False))
    first, *later = (next_step(state, lost) for state in (alone, promoted, writing))
    assert [step.action for step in later] == [Action.WITHOUT_REPLICA, Action.WITHOUT_MAJORITY]
    assert foreseen_steps(first, alone, lost) == later
    two_left = replace(alone, members=(replica("b"), replica("c")), outvoted=())
    assert foreseen_steps(first, two_left, frozenset("a")) == []


def test_the_only_server_of_a_site_has_lost_no_others():
    site = example("trio")
    assert outvoted(replace(site, servers=site.servers[:1]), ["a"]) == []


def test_a_survivor_whose_disk_was_reset_is_not_trusted_to_have_all_commits():
    reset = replica("a", has_current_disk=False)
    assert step(replica("a"), replica("b")).has_all_commits
    assert not step(reset, replica("b")).has_all_commits
    assert not step(reset, *(replica(name, has_current_disk=False) for name in "bc")).has_all_commits
