"""Which backup and which timeline lead to a moment, also behind earlier restores."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from colonnade.backups.listing import Backup
from colonnade.components.pgbackrest.options import BackupOptions
from colonnade.errors import UserError
from colonnade.restore.recovery_target import (
    PastRestore,
    RecoveryTarget,
    restore_to_undo,
    target_at,
    target_before,
)
from tests.sites import example, with_options

SITE = example("guestbook")


def at(hour: int, minute: int = 0) -> datetime:
    return datetime(2026, 12, 17, hour, minute, tzinfo=UTC)


def backup(hour: int, server: str = "db1") -> Backup:
    return Backup(server, f"at-{hour}", "full", at(hour), 1, f"first-{hour}", f"last-{hour}")


BACKUPS = (backup(1), backup(2, "db2"), backup(9), backup(13))
# At noon the site went back to eight o'clock.
RESTORE = PastRestore(at(12), at(8), 3, "0/A000060")


def target(moment: datetime, *restores: PastRestore) -> RecoveryTarget:
    return target_at(SITE, BACKUPS, restores, moment)


def test_the_newest_backup_before_the_moment() -> None:
    found = target(at(10))
    assert (found.backup.label, found.repository, found.timeline) == ("at-9", 1, "latest")
    assert found.options[-2:] == ("--type=time", "--target=2026-12-17 10:00:00.000000+00")


def test_wal_is_needed_until_the_next_backup_of_the_same_server() -> None:
    assert (target(at(10)).backup.last_wal, target(at(10)).next_wal) == ("last-9", "first-13")
    assert target(at(14)).next_wal == ""
    assert target(at(3)).next_wal == ""


def test_the_second_server_has_the_second_repository() -> None:
    assert target(at(3)).repository == 2


def test_a_bucket_is_the_only_repository() -> None:
    options = BackupOptions(bucket="shop", access_key="S3_ID", secret_key="S3_KEY")
    in_bucket = (Backup("shop", "at-1", "full", at(1), 1),)
    assert target_at(with_options(SITE, options), in_bucket, (), at(10)).repository == 1


def test_what_a_restore_has_left_behind_can_still_be_reached() -> None:
    assert (target(at(11), RESTORE).backup.label, target(at(11), RESTORE).timeline) == ("at-9", "3")


def test_a_backup_that_a_restore_has_left_behind_leads_nowhere_later() -> None:
    """pgBackRest would take it, and PostgreSQL would refuse."""
    found = target(at(12, 30), RESTORE)
    assert (found.backup.label, found.timeline) == ("at-2", "latest")
    assert target(at(14), RESTORE).backup.label == "at-13"


def test_undo_returns_to_the_end_of_the_timeline_before() -> None:
    found = target_before(SITE, BACKUPS, (RESTORE,), RESTORE)
    assert found.options == ("--repo=1", "--set=at-9", "--target-timeline=3", "--type=lsn", "--target=0/A000060")


def test_nothing_can_be_undone_before_the_first_restore() -> None:
    with pytest.raises(UserError, match="was never restored"):
        restore_to_undo(SITE, ())


def restored(hour: int, *, is_undo: bool = False, is_finished: bool = True) -> PastRestore:
    return PastRestore(at(hour), at(8), hour, "0/0", is_undo, is_finished)


@pytest.mark.parametrize(
    ("restores", "hour"),
    [
        ((restored(10), restored(12)), 12),
        # It failed: undone is what it did, too.
        ((restored(10), restored(12, is_finished=False)), 12),
        # Its next attempt began with half a database.
        ((restored(10, is_finished=False), restored(12)), 10),
        # An undoing that failed goes on where it began.
        ((restored(10), restored(12, is_undo=True, is_finished=False)), 10),
        ((restored(9), restored(10, is_undo=True, is_finished=False), restored(12, is_undo=True)), 10),
        ((restored(10), restored(12, is_undo=True)), 12),
    ],
)
def test_which_restore_is_undone(restores: tuple[PastRestore, ...], hour: int) -> None:
    assert restore_to_undo(SITE, restores).at == at(hour)


def test_before_the_first_backup_there_is_nothing() -> None:
    with pytest.raises(UserError, match="no backup leads to"):
        target(at(0, 30))
