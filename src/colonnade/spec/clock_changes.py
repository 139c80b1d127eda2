"""Finds the days on which the clocks go forward over a job's local time. systemd skips the job on such a day."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from functools import cache
from zoneinfo import ZoneInfo

from colonnade.spec.checks.schedules import WEEKDAYS, includes

# The calendar repeats after 28 years. The years are fixed, so that a timer's file does not depend on today's date.
FIRST, LAST = datetime(2026, 1, 1, tzinfo=UTC), datetime(2054, 1, 1, tzinfo=UTC)
WEEK, STEP, MINUTE = timedelta(weeks=1), timedelta(minutes=15), timedelta(minutes=1)


@cache
def replacement_times(at: str) -> tuple[str, ...]:
    """Returns calendar expressions for the end of each skipped hour in which the job would have run.

    For `*-*-* 02:30 Europe/Vienna` that is `Sun *-03-25,26,27,28,29,30,31 03:00 Europe/Vienna`.
    """
    times, _, zone = at.rpartition(" ")
    if zone == "UTC":
        return ()
    days = defaultdict[tuple[int, int, str], set[int]](set)
    for begin, end in _skipped_hours(ZoneInfo(zone)):
        skipped = (begin + number * MINUTE for number in range((end - begin) // MINUTE))
        if not includes(times, end) and any(includes(times, minute) for minute in skipped):
            days[end.month, end.weekday(), f"{end:%H:%M}"].add(end.day)
    return tuple(
        f"{WEEKDAYS[weekday]} *-{month:02}-{','.join(map(str, sorted(numbers)))} {time} {zone}"
        for (month, weekday, time), numbers in sorted(days.items())
    )


def _skipped_hours(zone: ZoneInfo) -> Iterator[tuple[datetime, datetime]]:
    """Yields what the clocks show just before and just after they go forward."""

    def offset(moment: datetime) -> timedelta:
        return moment.astimezone(zone).utcoffset() or timedelta()

    for number in range((LAST - FIRST) // WEEK):
        begin = FIRST + number * WEEK
        if offset(begin + WEEK) > offset(begin):
            moments = (begin + step * STEP for step in range(WEEK // STEP + 1))
            change = next(moment for moment in moments if offset(moment) > offset(begin))
            yield change + offset(begin), change + offset(change)
