"""The program that kills a frozen primary, with stand-ins for PostgreSQL and for the commands that it runs."""

from __future__ import annotations

import errno
import json
import os
import select
import socket
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any
from unittest.mock import Mock, call

import pytest

from colonnade.components.patroni.guards import HANG_DETECTOR
from colonnade.components.patroni.journals import JOURNALS
from colonnade.drill.journal_events import event_text
from colonnade.onhost.lib.etcd import Key
from colonnade.onhost.programs.patroni import commit_probe, hang_detector
from colonnade.onhost.programs.patroni.hang_detector import COMMIT, Detector, Evidence, has_run, is_frozen, wal_position
from tests.failover_model.etcd import Etcd
from tests.failover_model.gateway import gateway
from tests.sites import designed, file_of

Settings = dict[str, Any]
LEADER, MEMBERS = "/service/guestbook/leader", "/service/guestbook/members/"


@pytest.fixture
def etcd() -> Etcd:
    running = ('{"state": "running"}', 1)
    return Etcd({LEADER: ("db1", 1), f"{MEMBERS}db1": running, f"{MEMBERS}db2": running})


@pytest.fixture
def settings(etcd: Etcd, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Settings]:
    """Of a primary whose PostgreSQL does not listen."""
    (tmp_path / "postmaster.pid").touch()
    (tmp_path / "systemctl").write_text(f'#!/bin/sh\necho systemctl "$@" >>{tmp_path}/ran\n')
    (tmp_path / "systemctl").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    # The path of a socket has at most 107 bytes.
    monkeypatch.chdir(tmp_path)
    own = {"data": str(tmp_path), "socket": "postgres", "frozen_after": 10}
    with gateway(etcd, tmp_path) as access:
        yield {**json.loads(file_of(designed("guestbook"), "db1", f"{HANG_DETECTOR}.json")), **own, "etcd": access}


@pytest.fixture
def postgres(settings: Settings) -> Iterator[socket.socket]:
    """Listens, and answers nothing."""
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(settings["socket"])
        listener.listen()
        listener.settimeout(10)
        yield listener


def ran(settings: Settings) -> str:
    path = Path(settings["data"], "ran")
    return path.read_text() if path.exists() else ""


@pytest.mark.parametrize(
    ("waited", "own_commit", "wal", "postmaster_works", "verdict"),
    [
        pytest.param(14, 14, 14, False, False, id="not yet"),
        pytest.param(15, 15, 15, False, True, id="all processes are stopped"),
        pytest.param(15, 15, 15, True, True, id="the disk hangs"),
        pytest.param(15, 15, 12, False, True, id="etcd learns late of the last WAL"),
        pytest.param(15, 15, 7, False, False, id="WAL has advanced within half of the time"),
        pytest.param(60, 1, 60, True, False, id="a busy postmaster, and only reads"),
        pytest.param(60, 14, 60, True, False, id="the kept session is slow too"),
        pytest.param(60, 15, 60, True, True, id="it freezes during an overload"),
        pytest.param(60, 60, 2, True, False, id="it commits only for others"),
        pytest.param(60, 1, 2, False, False, id="a stopped postmaster, while others commit"),
        pytest.param(15, 1, 15, False, True, id="a stopped postmaster, and only the kept session is left"),
        pytest.param(300, 1, 1, True, True, id="no login for five minutes"),
    ],
)
def test_a_primary_is_frozen_if_nothing_shows_that_it_commits(waited, own_commit, wal, postmaster_works, verdict):
    assert is_frozen(Evidence(waited, own_commit, wal, postmaster_works), 15) == verdict


@pytest.mark.parametrize(("waited", "pause"), [(3, 1), (14.75, 0.25), (15, 1), (40, 1)])
def test_one_look_falls_on_the_end_of_the_patience(waited, pause):
    assert hang_detector.until_next_look(waited, 15) == pause


@pytest.mark.parametrize(
    ("state", "switches", "verdict"),
    [("S", 7, False), ("T", 7, False), ("D", 7, False), ("R", 7, True), ("S", 8, True)],
)
def test_a_postmaster_works_if_it_has_run_or_waits_for_a_processor(state, switches, verdict):
    status = "Name:\tpostgres\nState:\t{}\nvoluntary_ctxt_switches:\t{}\nnonvoluntary_ctxt_switches:\t3\n"
    assert has_run(status.format("S", 7), status.format(state, switches)) == verdict


@pytest.mark.parametrize(("leader", "position"), [("db1", 9), ("db2", 0), ("", 0)])
def test_only_the_wal_of_this_primary_counts(leader, position):
    members = {"members/db1": Key('{"xlog_location": 5}'), "members/db2": Key('{"xlog_location": 9}')}
    assert wal_position({"leader": Key(leader), "members/db3": Key("{}"), **members}, "db1") == position


def test_writes_to_the_disk_and_commits_on_a_primary(settings: Settings, postgres: socket.socket) -> None:
    Path("pg_wal").mkdir()
    os.utime("pg_wal", (0, 0))
    with ThreadPoolExecutor() as pool:
        detector = Detector(settings)
        checked = pool.submit(detector.check, COMMIT)
        with postgres.accept()[0] as connection:
            for expected in (b"colonnade-canary", b"pg_logical_emit_message"):
                assert expected in connection.recv(4096)
                connection.sendall(b"Z\0\0\0\5I")
            checked.result()
            assert not select.select([connection], [], [], 0)[0], "the session should stay open"
            Path("standby.signal").touch()
            detector.check(COMMIT)
            assert connection.recv(4096).startswith(b"X")
    assert Path("pg_wal").stat().st_mtime > 0
    assert ran(settings) == ""


def test_does_nothing_on_a_replica(settings: Settings, postgres: socket.socket) -> None:
    Path("standby.signal").touch()
    Detector({**settings, "frozen_after": 0.2}).check(COMMIT)
    assert ran(settings) == ""


def test_an_error_is_an_answer(settings: Settings) -> None:
    Detector(settings).check(COMMIT)
    assert ran(settings) == ""


@pytest.mark.parametrize(("error", "commits"), [(errno.EIO, True), (errno.EROFS, True), (errno.ENOSPC, False)])
def test_commits_in_the_kept_session_if_the_disk_fails_and_logins_do_too(settings, error, commits, monkeypatch):
    monkeypatch.setattr(commit_probe, "write_to_disk", Mock(side_effect=OSError(error, os.strerror(error))))
    detector, kept = Detector(settings), Mock()
    detector.keep(kept)
    detector.check(hang_detector.COMMIT_IF_WAL_WAITS)
    assert kept.run.call_args_list == ([call(COMMIT)] if commits else [])
    assert ran(settings) == ""


def test_kills_a_frozen_primary_and_deletes_its_lease(
    settings: Settings, etcd: Etcd, postgres: socket.socket, capsys: pytest.CaptureFixture[str]
) -> None:
    Detector({**settings, "frozen_after": 0.2}).check(COMMIT)
    assert "kill --signal=KILL patroni.service" in ran(settings)
    assert LEADER not in etcd.keys
    guards = next(journal for journal in JOURNALS if journal.name == "guards")
    assert event_text(guards, capsys.readouterr().out) == "kills PostgreSQL, which commits no more"


def test_kills_a_primary_whose_disk_hangs_and_leaves_the_lease_of_another(settings: Settings, etcd: Etcd) -> None:
    etcd.put(LEADER, "db2")
    # To open a pipe waits for a writer.
    os.mkfifo("pg_wal")
    Detector({**settings, "frozen_after": 0.2}).check(COMMIT)
    assert "kill --signal=KILL patroni.service" in ran(settings)
    assert LEADER in etcd.keys


@pytest.mark.parametrize(
    "other",
    [
        "",
        '{"state": "starting"}',
        '{"state": "running", "tags": {"nofailover": true}}',
        '{"state": "running", "tags": {"reset": true}}',
        '{"state": "running", "tags": {"corrupt": {"global/1262": 0}}}',
    ],
)
def test_spares_a_primary_that_no_replica_is_known_to_replace(settings: Settings, etcd: Etcd, other, monkeypatch):
    etcd.put(f"{MEMBERS}db2", other)
    if not other:
        etcd.reachable = False
        monkeypatch.setattr(hang_detector, "ETCD_SECONDS", 0.2)
    os.mkfifo("pg_wal")
    Detector({**settings, "frozen_after": 0.2}).check(COMMIT)
    assert ran(settings) == ""


def test_spares_a_primary_whose_storage_has_stalled_together_with_that_of_etcd(settings: Settings, monkeypatch):
    """etcd answers again when the storage works again, a moment before PostgreSQL does."""
    detector = Detector({**settings, "frozen_after": 0.2})
    read_keys, failures = detector.etcd.keys, [OSError("no majority of etcd answers")]

    def keys(prefix):
        if failures:
            raise failures.pop()
        return read_keys(prefix)

    monkeypatch.setattr(detector.etcd, "keys", keys)
    os.mkfifo("pg_wal")
    detector.check(COMMIT)
    assert ran(settings) == ""
    detector.check(COMMIT)
    assert "kill --signal=KILL patroni.service" in ran(settings)
