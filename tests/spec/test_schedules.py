"""`check` accepts the schedules that systemd accepts and runs."""

from __future__ import annotations

import random
import re
import shutil
import subprocess

import pytest

from colonnade.spec.checks.schedules import ScheduleError, check_schedule
from colonnade.spec.tables.values import CALENDAR


@pytest.mark.parametrize(
    ("at", "problem", "hint"),
    [
        ("*:*/10", r'does not read "\*/10" as the minute', 'did you mean "0/10"?'),
        ("8-18:00", "as the hour", 'did you mean "8..18"?'),
        ("24:00", "hour from 0 to 23", "a range"),
        ("daily Europe/Viena", "no time zone", 'did you mean "Europe/Vienna"?'),
        ("*-04-31 01:00", "never run", "last day"),
        ("Fri..Mon 01:00", "not a range", "list the days"),
    ],
)
def test_the_cause_is_named(at: str, problem: str, hint: str) -> None:
    with pytest.raises(ScheduleError, match=problem) as caught:
        check_schedule(at)
    assert hint in caught.value.args[1]


WEEKDAYS = ("", "", "", "", "Mon ", "Mon..Fri ", "Sat,Sun ", "Sun..Mon ", "Mon..Tue..Wed ", "Tue..Tue,Fri ")
DATES = (
    *("", "", "", "", "", "*-*-*", "*-*", "*", "5", "02-29", "02-30", "*-*~1", "*-02~28", "*-*~29", "*-*~7/1"),
    *("*-*~1/1", "*~*-1", "*-*~1..7", "*-1/3-1", "*-13-1", "*-0-1", "*-*-1..7", "*-*-1/31", "2031-1-1", "31-1-1"),
    *("2200-1-1", "2028/4-2-29", "2029/4-2-29", "*-*-*-*", "*-*-1,15", "*-2,4-31", "*-*-1..40/20"),
)
NUMBERS = (
    *("*", "0", "7", "00", "23", "0/5", "1,2", "9..17") * 4,
    *("24", "59", "60", "*/5", "0/0", "0/23", "0/24", "1/59", "0/59", "17..9", "3..3", "0..23/30", "0..60/7", "1.5"),
    *("0/0.5", "1,", "1,*", "1-2", "1..", "1...2", "1/2/3", "1~2", "0..24", "70..80/90"),
)


def is_accepted(at: str) -> bool:
    try:
        check_schedule(at)
    except ScheduleError:
        return False
    return True


@pytest.mark.skipif(not shutil.which("systemd-analyze"), reason="needs systemd")
def test_systemd_agrees() -> None:
    choice = random.Random(1).choice
    schedules = {f"{date} 01:00".strip() for date in DATES}
    schedules |= {form.format(number) for number in NUMBERS for form in ("{}:0", "0:{}", "0:0:{}")}
    for _ in range(300):
        clock = ":".join(choice(NUMBERS) for _ in range(choice((2, 3))))
        schedules.add(choice(WEEKDAYS) + f"{choice(DATES)} {clock}".strip())
    assert all(re.fullmatch(CALENDAR, at) for at in schedules)
    command = ["systemd-analyze", "calendar", "--base-time=2026-01-01", *(f"{at} UTC" for at in schedules)]
    output = subprocess.run(command, capture_output=True, text=True, check=False).stdout
    # systemd prints the original form only where it differs from the normalized one.
    runs = re.findall(r"form: (.*) UTC\n(?:.*form: .*\n)? *Next elapse: (?!never)", output)
    assert set(filter(is_accepted, schedules)) == set(runs)
