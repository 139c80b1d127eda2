"""A stamp shows a reset until the member has caught up, and `heal` says why nobody is elected."""

from __future__ import annotations

import json
from pathlib import Path
from unittest.mock import Mock, call

import pytest

from colonnade.components.patroni.guards import HEAL
from colonnade.onhost.lib.etcd import Key
from colonnade.onhost.lib.patroni import STAMP_FILE
from colonnade.onhost.programs.patroni import heal, stamps
from colonnade.onhost.programs.patroni.member import Member
from tests.sites import designed, file_of

# Ahead of every clock.
STAMP = 1 << 40
PRIMARY = {"timeline": 2, "xlog": {"location": 9}}


@pytest.fixture
def settings(tmp_path, monkeypatch):
    for module in (stamps, heal):
        monkeypatch.setattr(module, "BAR_FILE", str(tmp_path / "bar"))
    settings = json.loads(file_of(designed("trio"), "b", f"{HEAL}.json"))
    return {**settings, "paths": {**settings["paths"], "data": str(tmp_path)}, "has_replicas": True}


@pytest.mark.parametrize(
    ("on_disk", "in_etcd", "is_barred"),
    [
        pytest.param("7", "7", False, id="a boot"),
        pytest.param("8", "7", False, id="a crash between the two writes"),
        pytest.param("6", "7", True, id="a reset"),
        pytest.param("\0", "7", True, id="a reset to before the first stamp"),
        pytest.param("6", "", False, id="a restore, or the first start with stamps"),
        pytest.param(None, "7", False, id="a blank server"),
    ],
)
def test_a_member_is_barred_at_its_start_if_its_stamp_is_old(on_disk, in_etcd, is_barred, settings, monkeypatch):
    data = Path(settings["paths"]["data"])
    (data / "bar").touch()
    if on_disk:
        (data / "PG_VERSION").touch()
        (data / STAMP_FILE).write_text(on_disk)
    monkeypatch.setattr(stamps, "read_settings", lambda: settings)
    monkeypatch.setattr(stamps, "await_keys", lambda _: {"stamps/b": Key(in_etcd), "stamps/c": Key("9")})
    stamps.main()
    assert (data / "bar").exists() == is_barred


@pytest.mark.parametrize(
    ("on_disk", "still_runs", "is_renewed"),
    [
        pytest.param(STAMP, False, True, id="a stop"),
        pytest.param(5, False, False, id="a stop before it has caught up after a reset"),
        pytest.param(STAMP, True, False, id="a crash of Patroni alone"),
    ],
)
def test_a_stop_writes_one_more_stamp_and_keeps_the_evidence(on_disk, still_runs, is_renewed, settings, monkeypatch):
    data, etcd = Path(settings["paths"]["data"]), Mock()
    for name in ("PG_VERSION", "postmaster.pid") if still_runs else ("PG_VERSION",):
        (data / name).touch()
    (data / STAMP_FILE).write_text(str(on_disk))
    etcd.keys.return_value = {"stamps/b": Key(str(STAMP))}
    monkeypatch.setattr(stamps, "read_settings", lambda: settings)
    monkeypatch.setattr(stamps, "QuickEtcd", lambda *_: etcd)
    stamps.main("stop")
    assert (data / STAMP_FILE).read_text() == str(STAMP + 1 if is_renewed else on_disk)
    assert etcd.put.call_args_list == ([call("/service/trio/stamps/b", str(STAMP + 1))] if is_renewed else [])


@pytest.mark.parametrize(
    ("primary", "replayed", "is_lifted"),
    [(PRIMARY, 9, True), (PRIMARY, 8, False), ({"timeline": 2, "xlog": {"replayed_location": 9}}, 9, False)],
)
def test_the_evidence_stays_until_the_member_has_caught_up_with_a_primary(primary, replayed, is_lifted, settings):
    member = Member(settings)
    member.etcd, member.change = Mock(), Mock()
    member.cluster_and_primary = lambda: ({}, primary)
    member.status = lambda: {"timeline": 2, "xlog": {"replayed_location": replayed}}
    stamp, bar = Path(member.data, STAMP_FILE), Path(heal.BAR_FILE)
    stamp.write_text("5")
    bar.write_text(stamps.BAR)
    heal.renew_stamp(member, {"stamps/b": Key(str(STAMP)), "members/b": Key(stamps.BAR)})
    assert stamp.read_text() == (str(STAMP + 1) if is_lifted else "5")
    assert member.etcd.put.called == member.change.called == (not bar.exists()) == is_lifted


def running(**tags):
    return {"state": "running", "role": "replica", "timeline": 1, "xlog_location": 5, "tags": tags}


@pytest.mark.parametrize(
    ("members", "reason"),
    [
        ({"b": running(), "c": running()}, ""),
        ({"a": {"role": "primary"}}, ""),
        (
            {"b": running(), "c": running(nofailover=True)},
            "the election waits for a drained server; try: colonnade undrain c",
        ),
        (
            {"a": running(reset=True), "b": running(), "c": {"state": "starting"}},
            "the election waits for a server with all commits; PostgreSQL does not run on c; the disk of a was reset; "
            "to go on without: colonnade recover --lost c",
        ),
    ],
)
def test_the_reason_for_a_wait_comes_from_patronis_keys(members, reason):
    records = {"status": {}, "sync": {"leader": "a", "sync_standby": "b,c", "quorum": 1}}
    records |= {f"members/{name}": record for name, record in members.items()}
    assert heal.explain_election({name: Key(json.dumps(record)) for name, record in records.items()}) == reason
