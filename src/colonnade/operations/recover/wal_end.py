"""Reads from the output of pg_waldump how far WAL goes, and when its last commit was. Pure."""

from __future__ import annotations

import re
from dataclasses import dataclass
from datetime import UTC, datetime

from colonnade.onhost.lib.wal import Lineage, parse_position, segment_at, timeline_of

# Lines of pg_waldump.
RECORD = re.compile(r"^rmgr: (\S+) .*? lsn: (\w+/\w+), .*? desc: (\w*)(.*)", re.MULTILINE)
TIME = re.compile(r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d+")


@dataclass(frozen=True, slots=True)
class Commit:
    timeline: int
    position: int
    time: datetime


@dataclass(frozen=True, slots=True)
class WalEnd:
    """How far the WAL of a server or of the archive goes."""

    timeline: int
    position: int
    """Where the last complete record begins."""
    next_segment: int
    """The number of the segment in which the WAL would go on."""
    commit: Commit | None
    """The last commit, unless the newest segments have none."""

    @classmethod
    def parse(cls, lineage: Lineage, newest: int, dump: str) -> WalEnd:
        """Reads what the script wal-end has printed for the segment `newest` and those before it."""
        records = [(kind, parse_position(lsn), action, rest) for kind, lsn, action, rest in RECORD.findall(dump)]
        commits = (
            Commit(lineage.timeline_at(position), position, datetime.fromisoformat(time[0]).replace(tzinfo=UTC))
            for kind, position, action, rest in records
            if kind == "Transaction" and action.startswith("COMMIT") and (time := TIME.search(rest))
        )
        _, position, action, _ = records[0] if records else ("", 0, "", "")
        is_closed = action == "SWITCH" and segment_at(position) == newest
        timeline = timeline_of(lineage.segment(newest))
        return cls(timeline, position, newest + 1 if is_closed else newest, next(commits, None))

    def is_ahead_of(self, other: WalEnd) -> bool:
        """Compares the last commits, if both are known: an interrupted recovery leaves a timeline without any."""
        if self.commit and other.commit:
            return (self.commit.timeline, self.commit.position) > (other.commit.timeline, other.commit.position)
        return (self.timeline, self.position) > (other.timeline, other.position)
