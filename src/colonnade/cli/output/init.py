"""What `init` reports of a project: as lines, and as JSON."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from colonnade.init.account import Entry, question_text
from colonnade.init.assumptions import assumed
from colonnade.init.found_app import FoundApp

QUIET = ("variable", "setting", "port", "build step", "extension")
"""A project has many of these. Those that are left out are in the JSON alone."""
MOST_NAMES = 8


def left_out_lines(app: FoundApp) -> Iterator[str]:
    entries = (entry for entry in app.account.entries if entry.state == "left out" and entry.kind not in QUIET)
    yield from (f"left out: {entry}" for entry in entries)


def assumed_lines(app: FoundApp) -> Iterator[str]:
    if assumptions := assumed(app):
        yield f"note: the spec lists {len(assumptions)} assumptions that only you can check"


def question_lines(app: FoundApp) -> Iterator[str]:
    groups = app.account.grouped_questions
    yield from (f"question (risk: {group[0].risk.label}): {question_text(group, MOST_NAMES)}" for group in groups)
    if any(group[0].is_dangerous for group in groups):
        yield "check, apply and deploy refuse the spec until you have answered its UNANSWERED lines and deleted them"


def as_document(path: Path, app: FoundApp | None, notes: Sequence[str]) -> dict[str, Any]:
    """Open entries come first, the worst first."""
    entries = [*app.account.questions, *(e for e in app.account.entries if e.state != "open")] if app else []
    return {
        "version": 1,
        "spec": str(path),
        "found": app.framework if app else None,
        "notes": list(notes),
        "assumed": [assumption.claim for assumption in assumed(app)] if app else [],
        "account": [_entry(entry) for entry in entries],
    }


def _entry(entry: Entry) -> dict[str, Any]:
    return {
        "kind": entry.kind,
        "name": entry.name,
        "source": entry.source,
        "state": entry.state,
        "key": _full_key(entry.detail) if entry.state == "used" else None,
        "reason": entry.detail if entry.state == "left out" else None,
        "question": entry.detail if entry.state == "open" else None,
        "risk": entry.risk.label if entry.state == "open" else None,
    }


def _full_key(key: str) -> str:
    return key if key.startswith(("apps.", "firewall.", "access.")) else f"apps.web.{key}"
