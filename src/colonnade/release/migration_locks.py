"""What the guard of a migration has reported, in words; and whether the migration may be tried again."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

GuardReport = Mapping[str, Any]
"""A line of components/app/programs/guard_migration.py."""

FIRST_PAUSE, LONGEST_PAUSE = 4.0, 30.0
"""Seconds between attempts. Each attempt can hold visitors up for two."""


def pause_after(attempt: int) -> float:
    return float(min(LONGEST_PAUSE, FIRST_PAUSE * 2 ** (attempt - 1)))


def last_cancel(reports: Sequence[GuardReport]) -> GuardReport | None:
    return next((report for report in reversed(reports) if report["event"] == "cancelled"), None)


def blocked_by(report: GuardReport, now: float) -> str:
    blockers = "; ".join(_blocker(blocker, now) for blocker in report["blockers"] or ())
    return f"{_line(report['statement'])} waits for {blockers or 'a lock'}"


def how_to_unblock(report: GuardReport) -> str:
    pids = [blocker["pid"] for blocker in report["blockers"] or ()]
    ending = f", or end it: colonnade psql --admin -- -c 'SELECT pg_terminate_backend({pids[0]})'" if pids else ""
    return f"deploy again when that transaction has ended{ending}"


def _blocker(blocker: GuardReport, now: float) -> str:
    who = f"process {blocker['pid']} of {blocker['user']}"
    return f"{who}, {blocker['state']}, begun {max(0, now - blocker['since']):.0f} s ago: {_line(blocker['statement'])}"


def _line(statement: str | None) -> str:
    """Without what would steer a terminal."""
    return "".join(filter(str.isprintable, " ".join((statement or "").split())))
