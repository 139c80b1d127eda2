"""The program that kills a frozen primary, with stand-ins for PostgreSQL and for the commands that it runs."""

from __future__ import annotations

import json
import os
import socket
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from colonnade.components.patroni.guards import HANG_DETECTOR
from colonnade.components.patroni.journals import JOURNALS
from colonnade.drill.journal_events import event_text
from colonnade.onhost.programs.patroni import hang_detector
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


def test_writes_to_the_disk_and_commits_on_a_primary(settings: Settings, postgres: socket.socket) -> None:
    Path("pg_wal").mkdir()
    os.utime("pg_wal", (0, 0))
    with ThreadPoolExecutor() as pool:
        checked = pool.submit(hang_detector.check, settings, hang_detector.COMMIT)
        with postgres.accept()[0] as connection:
            assert b"pg_logical_emit_message" in connection.recv(4096)
        checked.result()
    assert Path("pg_wal").stat().st_mtime > 0
    assert ran(settings) == ""


def test_does_nothing_on_a_replica(settings: Settings, postgres: socket.socket) -> None:
    Path("standby.signal").touch()
    hang_detector.check({**settings, "frozen_after": 0.2}, hang_detector.COMMIT)
    assert ran(settings) == ""


def test_an_error_is_an_answer(settings: Settings) -> None:
    hang_detector.check(settings, hang_detector.COMMIT)
    assert ran(settings) == ""


def test_kills_a_frozen_primary_and_deletes_its_lease(
    settings: Settings, etcd: Etcd, postgres: socket.socket, capsys: pytest.CaptureFixture[str]
) -> None:
    hang_detector.check({**settings, "frozen_after": 0.2}, hang_detector.COMMIT)
    assert "kill --signal=KILL patroni.service" in ran(settings)
    assert LEADER not in etcd.keys
    guards = next(journal for journal in JOURNALS if journal.name == "guards")
    assert event_text(guards, capsys.readouterr().out) == "kills PostgreSQL, which commits no more"


def test_kills_a_primary_whose_disk_hangs_and_leaves_the_lease_of_another(settings: Settings, etcd: Etcd) -> None:
    etcd.put(LEADER, "db2")
    # To open a pipe waits for a writer.
    os.mkfifo("pg_wal")
    hang_detector.check({**settings, "frozen_after": 0.2}, hang_detector.COMMIT)
    assert "kill --signal=KILL patroni.service" in ran(settings)
    assert LEADER in etcd.keys


@pytest.mark.parametrize(
    "other",
    [
        "",
        '{"state": "starting"}',
        '{"state": "running", "tags": {"nofailover": true}}',
        '{"state": "running", "tags": {"corrupt": {"global/1262": 0}}}',
    ],
)
def test_spares_a_primary_that_no_replica_is_known_to_replace(settings: Settings, etcd: Etcd, other, monkeypatch):
    etcd.put(f"{MEMBERS}db2", other)
    if not other:
        etcd.reachable = False
        monkeypatch.setattr(hang_detector, "ETCD_SECONDS", 0.2)
    os.mkfifo("pg_wal")
    hang_detector.check({**settings, "frozen_after": 0.2}, hang_detector.COMMIT)
    assert ran(settings) == ""
