"""The decisions of the check before a promotion. tests/daemons runs it under Patroni."""

from __future__ import annotations

import json

import pytest

from colonnade.components.patroni.configuration import BEFORE_PROMOTION, CONFIG
from colonnade.onhost.lib.etcd import Key
from colonnade.onhost.lib.wal import segment_name
from colonnade.onhost.programs.patroni import before_promotion
from colonnade.onhost.programs.patroni.received_wal import mark_as_archived
from tests.sites import design_of, designed, example, file_of, without

BOTH = {"leader": "a", "sync_standby": "b,c", "quorum": 1}
LAST = {"leader": "b", "sync_standby": "a,c", "quorum": 1}
STRICT = {"synchronous_mode": "quorum", "synchronous_mode_strict": True}
STARTING = {"state": "starting", "role": "replica"}
EMPTY = {"state": "creating replica", "role": "uninitialized"}
PRIMARY = {"state": "running", "role": "primary", "timeline": 1, "xlog": {"location": 900}}
PROMOTE = ""


def at(position, timeline=1):
    return {"timeline": timeline, "xlog": {"received_location": position, "replayed_location": 1}}


def reset(position):
    return {**at(position), "tags": {"reset": True}}


def lacks(names):
    return f"{' and '.join(names)} may have commits that it lacks"


def awaits(names):
    return f"so far, {lacks(names)}"


class Answers:
    """The cluster as the candidate b sees it. `members` has the answer of each server that runs."""

    server = "b"

    def __init__(self, sync, members, names="abc", config=STRICT):
        self.members, self.asked = {"b": at(100), **members}, []
        self.urls = {name: name for name in names}
        records = {"sync": sync, "config": config, "status": {"optime": 100}}
        self.keys = {"leader": Key("b", 9, 9), **{name: Key(json.dumps(value)) for name, value in records.items()}}
        self.at_election = dict(self.keys)

    def patroni_keys(self, revision=0):
        return self.at_election if revision else self.keys

    def ask(self, url, seconds):
        self.asked.append(url[0])
        if url[0] not in self.members:
            raise OSError("no answer")
        return self.members[url[0]]

    def count(self):
        try:
            return before_promotion.count_votes(self, self.urls)
        except OSError as error:
            return f"so far, {error}"


@pytest.mark.parametrize(
    ("sync", "members", "verdict"),
    [
        (BOTH, {"c": at(100)}, PROMOTE),
        (BOTH, {"c": at(101)}, lacks("c")),
        (BOTH, {"c": at(50, timeline=2)}, lacks("c")),
        (BOTH, {}, awaits("ca")),
        (BOTH, {"a": at(100)}, PROMOTE),
        (BOTH, {"a": PRIMARY}, awaits("ca")),
        (BOTH, {"c": EMPTY}, awaits("ca")),
        (BOTH, {"a": reset(100)}, awaits("ca")),
        (BOTH, {"b": reset(100), "a": at(100), "c": at(100)}, "its disk was reset"),
        # The crashed primary has WAL that was never acknowledged, and may need minutes to replay it.
        (BOTH, {"c": at(100), "a": STARTING}, PROMOTE),
        (BOTH, {"c": at(100), "a": at(900)}, PROMOTE),
        ({"leader": "a", "sync_standby": "b", "quorum": 0}, {"c": at(101)}, PROMOTE),
        ({"leader": "a", "sync_standby": "c", "quorum": 0}, {"c": at(100)}, PROMOTE),
        ({"leader": "a", "sync_standby": None}, {"c": at(1)}, awaits("a")),
        ({}, {"c": at(500, timeline=3)}, PROMOTE),
    ],
)
def test_a_replica_needs_enough_members_that_are_neither_ahead_nor_reset(sync, members, verdict):
    assert Answers(sync, members).count() == verdict


@pytest.mark.parametrize(
    ("sync", "members", "verdict"),
    [
        (LAST, {}, awaits("ac")),
        (LAST, {"a": STARTING}, awaits("ac")),
        (LAST, {"a": at(100), "c": STARTING}, PROMOTE),
        (LAST, {"a": reset(50)}, PROMOTE),
        (LAST, {"a": EMPTY}, PROMOTE),
        (LAST, {"a": at(100), "c": at(101)}, lacks("c")),
        (LAST, {"c": at(1, timeline=2)}, lacks("c")),
        # The replicas were gone before it.
        ({"leader": "b", "sync_standby": None}, {}, PROMOTE),
    ],
)
def test_the_last_primary_needs_one_answer_and_no_member_that_is_ahead(sync, members, verdict):
    assert Answers(sync, members).count() == verdict


def test_the_last_primary_of_two_servers_goes_on_alone():
    sync = {"leader": "b", "sync_standby": "a", "quorum": 0}
    assert Answers(sync, {}, "ab", {"synchronous_mode": "quorum"}).count() == PROMOTE


def test_all_replicas_that_may_have_confirmed_a_commit_alone_must_vote():
    sync = {"leader": "a", "sync_standby": "b,c,d", "quorum": 2}
    assert Answers(sync, {"c": at(1), "d": at(101)}, "abcd").count() == lacks("d")
    assert Answers(sync, {"c": at(1)}, "abcd").count() == awaits("da")
    assert Answers({**sync, "quorum": 1}, {"c": at(1)}, "abcd").count() == PROMOTE


def test_an_ordinary_failover_does_not_wait_for_the_lost_primary():
    cluster = Answers(BOTH, {"c": at(100)})
    cluster.count()
    assert cluster.asked == ["b", "c", "b"]


@pytest.mark.parametrize(
    ("failover", "verdict"),
    [({"member": "b"}, PROMOTE), ({"member": "c"}, lacks("c")), ({"member": "b", "leader": "a"}, lacks("c"))],
)
@pytest.mark.parametrize("moment", ["at_election", "keys"])
def test_only_a_failover_that_names_this_server_may_lose_commits(failover, verdict, moment):
    cluster = Answers(BOTH, {"c": at(101)})
    getattr(cluster, moment)["failover"] = Key(json.dumps(failover))
    assert cluster.count() == verdict


@pytest.mark.parametrize(("changed", "verdict"), [(9, PROMOTE), (12, lacks("c"))])
def test_a_restore_is_not_compared_but_a_key_that_has_outlasted_a_power_cut_is(changed, verdict):
    cluster = Answers(LAST, {"c": at(101)})
    del cluster.at_election["status"]
    cluster.keys["leader"] = Key("b", changed, 9)
    assert cluster.count() == verdict


def test_a_server_without_the_leader_key_is_refused():
    cluster = Answers({}, {})
    cluster.keys["leader"] = Key("c", 9, 9)
    assert cluster.count() == "it has lost the leader key"


@pytest.mark.parametrize(("seconds", "verdict"), [(1, PROMOTE), (before_promotion.PATIENCE, "no majority")])
def test_the_count_is_repeated_for_a_limited_time(seconds, verdict, monkeypatch):
    results, clock = [PROMOTE, OSError("no majority"), OSError(lacks("c"))], [0]

    def count_votes(*_):
        if isinstance(result := results.pop(), OSError):
            raise result
        return result

    monkeypatch.setattr(before_promotion, "count_votes", count_votes)
    monkeypatch.setattr("time.monotonic", lambda: sum(clock))
    monkeypatch.setattr("time.sleep", lambda _: clock.append(seconds))
    assert before_promotion.reason_to_refuse(Answers({}, {}), {}) == verdict


def test_a_new_primary_archives_only_its_own_segments(tmp_path):
    waiting, cut_short, whole, current, recycled = (
        segment_name(*pair) for pair in zip((1, 1, 2, 2, 2), (3, 4, 4, 5, 6), strict=True)
    )
    status = tmp_path / "pg_wal/archive_status"
    status.mkdir(parents=True)
    for name in (waiting, cut_short, whole, current, recycled, "00000002.history"):
        (tmp_path / "pg_wal" / name).touch()
    for name in (f"{waiting}.ready", f"{whole}.done"):
        (status / name).touch()
    mark_as_archived(str(tmp_path), current)
    assert sorted(path.name for path in status.iterdir()) == [f"{waiting}.ready", f"{cut_short}.done", f"{whole}.done"]


def test_a_single_server_is_not_compared():
    assert BEFORE_PROMOTION in file_of(designed("trio"), "a", CONFIG)
    assert BEFORE_PROMOTION not in file_of(design_of(without(example("trio"), "b", "c")), "a", CONFIG)
