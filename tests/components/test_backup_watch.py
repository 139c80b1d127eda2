"""A gap in the WAL is seen, and old backups go before the disk is full."""

from __future__ import annotations

import fcntl
import os
from datetime import datetime
from subprocess import CompletedProcess
from typing import Any

import pytest

from colonnade.onhost.lib.wal import number_of as number
from colonnade.onhost.programs.pgbackrest import backup as backup_program
from colonnade.onhost.programs.pgbackrest import watch_and_prune
from colonnade.onhost.programs.pgbackrest.backup import choose_type
from colonnade.onhost.programs.pgbackrest.watch_and_prune import (
    continuous_since,
    gauges_of,
    is_due,
    is_missing,
    retention,
)

HOUR, DAY = 3600, 86400
FIRST = "0000000100000000000000FE"


def archived(*names: str) -> dict[str, int]:
    return dict.fromkeys(names, 1)


def segment(count: int, timeline: int = 1) -> str:
    return f"{timeline:08X}{count // 256:08X}{count % 256:08X}"


def test_segments_are_counted_over_their_halves_and_timelines() -> None:
    assert number("000000010000000100000000") == number("0000000100000000000000FF") + 1
    after_failover = archived(FIRST, "0000000100000000000000FF", "000000020000000100000000")
    assert not is_missing(after_failover, FIRST)


def test_a_missing_segment_is_a_gap_but_only_since_the_backup() -> None:
    assert is_missing(archived(FIRST, "000000010000000100000000"), FIRST)
    assert not is_missing(archived("000000010000000000000001", FIRST), FIRST)
    assert not is_missing({}, FIRST)
    assert not is_missing(archived(FIRST, "000000010000000100000000"), FIRST, FIRST)
    assert is_missing(archived(FIRST), FIRST, "000000010000000100000000")


def backup(last_wal: str, ended: int) -> dict[str, Any]:
    return {"archive": {"stop": last_wal}, "timestamp": {"stop": ended}}


def test_the_database_goes_back_to_any_second_since_the_last_gap() -> None:
    backups = [backup("000000010000000000000001", 10), backup("000000010000000000000004", 20), backup(FIRST, 30)]
    whole = archived(*map(segment, range(1, number(FIRST) + 1)))
    assert continuous_since(backups, whole) == 10
    del whole[segment(2)]
    assert continuous_since(backups, whole) == 20
    del whole[segment(number(FIRST) - 1)]
    assert continuous_since(backups, whole) == 30


def test_the_timeline_that_a_restore_left_behind_hides_no_gap() -> None:
    abandoned = map(segment, range(1, 20))
    assert is_missing(archived(*abandoned, segment(5, 2), segment(7, 2)), segment(5, 2))


WAL = archived(*map(segment, range(1, 10)))


def history(letters: str, last_ended: float = 0) -> list[dict[str, Any]]:
    """Returns a backup a day: F is full and D a diff; a small letter is a marked one. The nth has the nth segment."""
    return [
        {
            "type": "full" if letter in "Ff" else "diff",
            "error": letter.islower(),
            "archive": {"start": segment(day), "stop": segment(day)},
            "timestamp": {"stop": (last_ended or len(letters) * DAY) - (len(letters) - day) * DAY},
        }
        for day, letter in enumerate(letters, 1)
    ]


def counts(options: tuple[str, ...]) -> list[int]:
    return [int(value) for option in options if (value := option.partition("=")[2]).isdigit()]


@pytest.mark.parametrize(
    ("letters", "until_day", "fulls"),
    [
        ("FDFD", 9, [1]),
        ("FDFD", 2, [2]),
        ("FDFD", 0, []),
        ("FDf", 9, [2]),
        ("FffF", 9, [1]),
        ("FffF", 3, [4]),
        ("fD", 9, []),
    ],
)
def test_all_from_the_last_good_full_backup_before_the_limit_stays(letters, until_day, fulls) -> None:
    assert counts(retention(history(letters), WAL, until_day * DAY)) == fulls


@pytest.mark.parametrize(("letters", "kept"), [("FDD", [1, 1]), ("FDdd", [1, 3]), ("Ff", [2, 2]), ("f", [])])
def test_the_wal_since_the_newest_good_backup_stays_on_a_full_disk(letters, kept) -> None:
    assert counts(retention(history(letters), WAL, 9 * DAY, newest_wal=True)) == kept


def test_a_full_backup_without_its_own_wal_replaces_no_older_one() -> None:
    assert counts(retention(history("FF"), archived(segment(1), segment(3)), 9 * DAY)) == [2]


@pytest.fixture
def repository(tmp_path, monkeypatch):
    """Returns a repository with two full backups. `expired` gets the counts of each `pgbackrest expire`."""
    repository = watch_and_prune.Backups("pgbackrest.conf", "colonnade", str(tmp_path))
    repository.backups, repository.archived, repository.expired = lambda: history("FDFD"), lambda: WAL, []

    def expire(words):
        repository.expired.append(counts(words))
        return CompletedProcess(words, 0)

    monkeypatch.setattr(watch_and_prune.subprocess, "run", expire)
    return repository


@pytest.mark.parametrize(("free", "expired"), [(0.21, []), (0.19, [[1]]), (0.11, [[1]]), (0.09, [[1, 1]])])
def test_old_backups_go_below_a_fifth_of_the_disk_and_wal_below_a_tenth(repository, free, expired) -> None:
    watch_and_prune.make_room(repository, free)
    assert repository.expired == expired


@pytest.mark.parametrize(("copies", "expired"), [(0, [[1, 1]]), (60, [])])
def test_a_copy_of_the_database_costs_no_backup(repository, monkeypatch, copies, expired) -> None:
    monkeypatch.setattr(watch_and_prune, "free_bytes", lambda _: 50)
    monkeypatch.setattr(watch_and_prune, "size_of_copies", lambda _: copies)
    assert "there is no room" in watch_and_prune.room_for_backup(repository, "backups", needed=100)
    assert repository.expired == expired


def test_nothing_is_deleted_while_a_backup_is_made(repository) -> None:
    lock = os.open(repository.state, os.O_RDONLY)
    fcntl.flock(lock, fcntl.LOCK_EX)
    with pytest.raises(watch_and_prune.Busy):
        watch_and_prune.make_room(repository, 0)
    os.close(lock)
    assert repository.expired == []


def test_a_marked_backup_is_not_repeated_by_the_watcher() -> None:
    backups, gap_before = history("FDDd"), archived(segment(4), segment(5))
    assert not is_due(backups, gap_before, 0, 4 * DAY + HOUR)
    assert is_due(backups, gap_before, 0, 5 * DAY + 3 * HOUR)
    gauges = gauges_of(backups, archived(segment(3), segment(5)), 0)
    assert gauges["colonnade_backup_failed"] and gauges["colonnade_backup_gap"]
    assert gauges["colonnade_backup_newest_timestamp_seconds"] == 3 * DAY


def test_a_backup_that_failed_is_tried_again_after_an_hour() -> None:
    backups, failed_at = history("F"), DAY + HOUR
    assert gauges_of(backups, WAL, failed_at)["colonnade_backup_failed"]
    assert not is_due(backups, WAL, failed_at, failed_at + 300)
    assert is_due(backups, WAL, failed_at, failed_at + HOUR + 1)
    # With a bucket, another server may have made the next one.
    assert not gauges_of(history("FD"), WAL, failed_at)["colonnade_backup_failed"]
    assert not is_due(history("FD"), WAL, failed_at, 2 * DAY + 2 * HOUR)


SUNDAY, MONDAY = (datetime(2026, 12, day, 12).timestamp() for day in (20, 21))


@pytest.mark.parametrize(
    ("letters", "now", "has_source", "chosen"),
    [
        ("FD", MONDAY, True, "diff"),
        ("FD", SUNDAY, True, "full"),
        ("FDF", SUNDAY, True, "diff"),
        ("FDDDDDDDD", MONDAY, True, "full"),
        ("Ff", MONDAY, True, "full"),
        ("Fd", MONDAY, True, "diff"),
        ("Ffd", SUNDAY, False, "diff"),
        ("", MONDAY, False, "full"),
    ],
)
def test_a_full_backup_is_made_weekly_and_after_a_marked_one(letters, now, has_source, chosen) -> None:
    assert choose_type(history(letters, now - HOUR), "", now, has_source=has_source) == chosen


@pytest.mark.parametrize(
    ("folder", "backups", "asks"), [("/backups", "F", False), ("/backups", "", True), (None, "F", True)]
)
def test_a_keeper_with_backups_does_not_wait_for_the_primary_in_an_apply(folder, backups, asks, monkeypatch) -> None:
    """A bucket is still compared with the database, because it may have the backups of another database."""
    created = []
    monkeypatch.setattr(backup_program, "create_repository", created.append)
    monkeypatch.setattr(backup_program, "info", lambda _: {"backup": history("F" if created else backups)})
    assert backup_program.back_up({"folder": folder}, "first")
    assert bool(created) == asks
