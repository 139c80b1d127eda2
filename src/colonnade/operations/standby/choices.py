"""The choices of a takeover that decide which commits survive, and whether a release is migrated. Pure."""

from __future__ import annotations

from collections.abc import Mapping

from colonnade.onhost.lib.wal import number_of, start_of, timeline_of
from colonnade.onhost.steps.follower import Follower
from colonnade.operations.standby.following import lacks_wal

# Seconds. A bucket gives whole seconds, and has a clock of its own.
CLOCK_MARGIN = 2


def lacks_segment(segment: str, follower: Follower) -> str:
    """Says what the follower lacks until it has begun the WAL segment with this file name, or nothing."""
    return lacks_wal(timeline_of(segment), start_of(number_of(segment)) + 1, follower)


def most_advanced(followers: Mapping[str, Follower]) -> str:
    """Returns the server that has replayed most. A position on an earlier timeline may be higher, and lack commits."""
    return max(followers, key=lambda name: (followers[name]["timeline"], followers[name]["position"]))


def first_saved(app: str, release: str, times: Mapping[str, float]) -> float:
    """Returns when a deploy has saved the release, from the times of the bucket's files. A rollback keeps that time."""
    own = (time for name, time in times.items() if name.startswith(f"{app}-{release}."))
    # An older colonnade has saved only the index of the live release.
    return min(own, default=times[f"{app}.json"])


def needs_migration(saved_at: float, replayed: float) -> bool:
    """Returns whether a database with all commits up to `replayed` may lack the migration of the saved release.

    A deploy saves its release after the migration, and before the next deploy begins. So a database that has a later
    commit has this migration, and may have later migrations, on which `migrate` would fail. An older database has none.
    """
    return replayed < saved_at + CLOCK_MARGIN
