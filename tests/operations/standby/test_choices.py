"""The choices of a takeover that decide which commits survive, and whether a release is migrated."""

import pytest

from colonnade.errors import UserError
from colonnade.operations.deploy.saved.release_terms import first_saved
from colonnade.operations.standby.choices import lacks_segment, most_advanced
from colonnade.operations.standby.following import require_same_database


def follower(timeline, position):
    return {"timeline": timeline, "position": position}


def test_the_follower_with_most_commits_becomes_the_primary():
    assert most_advanced({"s1": follower(2, 50), "s2": follower(2, 60), "s3": follower(1, 99)}) == "s2"


@pytest.mark.parametrize(
    ("timeline", "position", "lacks"), [(10, 0x1A_2B00_0000, True), (10, 0x1A_2B00_0001, False), (9, 1 << 40, True)]
)
def test_a_follower_must_have_begun_the_last_segment_of_the_archive(timeline, position, lacks):
    assert bool(lacks_segment("0000000A0000001A0000002B", follower(timeline, position))) == lacks


@pytest.mark.parametrize("systems", [["8", "8"], ["7", "8"]])
def test_a_follower_of_a_database_that_a_restore_has_replaced_does_not_take_over(systems):
    followers = {"s1": {"system": "7"}}
    require_same_database("shop", followers, ["7", "7"])
    with pytest.raises(UserError, match="that a restore of shop has replaced"):
        require_same_database("shop", followers, systems)


def test_a_rollback_keeps_the_time_at_which_the_release_was_saved():
    times = {"web.json": 30, "web-r1.code.json": 10, "web-r2.other.json": 20, "web-r11.code.json": 5, "web-code": 1}
    assert [first_saved("web", release, times) for release in ("r1", "r2", "r0")] == [10, 20, 30]
