"""Which state of the database a restore is to reach, also behind earlier restores."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from colonnade.errors import UserError
from colonnade.model.postgres import DEFAULT
from colonnade.onhost.steps.choose_backup import Choice
from colonnade.operations.backup.recovery_target import PastRestore, goal_at, goal_before, restore_to_undo, target_of
from colonnade.operations.restore.replace_database import empty_command, restore_commands
from tests.sites import example

SITE = example("guestbook")


def at(hour: int, minute: int = 0) -> datetime:
    return datetime(2026, 12, 17, hour, minute, tzinfo=UTC)


# At noon the site went back to eight o'clock.
RESTORE = PastRestore(at(12), at(8), 3, "0/A000060")


def test_a_moment_is_on_the_timeline_that_the_next_restore_has_ended() -> None:
    assert goal_at((RESTORE,), at(11)).ended == 3
    assert goal_at((RESTORE,), at(12, 30)).ended is None
    assert goal_at((), at(10)).options == ("--type=time", "--target=2026-12-17 10:00:00.000000+00")


def test_undo_returns_to_the_end_of_the_timeline_before() -> None:
    goal = goal_before(RESTORE)
    assert goal.request[1:] == (3, True)
    found = target_of(Choice(1, "at-9", "3", "SEGMENT", 0, "current"), (), goal)
    assert found.options == ("--repo=1", "--set=at-9", "--target-timeline=3", "--type=lsn", "--target=0/A000060")


def test_a_database_from_before_a_total_loss_gets_a_new_identity() -> None:
    target = target_of(Choice(1, "at-9", "latest", "SEGMENT", 0, "earlier"), (), goal_at((), at(10)))
    commands = restore_commands(DEFAULT, "ab", "a", target)
    assert "/restore --new-identity " in commands["a"] and commands["b"] == empty_command(DEFAULT)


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
