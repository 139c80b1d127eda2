"""The decisions of `apply-dynamic`, `progress` and `replay`. tests/daemons runs these programs against Patroni."""

import re
from subprocess import CompletedProcess
from types import SimpleNamespace

import pytest

from colonnade.onhost.programs.patroni import progress, replay
from colonnade.onhost.programs.patroni.apply_dynamic import must_commit_alone
from colonnade.onhost.programs.patroni.launcher import is_failure_of_member
from colonnade.onhost.programs.patroni.progress import copied

RECOVERING = "postgres: shop: startup recovering 0000000100000000A\0"


@pytest.mark.parametrize(
    ("former", "is_strict", "is_alone"),
    [
        ("synchronous_mode: quorum\n", True, False),
        ("synchronous_mode: false\n", True, True),
        ("synchronous_mode: false\n", False, False),
        ("colonnade_without_replica: true\nsynchronous_mode: false\n", False, True),
    ],
)
def test_commits_wait_for_no_replica_that_has_no_copy_yet(former, is_strict, is_alone):
    assert must_commit_alone(former, {"synchronous_mode_strict": is_strict}) is is_alone


@pytest.mark.parametrize(
    ("kilobytes_by_second", "text"),
    [
        ({}, "waits for the disk, at 03:00:00"),
        ({0: 5000, 1: 900_000}, "waits for the disk, at 03:00:00"),
        ({0: 5000}, "4 MB of 878 MB"),
        ({10: 100_000, 0: 0}, "97 MB of 878 MB, 80 s left"),
        ({0: 0, 10: 10_000}, "9 MB of 878 MB, 15 min left"),
    ],
)
def test_a_copy_says_how_far_it_is(kilobytes_by_second, text):
    line = "{}.250000 db2 patroni[71]: {:>6}/900000 kB (1%), 0/1 tablespace\n"
    journal = "".join(line.format(1_800_000_000 + second, done) for second, done in kilobytes_by_second.items())
    assert copied(journal, "03:00:00") == text


@pytest.mark.parametrize(
    ("files", "line"),
    [
        (
            {"/proc/99/comm": "pg_basebackup\n", "/proc/100/comm": "pg_basebackup\n"},
            "copies the database: 4 MB of 8 MB",
        ),
        ({"/proc/99/comm": "pg_rewind\n", "/proc/99/io": "rchar: 7500000\nwchar: 1\n"}, "rewinds: 7 MB read"),
        ({"/proc/99/cmdline": "psql\0application_name=colonnade-verify\0"}, "waits until the primary has verified .*"),
        ({"/proc/99/cmdline": RECOVERING, "data/postmaster.pid": "98\nstarting\n"}, "replays WAL: 0000000100000000A"),
        ({"/proc/99/cmdline": RECOVERING, "data/postmaster.pid": "98\nready   \n"}, ""),
    ],
)
def test_progress_names_the_work_of_this_server(files, line, monkeypatch):
    def journal(command):
        return CompletedProcess(command, 0, "1.0 db2 patroni[99]: 5000/9000 kB (55%)" if "_PID=99" in command else "")

    monkeypatch.setattr(progress, "os", SimpleNamespace(listdir=lambda _: ["99", "100", "self"]))
    monkeypatch.setattr(progress, "text_or_empty", lambda path: files.get(path, ""))
    monkeypatch.setattr(progress, "run", journal)
    assert re.fullmatch(line, progress.progress("shop", "data"))


@pytest.mark.parametrize(
    ("files", "state", "runs", "has_replicas", "opens", "steps"),
    [
        (["standby.signal"], "in archive recovery", False, True, False, ["replay"]),
        (["standby.signal"], "in archive recovery", True, True, False, []),
        ([], "in production", True, True, True, []),
        ([], "in production", False, True, True, ["replay"]),
        ([], "in crash recovery", False, True, False, ["replay", "recover"]),
        ([], "in production", False, False, True, []),
        ([], "shut down", False, True, True, []),
        (["backup_label"], "in production", False, True, True, []),
    ],
)
def test_a_stopped_replica_and_a_crashed_primary_replay(
    tmp_path, monkeypatch, files, state, runs, has_replicas, opens, steps
):
    for name in files:
        (tmp_path / name).touch()
    taken = []
    settings = {"data": str(tmp_path), "postgres": "postgres", "has_replicas": has_replicas}
    monkeypatch.setattr(replay, "read_settings", lambda: settings)
    monkeypatch.setattr(replay, "postmaster_folder", lambda _: str(tmp_path.resolve()) if runs else "/")
    monkeypatch.setattr(replay, "run", lambda *_, **__: SimpleNamespace(stdout=f"Database cluster state:   {state}\n"))
    monkeypatch.setattr(replay, "replay", lambda *_, **__: taken.append("replay") or opens)
    monkeypatch.setattr(replay, "recover_as_primary", lambda _: taken.append("recover"))
    replay.main()
    assert taken == steps
    assert (tmp_path / "standby.signal").exists() == bool(steps or "standby.signal" in files)


@pytest.mark.parametrize(
    ("code", "verdict"),
    [
        pytest.param(2, True, id="not a primary lessor, too many requests, or any error of a stream"),
        pytest.param(None, True, id="half an answer"),
        pytest.param(5, False, id="the lease is gone"),
        pytest.param(3, False, id="a wrong request"),
        pytest.param(4, False, id="a deadline, after which Patroni repeats the request"),
    ],
)
def test_patroni_asks_the_next_member_of_etcd_after_an_error_that_says_nothing_about_the_lease(code, verdict):
    assert is_failure_of_member(code) == verdict
