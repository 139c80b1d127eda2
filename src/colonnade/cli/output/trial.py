"""What `try` prints: each fact when it happens, and at the end what it has not seen."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from time import monotonic
from typing import Any

from colonnade.model.plan import Plan
from colonnade.model.plurals import counted
from colonnade.model.progress import Progress
from colonnade.trial.report import NEVER_SEEN, Entry, Report

VERSION = 1
EVERY = 5.0
"""Seconds between two lines about the server."""


def fact_text(entry: Entry, is_new: bool) -> str:
    fact = entry.fact
    first = f"{entry.app}: {fact.text}" if entry.app else fact.text
    if not is_new:
        return f"again: {first}"
    if not fact.fix:
        return f"note: {first}"
    detail = (f"    {line}" for line in fact.detail.splitlines())
    return "\n".join((first, f"  try: {fact.fix}", *detail))


def summary(report: Report, log: str) -> str:
    """Returns the last lines. They never say that the app is right: a trial sees only what happens in it."""
    earlier = sum(bool(entry.fact.fix) and not entry.sources for entry in report.entries.values())
    lines = [
        f"{counted(len(report.open), 'fact')} after {counted(report.round, 'round')}; the apps' output is in {log}"
    ]
    lines += [f"  {entry.app}: {entry.fact.text}" if entry.app else f"  {entry.fact.text}" for entry in report.open]
    if earlier:
        lines.append(f"not seen again after a restart: {counted(earlier, 'fact')}")
    return "\n".join([*lines, f"not seen: {', '.join([*report.not_seen, NEVER_SEEN])}"])


def as_document(report: Report, log: str) -> dict[str, Any]:
    facts = [
        {
            "app": entry.app or None,
            "kind": entry.fact.kind,
            "subject": entry.fact.subject,
            "text": entry.fact.text,
            "fix": entry.fact.fix or None,
            "detail": entry.fact.detail,
            "round": entry.round,
            "current": bool(entry.sources),
        }
        for entry in report.entries.values()
    ]
    not_seen = [*report.not_seen, *NEVER_SEEN.split(", ")]
    return {"version": VERSION, "rounds": report.round, "facts": facts, "not_seen": not_seen, "log": log}


@contextmanager
def set_up_progress(plan: Plan) -> Iterator[Progress]:
    """Shows a line now and then: the steps of an apply would push the facts off the screen."""
    began, done, shown = monotonic(), 0, -EVERY

    def show(server: str, text: str) -> None:
        nonlocal shown
        if monotonic() - began - shown >= EVERY:
            shown = monotonic() - began
            print(f"server: step {done + 1} of {len(plan.changes)}, {text[:70]}", file=sys.stderr, flush=True)

    def step(server: str, text: str) -> None:
        nonlocal done
        show(server, text.partition(" ")[0])
        done += 1

    yield Progress(step, show)
