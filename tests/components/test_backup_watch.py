"""A gap in the WAL is seen, and old backups go before the disk is full."""

from __future__ import annotations

from typing import Any, cast

import pytest

from colonnade.components.pgbackrest.programs.watch_and_prune import (
    KEEP_ONE,
    NEWEST_WAL,
    Backups,
    continuous_since,
    is_missing,
    make_room,
)
from colonnade.components.pgbackrest.programs.watch_and_prune import segment_number as number

FIRST = "0000000100000000000000FE"


def archived(*names: str) -> dict[int, int]:
    return {number(name): 1 for name in names}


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
    whole = dict.fromkeys(range(1, number(FIRST) + 1), 1)
    assert continuous_since(backups, whole) == 10
    del whole[2]
    assert continuous_since(backups, whole) == 20
    del whole[number(FIRST) - 1]
    assert continuous_since(backups, whole) == 30


class Recorded:
    def __init__(self) -> None:
        self.expired: list[tuple[str, ...]] = []

    def expire(self, *retention: str) -> None:
        self.expired.append(retention)


@pytest.mark.parametrize(("free", "expired"), [(0.5, []), (0.15, [KEEP_ONE]), (0.05, [(*KEEP_ONE, *NEWEST_WAL)])])
def test_the_database_has_the_disk_first(free: float, expired: list[tuple[str, ...]]) -> None:
    pgbackrest = Recorded()
    make_room(cast(Backups, pgbackrest), free)
    assert pgbackrest.expired == expired
