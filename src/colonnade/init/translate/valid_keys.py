"""Takes out of a draft what a spec would refuse. Each such value becomes an open question."""

from __future__ import annotations

import json
from pathlib import Path

from pydantic import ValidationError

from colonnade.init import questions
from colonnade.init.questions import Risk
from colonnade.init.translate.draft import Draft
from colonnade.spec import apps
from colonnade.spec.tables.apps import AppTable
from colonnade.spec.tables.values import RULES
from colonnade.spec.toml.positions import Keys

PLACEHOLDER = "unknown"
"""Replaces an invalid name of the app's image, module or program, since no spec loads without that key."""
STATIC = ("static", "static_url", "static_immutable")


def drop_invalid(draft: Draft, folder: Path) -> None:
    """Drops the keys that the spec would refuse. `folder` is the spec's."""
    while problem := _first_problem(draft, folder):
        before = draft.app_table()
        _drop(draft, *problem)
        if draft.app_table() == before:
            return


def _first_problem(draft: Draft, folder: Path) -> tuple[Keys, str] | None:
    """Validates the app as the spec would, and returns the keys and text of the first problem, or None."""
    try:
        table = AppTable.model_validate_json(json.dumps(draft.app_table()), strict=True)
    except ValidationError as error:
        detail = error.errors()[0]
        rule = RULES.get(detail.get("ctx", {}).get("pattern", ""))
        return detail["loc"], f"expected {rule}" if rule else detail["msg"]
    problems = apps.problems({"web": table}, folder, "example.com")
    # A Dockerfile that init writes is not there yet.
    skipped = [(), ("dockerfile",)] if draft.keys.get("dockerfile") in draft.files else [()]
    return next(((problem.keys[2:], problem.text) for problem in problems if problem.keys[2:] not in skipped), None)


def _drop(draft: Draft, keys: Keys, text: str) -> None:
    """Removes an invalid value, or puts a placeholder in its place, and adds a question about it."""
    key = next((key for key in (".".join(map(str, keys[:2])), str(keys[0])) if key in draft.keys), str(keys[0]))
    entries = draft.account.used_for(key)
    value = draft.keys.pop(key, None)
    if isinstance(value, list) and keys[1:] and isinstance(index := keys[1], int):
        entries = [entry for entry in entries if entry.name == value[index]]
        if rest := value[:index] + value[index + 1 :]:
            draft.keys[key] = rest
    elif key in STATIC:
        # With another URL than the project's, no page would find the files.
        entries = [entry for name in STATIC for entry in draft.account.used_for(name)]
        draft.keys = {name: value for name, value in draft.keys.items() if name not in STATIC}
    elif key == "path":
        draft.path = "."
    elif key in ("dockerfile", "image"):
        draft.keys["image"] = PLACEHOLDER
    elif key in apps.WAYS and not draft.in_image:
        draft.keys[key] = f"{PLACEHOLDER}:app"
    for entry in entries or [draft.account.declare("setting", key, "init")]:
        entry.ask(questions.invalid(key, text, Risk.DATA_LOSS if key == "uploads" else Risk.FAILURE))
