"""What `init` reports of a project: as lines that fit a screen, and as JSON."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import Any

from colonnade.init.account import MOST_QUESTIONS, Account, Entry, names_of, printable
from colonnade.init.questions import FIRST_USER
from colonnade.init.recognise import Recognised
from colonnade.init.translate.draft import Draft
from colonnade.model.plurals import counted, first_few

ROWS, COLUMNS = 24, 100
NEXT = "next: colonnade try"


def report(head: Sequence[str], notes: Sequence[str], draft: Draft, spec: Path) -> tuple[list[str], Sequence[str]]:
    """Returns the whole output, and the notes for which the questions leave no rows. The spec gets those."""
    tail = [*_question_lines(draft, spec), NEXT if spec == Path("colonnade.toml") else f"{NEXT} -f {spec}"]
    lines, shown = [f"note: {note}" for note in notes], len(notes)
    while shown and _rows((*head, *lines, *tail)) > ROWS:
        shown -= 1
        lines[shown:] = [f"note: {len(notes) - shown} more at the end of {spec.name}"]
    return [*head, *lines, *tail], notes[shown:]


def notes_of(draft: Draft) -> list[str]:
    """Returns the notes on the finished draft, and then those of its readers."""
    notes = []
    if secrets := draft.keys.get("secrets"):
        notes.append(f"secrets that only you have: colonnade secrets set {secrets[0]}")
    if url := draft.keys.get("uploads.url"):
        notes.append(f"uploads are public: nginx serves every file below {url} to everybody, without a login")
    return list(dict.fromkeys(map(printable, (*notes, *draft.notes))))


def deployment_lines(app: Recognised) -> Iterator[str]:
    """Yields which files init has read, what became of their declarations, and which deployments it has not read."""
    deployment, account = app.deployment, app.draft.account
    if deployment.files:
        used = counted(sum(entry.state == "used" for entry in account.entries), "declaration")
        fates = f"{used} used, {len(account.questions)} open, {len(account.unused)} left out (-o json lists each)"
        yield printable(f"read {', '.join(deployment.files)}: {fates}")
    if deployment.others:
        others = first_few(deployment.others, 3)
        yield printable(f"not read: {others}; to choose another, delete the spec and run init --from FILE")


def _rows(lines: Iterable[str]) -> int:
    return sum((len(line) - 1) // COLUMNS + 1 for line in lines)


def _question_lines(draft: Draft, spec: Path) -> Iterator[str]:
    groups = draft.account.grouped_questions
    for number, group in enumerate(groups[:MOST_QUESTIONS], 1):
        if question := group[0].question:
            yield printable(f"{number}. {question.text.replace('{name}', names_of(group), 1)}:")
            yield f"     {printable(question.line)}"
    unshown = [entry for group in groups[MOST_QUESTIONS:] for entry in group if not entry.is_dangerous]
    if unshown:
        yield printable(f"more questions in {spec.name}: {names_of(unshown)}")
    if blocking := sum(entry.is_dangerous for entry in draft.account.entries):
        hidden = sum(entry.is_dangerous for group in groups[MOST_QUESTIONS:] for entry in group)
        lines = f"{blocking} UNANSWERED line{'s' if blocking > 1 else ''}{f' ({hidden} not shown)' if hidden else ''}"
        yield f"check, apply and deploy refuse the spec until you answer and delete its {lines}"


def as_document(path: Path, app: Recognised | None, notes: Sequence[str]) -> dict[str, Any]:
    """Returns the JSON. Open entries come first, the worst first."""
    account = app.draft.account if app else Account()
    entries = [*account.questions, *(entry for entry in account.entries if entry.state != "open")]
    return {
        "version": 1,
        "spec": str(path),
        "found": app.framework if app else None,
        "deployment": list(app.deployment.files) if app else [],
        "other_deployments": list(app.deployment.others) if app else [],
        "notes": list(notes),
        "assumed": [FIRST_USER] if app else [],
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
    return key if key.startswith(("apps.", "access.")) else f"apps.web.{key}"
