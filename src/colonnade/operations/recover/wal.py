"""Positions, segments and timelines of PostgreSQL's WAL. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection
from dataclasses import dataclass
from datetime import UTC, datetime

SEGMENT_BITS = 24
PARTIAL = ".partial"
# Lines of pg_waldump.
RECORD = re.compile(r"^rmgr: (\S+) .*? lsn: (\w+/\w+), .*? desc: (\w*)(.*)", re.MULTILINE)
TIME = re.compile(r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d+")


def parse_position(text: str) -> int:
    high, low = text.split("/")
    return int(high, 16) << 32 | int(low, 16)


def format_position(position: int) -> str:
    return f"{position >> 32:X}/{position & 0xFFFFFFFF:X}"


def timeline_of(name: str) -> int:
    """Returns the timeline of a segment or of a history file."""
    return int(name[:8], 16)


def number_of(segment: str) -> int:
    return int(segment[8:16], 16) << 8 | int(segment[16:24], 16)


def history_name(timeline: int) -> str:
    return f"{timeline:08X}.history"


@dataclass(frozen=True, slots=True)
class Lineage:
    """A timeline and its ancestors."""

    begins: tuple[tuple[int, int], ...]
    """Each timeline with the position at which it begins, the oldest first."""

    @classmethod
    def parse(cls, timeline: int, history: str) -> Lineage:
        ends = re.findall(r"^(\d+)\t(\w+/\w+)", history, re.MULTILINE)
        timelines = [*(int(parent) for parent, _ in ends), timeline]
        return cls(tuple(zip(timelines, [0, *(parse_position(end) for _, end in ends)], strict=True)))

    def timeline_at(self, position: int) -> int:
        return max(timeline for timeline, begin in self.begins if begin <= position)

    def segment(self, number: int) -> str:
        """Returns the name of a segment. The segment in which a timeline begins also has what came before."""
        timeline = self.timeline_at(((number + 1) << SEGMENT_BITS) - 1)
        return f"{timeline:08X}{number >> 8:08X}{number & 0xFF:08X}"

    def back_from(self, last: int, segments: Collection[str], limit: int) -> list[str]:
        """Returns the name of segment `last` and of those right before it, the newest first."""
        names = [self.segment(last)]
        while len(names) < limit and (name := self.segment(max(0, last - len(names)))) in segments:
            names.append(name)
        return names

    def unbroken(self, first: int, segments: Collection[str]) -> range:
        """Returns the numbers of the segments that follow each other from `first` on."""
        end = first
        while self.segment(end) in segments:
            end += 1
        return range(first, end + 1 if self.segment(end) + PARTIAL in segments else end)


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
        is_closed = action == "SWITCH" and position >> SEGMENT_BITS == newest
        timeline = timeline_of(lineage.segment(newest))
        return cls(timeline, position, newest + 1 if is_closed else newest, next(commits, None))

    def is_ahead_of(self, other: WalEnd) -> bool:
        """Compares the last commits, if both are known: an interrupted recovery leaves a timeline without any."""
        if self.commit and other.commit:
            return (self.commit.timeline, self.commit.position) > (other.commit.timeline, other.commit.position)
        return (self.timeline, self.position) > (other.timeline, other.position)
