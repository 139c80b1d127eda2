"""The choices of a takeover that decide which commits survive. Pure."""

from __future__ import annotations

from collections.abc import Mapping

from colonnade.onhost.lib.wal import number_of, start_of, timeline_of
from colonnade.onhost.steps.follower import Follower
from colonnade.operations.standby.following import lacks_wal


def lacks_segment(segment: str, follower: Follower) -> str:
    """Says what the follower lacks until it has begun the WAL segment with this file name, or nothing."""
    return lacks_wal(timeline_of(segment), start_of(number_of(segment)) + 1, follower)


def most_advanced(followers: Mapping[str, Follower]) -> str:
    """Returns the server that has replayed most. A position on an earlier timeline may be higher, and lack commits."""
    return max(followers, key=lambda name: (followers[name]["timeline"], followers[name]["position"]))
