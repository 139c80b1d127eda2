"""A gap in the WAL is seen, and old backups go before the disk is full."""

from __future__ import annotations

import fcntl
import os
import random
from datetime import datetime
from subprocess import CompletedProcess
from types import SimpleNamespace
from typing import Any

import pytest

from colonnade.onhost.lib.wal import number_of as number
from colonnade.onhost.programs.pgbackrest import backup as backup_program
from colonnade.onhost.programs.pgbackrest import watch_and_prune
from colonnade.onhost.programs.pgbackrest.backup import choose_type
from colonnade.onhost.programs.pgbackrest.keeper import Contents
from colonnade.onhost.programs.pgbackrest.segment_map import (
    FULL,
    Folder,
    SegmentMap,
    folders_to_list,
    load_folders,
    save_folders,
)
from colonnade.onhost.programs.pgbackrest.watch_and_prune import (
    continuous_since,
    gauges_of,
    is_due,
    is_whole,
    retention,
)

HOUR, DAY = 3600, 86400
FIRST = "0000000100000000000000FE"


def archived(*names: str) -> SegmentMap:
    folders = {name[:16] for name in names}
    return SegmentMap({folder: Folder.of({name: 1 for name in names if name[:16] == folder}, 0) for folder in folders})


def segment(count: int, timeline: int = 1) -> str:
    return f"{timeline:08X}{count // 256:08X}{count % 256:08X}"


def test_segments_are_counted_over_their_halves_and_timelines() -> None:
    assert number("000000010000000100000000") == number("0000000100000000000000FF") + 1
    after_failover = archived(FIRST, "0000000100000000000000FF", "000000020000000100000000")
    assert not after_failover.has_gap_after(FIRST)


def test_a_missing_segment_is_a_gap_but_only_since_the_backup() -> None:
    assert archived(FIRST, "000000010000000100000000").has_gap_after(FIRST)
    assert not archived("000000010000000000000001", FIRST).has_gap_after(FIRST)
    assert not archived().has_gap_after(FIRST)
    assert is_whole([FIRST, "000000010000000100000000"], FIRST, FIRST)
    assert not is_whole([FIRST], FIRST, "000000010000000100000000")


@pytest.mark.parametrize("seed", range(20))
def test_the_map_finds_the_gaps_that_the_names_have(seed) -> None:
    chance = random.Random(seed)
    fork, end = sorted(chance.sample(range(1, 1200), 2))
    lost = {*chance.sample(range(end), chance.randrange(2)), *range(256, 512 * chance.randrange(2))}
    names = [segment(count, 1 if count < fork else 2) for count in range(end) if count not in lost]
    segments = archived(*names)
    assert all(name in segments for name in names) and segment(end) not in segments
    for first in names[::20]:
        assert segments.has_gap_after(first) != is_whole(names, first, names[-1])


WHOLE, HALF = Folder(FULL, 0, 5), Folder(1, 0, 5)
STALE = WHOLE._replace(listed=1)


@pytest.mark.parametrize(
    ("known", "listed"),
    [
        ({}, "bcdef"),
        ({"a": WHOLE, "b": STALE, "c": HALF, "d": WHOLE, "e": STALE}, "bef"),
        ({"b": WHOLE, "c": WHOLE, "d": HALF, "e": WHOLE, "f": STALE}, "acdf"),
    ],
)
def test_a_run_lists_what_is_new_and_one_known_folder_on_each_side_of_the_newest_backup(known, listed) -> None:
    assert folders_to_list("abcdef", known, since="d", limit=2) == set(listed)


def test_only_folders_that_get_no_more_segments_are_remembered_and_only_for_their_database(tmp_path) -> None:
    path = tmp_path / "folders.json"
    save_folders(str(path), 7, SegmentMap({"a": HALF, "b": WHOLE, "c": HALF}), since="b")
    assert load_folders(str(path), 7) == {"a": HALF, "b": WHOLE}
    assert load_folders(str(path), 8) == {}
    path.write_text('{"7": {"a"')
    assert load_folders(str(path), 7) == {}


def backup(last_wal: str, ended: int) -> dict[str, Any]:
    return {"archive": {"stop": last_wal}, "timestamp": {"stop": ended}}


def test_the_database_goes_back_to_any_second_since_the_last_gap() -> None:
    backups = [backup("000000010000000000000001", 10), backup("000000010000000000000004", 20), backup(FIRST, 30)]
    whole = set(map(segment, range(1, number(FIRST) + 1)))
    assert continuous_since(backups, archived(*whole)) == 10
    whole.remove(segment(2))
    assert continuous_since(backups, archived(*whole)) == 20
    whole.remove(segment(number(FIRST) - 1))
    assert continuous_since(backups, archived(*whole)) == 30


def test_the_timeline_that_a_restore_left_behind_hides_no_gap() -> None:
    abandoned = map(segment, range(1, 20))
    assert archived(*abandoned, segment(5, 2), segment(7, 2)).has_gap_after(segment(5, 2))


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
    assert counts(retention(history(letters), bool, until_day * DAY)) == fulls


@pytest.mark.parametrize(("letters", "kept"), [("FDD", [1, 1]), ("FDdd", [1, 3]), ("Ff", [2, 2]), ("f", [])])
def test_the_wal_since_the_newest_good_backup_stays_on_a_full_disk(letters, kept) -> None:
    assert counts(retention(history(letters), bool, 9 * DAY, newest_wal=True)) == kept


def test_a_diff_without_its_own_wal_replaces_no_older_wal_on_a_full_disk() -> None:
    options = retention(history("FD"), lambda backup: backup["type"] == "full", 9 * DAY, newest_wal=True)
    assert counts(options) == [1, 2]


def test_a_full_backup_without_its_own_wal_replaces_no_older_one() -> None:
    assert counts(retention(history("FF"), lambda backup: backup["archive"]["stop"] != segment(2), 9 * DAY)) == [2]


@pytest.fixture
def repository(tmp_path, monkeypatch):
    """Returns a repository with two full backups. `expired` gets the counts of each `pgbackrest expire`."""
    repository = watch_and_prune.Backups({"config": "pgbackrest.conf", "stanza": "colonnade", "state": str(tmp_path)})
    archive = SimpleNamespace(folders=[FIRST[:16]], segments=lambda _: dict.fromkeys(map(segment, range(1, 10)), 1))
    repository.contents, repository.expired = lambda: Contents(history("FDFD"), archive, [1]), []

    def expire(*words, **_):
        repository.expired.append(counts(words))
        return CompletedProcess(words, 0)

    monkeypatch.setattr(watch_and_prune, "run_pgbackrest", expire)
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


def test_a_backup_is_due_at_once_if_there_is_none_or_its_wal_has_a_gap() -> None:
    assert is_due([], WAL, 0, DAY)
    assert is_due(history("F"), archived(segment(1), segment(3)), 0, DAY + 1)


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
    assert choose_type(history(letters, now - HOUR), "full", now, has_source=has_source) == "full"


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
