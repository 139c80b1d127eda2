"""Translates a crontab's five fields into a job's `at`."""

from __future__ import annotations

import re

WEEKDAYS = ("Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat")
MONTHS = ("Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec")
SHORTHANDS = {
    "@hourly": "0 * * * *",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@weekly": "0 0 * * 0",
    "@monthly": "0 0 1 * *",
    "@yearly": "0 0 1 1 *",
    "@annually": "0 0 1 1 *",
}
ITEM = re.compile(r"(?:\*|([0-9]+)(?:-([0-9]+))?)(?:/([1-9][0-9]*))?")


def calendar_of(schedule: str) -> str | None:
    """Returns the calendar expression with the same times, or None if there is none."""
    try:
        minute, hour, day, month, weekday = SHORTHANDS.get(schedule, schedule).split()
        times = f"*-{_field(month, 1, 12, MONTHS)}-{_field(day, 1, 31)} {_field(hour, 0, 23)}:{_field(minute, 0, 59)}"
        weekdays = dict.fromkeys(WEEKDAYS[number % 7] for number in _values(weekday, 0, 7, WEEKDAYS))
    except ValueError:
        return None
    if weekday == "*":
        return times
    # With both a day and a weekday, cron runs at either, and systemd only where they meet.
    return f"{','.join(weekdays)} {times}" if day == "*" else None


def _field(text: str, first: int, last: int, names: tuple[str, ...] = ()) -> str:
    """Translates one field of a cron schedule into systemd's calendar syntax."""
    values = _values(text, first, last, names)
    if text == "*":
        return text
    if re.fullmatch(r"\*/[0-9]+", text) and len(values) > 1:
        return f"{first}{text[1:]}"
    return ",".join(f"{value:02}" for value in values)


def _values(text: str, first: int, last: int, names: tuple[str, ...]) -> list[int]:
    """Returns the numbers that a field stands for. Raises ValueError."""
    for number, name in enumerate(names, first):
        text = text.lower().replace(name.lower(), str(number))
    values = set[int]()
    for item in text.split(","):
        match = ITEM.fullmatch(item)
        if not match:
            raise ValueError(item)
        begin = int(match[1] or first)
        end = begin if item.isdecimal() else int(match[2] or last)
        if not first <= begin <= end <= last:
            raise ValueError(item)
        values.update(range(begin, end + 1, int(match[3] or 1)))
    return sorted(values)
