"""Words the reports of a migration's guard, and decides whether the migration may be tried again."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from colonnade.model.app import App

GuardReport = Mapping[str, Any]
"""A line of onhost/programs/app/guard_migration.py."""

FIRST_PAUSE, LONGEST_PAUSE = 4.0, 30.0
"""Seconds between attempts. Each attempt can hold visitors up for two."""


def pause_after(attempt: int) -> float:
    return float(min(LONGEST_PAUSE, FIRST_PAUSE * 2 ** (attempt - 1)))


def last_report(reports: Sequence[GuardReport], *events: str) -> GuardReport | None:
    return next((report for report in reversed(reports) if report["event"] in events), None)


def may_repeat(reports: Sequence[GuardReport]) -> bool:
    """Returns whether the guard knows that the run has committed nothing but what its tool has recorded.

    There is no last report from a guard that has crashed.
    """
    ended = last_report(reports, "ended")
    return ended is not None and not ended["unrecorded"]


def blocked_by(report: GuardReport, now: float) -> str:
    blockers = "; ".join(_blocker(blocker, now) for blocker in report["blockers"] or ())
    return f"{_line(report['statement'])} waits for {blockers or 'a lock'}"


def how_to_unblock(report: GuardReport) -> str:
    ending = f", or end it: {command}" if (command := _command_to_end_blocker(report)) else ""
    return f"deploy again when that transaction has ended{ending}"


def describe_wait(report: GuardReport, now: float) -> Iterator[str]:
    """Yields lines that say who waits for whom."""
    yield f"migrate: {blocked_by(report, now)}"
    if not report.get("unrecorded"):
        return
    if queries := report["held_up"]:
        count = "1 query waits" if len(queries) == 1 else f"{len(queries)} queries wait"
        yield f"  {count} for migrate, the longest: {_line(queries[0])}"
    else:
        yield "  migrate holds an exclusive lock, so queries of that table wait on the replicas too"
    yield f"  migrate is not cancelled, because a second run could repeat: {_line(report['unrecorded'])}"
    if command := _command_to_end_blocker(report):
        yield f"  to end the transaction that it waits for: {command}"


def describe_failure(app: App, reports: Sequence[GuardReport], timed_out: bool, now: float) -> tuple[str, str]:
    """Returns the problem and the hint for a run that has not succeeded."""
    problems, hints = [f"migrate failed: {app.migrate}"], []
    wait, ended = last_report(reports, "waits", "cancelled"), last_report(reports, "ended")
    if timed_out:
        problems = [f"migrate was ended at migrate_limit, {app.migrate_limit} s"]
        hints.append(f"raise migrate_limit in [apps.{app.spec_name}]")
    elif last_report(reports, "cancelled"):
        problems = ["migrate held visitors up, and was cancelled"]
    if wait and (timed_out or wait["event"] == "cancelled"):
        problems.append(f"its last wait: {blocked_by(wait, now)}")
        hints = [how_to_unblock(wait)]
    if ended and not ended["is_over"]:
        problems.append("PostgreSQL has not confirmed that its last statement has ended")
    if not may_repeat(reports):
        problems.append("it may be half done" + (f", from: {_line(ended['unrecorded'])}" if ended else ""))
        hints.insert(0, "check what it has changed, because the next deploy runs it again")
    return "; ".join(problems), "; then ".join(hints)


def _command_to_end_blocker(report: GuardReport) -> str:
    pids = [blocker["pid"] for blocker in report["blockers"] or ()]
    return f"colonnade psql --admin -- -c 'SELECT pg_terminate_backend({pids[0]})'" if pids else ""


def _blocker(blocker: GuardReport, now: float) -> str:
    who = f"process {blocker['pid']} of {blocker['user']}"
    return f"{who}, {blocker['state']}, begun {max(0, now - blocker['since']):.0f} s ago: {_line(blocker['statement'])}"


def _line(statement: str | None) -> str:
    """Returns the statement on one line, without what would steer a terminal."""
    return "".join(filter(str.isprintable, " ".join((statement or "").split())))
