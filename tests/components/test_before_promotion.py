"""The decisions of the check before a promotion. tests/daemons runs it under Patroni."""

from __future__ import annotations

import json

import pytest

from colonnade.components.patroni.configuration import BEFORE_PROMOTION, CONFIG
from colonnade.onhost.lib.etcd import Key
from colonnade.onhost.programs.patroni import before_promotion
from tests.sites import design_of, designed, example, file_of, without

BOTH = {"leader": "a", "sync_standby": "b,c", "quorum": 1}


class Answers:
    """The cluster as the candidate b sees it. `positions`: timeline and WAL of the members that answer."""

    server = url = "b"

    def __init__(self, sync, positions, leader="b", failover=None):
        self.positions, self.asked = {"b": (1, 100), **positions}, []
        records = {"sync": sync, "config": {"synchronous_mode": "quorum"}, "failsafe": {n: f"{n}/" for n in "abcd"}}
        self.keys = {"leader": Key(leader, 9, 9), **{name: Key(json.dumps(value)) for name, value in records.items()}}
        self.at_election = {**self.keys, "failover": Key(json.dumps(failover or {}))}

    def patroni_keys(self, revision=0):
        return self.at_election if revision else self.keys

    def ask(self, url, seconds):
        self.asked.append(url[0])
        if url[0] not in self.positions:
            raise OSError("no answer")
        timeline, received = self.positions[url[0]]
        return {"timeline": timeline, "xlog": {"received_location": received, "replayed_location": 1}}


@pytest.fixture(autouse=True)
def impatient(monkeypatch):
    monkeypatch.setattr(before_promotion, "PATIENCE", 0)


@pytest.mark.parametrize(
    ("sync", "positions", "reason"),
    [
        (BOTH, {"c": (1, 100)}, ""),
        (BOTH, {"c": (1, 101)}, "c may have commits that it lacks"),
        (BOTH, {"c": (2, 50)}, "c may have commits that it lacks"),
        (BOTH, {}, "no answer from c and a, which may have commits that it lacks"),
        (BOTH, {"a": (1, 100)}, ""),
        ({"leader": "a", "sync_standby": "b", "quorum": 0}, {"c": (1, 101)}, ""),
        ({"leader": "a", "sync_standby": "c", "quorum": 0}, {"c": (1, 100)}, ""),
        (
            {"leader": "a", "sync_standby": None},
            {"c": (1, 1)},
            "no answer from a, which may have commits that it lacks",
        ),
        (
            {"leader": "a", "sync_standby": "b,c,d", "quorum": 2},
            {"c": (1, 1), "d": (1, 101)},
            "d may have commits that it lacks",
        ),
        ({"leader": "b", "sync_standby": "a,c", "quorum": 1}, {}, ""),
        ({"leader": "b", "sync_standby": "a,c", "quorum": 1}, {"c": (2, 1)}, "c is on a newer timeline"),
        ({}, {"c": (3, 500)}, ""),
    ],
)
def test_enough_members_must_not_be_ahead(sync, positions, reason):
    assert before_promotion.reason_to_refuse(Answers(sync, positions)) == reason


def test_an_ordinary_failover_does_not_wait_for_the_lost_primary():
    cluster = Answers(BOTH, {"c": (1, 100)})
    before_promotion.reason_to_refuse(cluster)
    assert cluster.asked == ["c", "b"]


@pytest.mark.parametrize(
    ("failover", "is_promoted"),
    [({"member": "b"}, True), ({"member": "c"}, False), ({"member": "b", "leader": "a"}, False)],
)
def test_only_a_failover_that_names_this_server_may_lose_commits(failover, is_promoted):
    assert (not before_promotion.reason_to_refuse(Answers(BOTH, {"c": (1, 101)}, failover=failover))) == is_promoted


def test_a_server_without_the_leader_key_is_refused():
    assert before_promotion.reason_to_refuse(Answers({}, {}, leader="c")) == "it has lost the leader key"


def test_a_single_server_is_not_compared():
    assert BEFORE_PROMOTION in file_of(designed("trio"), "a", CONFIG)
    assert BEFORE_PROMOTION not in file_of(design_of(without(example("trio"), "b", "c")), "a", CONFIG)
