"""No order of crashes, resets, boots and steps of an election loses a commit, or keeps the site without a primary."""

from __future__ import annotations

from functools import cache

import pytest

from colonnade.components.shared.postgres.zones import confirming_replicas
from colonnade.onhost.programs.patroni import election, heal, launcher
from tests.failover_model.elections import (
    gets_primary,
    is_promoted,
    is_provable,
    lone_outages,
    loses_commit,
    outages,
    reachable,
    reason_to_wait,
)
from tests.sites import in_zones

# The members, and the replicas for which a commit waits.
SIZES = [(3, 1), (3, 2), *(pytest.param(*size, marks=pytest.mark.long) for size in ((4, 1), (4, 2), (5, 1), (5, 2)))]
SHOWN, TOO_RECENT = True, False


@cache
def clusters(members, confirmations):
    return list(reachable([*outages(members, confirmations, (SHOWN,)), *lone_outages(members, (SHOWN,))]))


def is_stuck(cluster):
    return is_provable(cluster) and not gets_primary(cluster)


@pytest.mark.parametrize(("members", "confirmations"), SIZES)
def test_no_acknowledged_commit_is_lost(members, confirmations):
    assert any(map(is_promoted, clusters(members, confirmations)))
    assert next(filter(loses_commit, clusters(members, confirmations)), None) is None


@pytest.mark.parametrize(("members", "confirmations"), SIZES)
def test_a_primary_comes_if_the_running_members_provably_have_all_commits(members, confirmations):
    assert next(filter(is_stuck, clusters(members, confirmations)), None) is None


@pytest.mark.parametrize(("members", "confirmations"), SIZES)
def test_there_is_a_reason_to_wait_exactly_if_no_primary_comes(members, confirmations):
    for cluster in clusters(members, confirmations):
        assert cluster.candidate or bool(reason_to_wait(cluster)) != gets_primary(cluster), cluster


@pytest.mark.parametrize("zones", ["xyz", "xxy", "xxyz", "xxyyz"])
def test_the_loss_of_the_largest_zone_leaves_enough_votes(zones):
    lost = zones.count("x")
    for cluster in outages(len(zones), confirming_replicas(in_zones(zones))):
        if not any(server.is_drained for server in cluster.servers):
            for replica in [server for server in reversed(cluster.servers) if server.is_up][: lost - 1]:
                cluster = cluster.changed(replica, is_up=False)
            assert gets_primary(cluster)


def test_a_last_primary_whose_reset_is_too_recent_for_its_stamp_is_not_promoted_beside_a_replica_with_more():
    for cluster in filter(loses_commit, reachable(outages(3, 1, (TOO_RECENT,)))):
        if cluster.candidate.is_last_primary:
            running = [server for server in cluster.others(cluster.candidate) if server.is_up]
            assert running and all(server.commits <= cluster.candidate.commits for server in running)


def test_it_finds_what_the_stamp_is_for():
    assert any(map(loses_commit, reachable(outages(3, 1, (TOO_RECENT,)))))


def test_it_finds_why_a_candidate_must_not_write_failsafe(monkeypatch):
    monkeypatch.setattr(launcher, "writes_failsafe", lambda role: True)
    assert any(map(is_stuck, reachable(outages(3, 1))))


def test_it_finds_why_a_lone_primary_must_empty_failsafe(monkeypatch):
    monkeypatch.setattr(launcher, "bars_nobody", lambda **_: False)
    assert any(map(is_stuck, reachable(lone_outages(3))))


def test_it_finds_why_all_replicas_of_a_lone_primary_must_vote(monkeypatch):
    completed_sync = heal.completed_sync
    monkeypatch.setattr(
        heal, "completed_sync", lambda *known: (sync := completed_sync(*known)) and sync | {"quorum": 0}
    )
    assert any(map(loses_commit, reachable(lone_outages(3))))


def test_it_finds_why_the_second_count_must_be_no_stricter_than_patronis(monkeypatch):
    objection = election.objection

    def for_any_member_ahead(sync, candidate, members):
        is_behind = any(member.position > members[candidate].position for member in members.values())
        return "another is ahead" if is_behind else objection(sync, candidate, members)

    monkeypatch.setattr(election, "objection", for_any_member_ahead)
    assert any(map(is_stuck, reachable(outages(3, 1))))


def test_it_finds_why_the_second_count_refuses_a_reset_member(monkeypatch):
    """Such a member can take its former key over."""
    monkeypatch.setattr(election, "objection", lambda *_: "")
    assert any(map(loses_commit, reachable(outages(3, 1, (SHOWN,)))))
