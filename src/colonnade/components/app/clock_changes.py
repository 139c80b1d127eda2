"""When a time zone's clocks go forward. systemd skips the local times that such a change leaves out."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from functools import cache
from zoneinfo import ZoneInfo

# The calendar repeats after 28 years. The years are fixed, so that a timer's file does not depend on today's date.
FIRST, LAST = datetime(2026, 1, 1, tzinfo=UTC), datetime(2054, 1, 1, tzinfo=UTC)
WEEK, STEP = timedelta(weeks=1), timedelta(minutes=15)
WEEKDAYS = ("Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun")


def after_skipped_hours(at: str) -> tuple[str, ...]:
    """Returns calendar expressions for the first moment after each skipped hour in the time zone of a schedule.

    For `*-*-* 02:30 Europe/Vienna` that is `Sun *-03-25,26,27,28,29,30,31 03:00 Europe/Vienna`.
    """
    zone = at.rpartition(" ")[2]
    return _expressions(zone) if zone[0].isalpha() and "/" in zone else ()


@cache
def _expressions(zone: str) -> tuple[str, ...]:
    days = defaultdict[tuple[int, int, str], set[int]](set)
    for moment in _forward_changes(ZoneInfo(zone)):
        days[moment.month, moment.weekday(), f"{moment:%H:%M}"].add(moment.day)
    return tuple(
        f"{WEEKDAYS[weekday]} *-{month:02}-{','.join(map(str, sorted(numbers)))} {time} {zone}"
        for (month, weekday, time), numbers in sorted(days.items())
    )


def _forward_changes(zone: ZoneInfo) -> Iterator[datetime]:
    def offset(moment: datetime) -> timedelta:
        return moment.astimezone(zone).utcoffset() or timedelta()

    for number in range((LAST - FIRST) // WEEK):
        begin = FIRST + number * WEEK
        if offset(begin + WEEK) > offset(begin):
            moments = (begin + step * STEP for step in range(WEEK // STEP + 1))
            yield next(moment for moment in moments if offset(moment) > offset(begin)).astimezone(zone)
