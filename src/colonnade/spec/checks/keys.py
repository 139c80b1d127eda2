"""Fits a document into the model; what does not fit becomes problems in plain words."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from difflib import get_close_matches
from typing import Any

from pydantic import ValidationError
from pydantic_core import ErrorDetails

from colonnade.spec.checks import daemon_text
from colonnade.spec.checks.problems import Problem, dotted, fail_on, nearest
from colonnade.spec.tables import lookup as known
from colonnade.spec.tables.model import spec_model
from colonnade.spec.tables.site import SpecTable
from colonnade.spec.tables.values import HOST, HOSTNAME, RULES
from colonnade.spec.toml.document import Document
from colonnade.spec.toml.positions import Keys
from colonnade.spec.user_text import lookalike

LONGEST = 60
"""Characters of a wrong value that a message repeats."""


def validate(document: Document) -> SpecTable:
    """Returns the document as a model. Raises UserError with every problem of its keys and values."""
    try:
        # through JSON, because pydantic's strict mode takes a list for a tuple only there
        spec = spec_model().model_validate_json(json.dumps(document.data), strict=True)
    except ValidationError as error:
        fail_on(_problems(error, document.data), document.positions)
        raise
    fail_on(daemon_text.problems(document.data), document.positions)
    return spec


def _problems(error: ValidationError, data: Mapping[str, Any]) -> Iterator[Problem]:
    """Translates pydantic's errors into problems, at most one for each key."""
    errors = [(detail, _keys(detail, data)) for detail in error.errors(include_url=False)]
    meant = {_meant(keys) for detail, keys in errors if detail["type"] == "extra_forbidden"}
    reported: set[Keys] = set()
    for detail, keys in errors:
        # a misspelt key is not missing too; a choice of types that fails is one error for each type
        if keys not in reported and not (detail["type"] == "missing" and keys in meant) and not _emptied(detail):
            reported.add(keys)
            yield _problem(detail, keys)


def _emptied(detail: ErrorDetails) -> bool:
    """Returns whether a list is too short only because its items are errors themselves."""
    return bool(detail["type"] == "too_short" and detail["input"])


def _keys(detail: ErrorDetails, data: Any) -> Keys:
    """Returns the path of keys to an error. pydantic's own path has the names of types in between."""
    keys: list[str | int] = []
    for part in detail["loc"]:
        if _holds(data, part):
            keys.append(part)
            data = data[part]
    return (*keys, detail["loc"][-1]) if detail["type"] == "missing" else tuple(keys)


def _holds(data: Any, part: str | int) -> bool:
    """Returns whether the list or table has this index or key."""
    if isinstance(data, list):
        return isinstance(part, int) and part < len(data)
    return isinstance(data, dict) and part in data


def _problem(detail: ErrorDetails, keys: Keys) -> Problem:
    """Translates one of pydantic's errors into a problem with a hint."""
    if detail["loc"][-1] == "[key]":
        rule = RULES.get(detail["ctx"]["pattern"], "a shorter name")
        return Problem(keys, f"expected a name of {rule}", "give it another name", at_key=True)
    match detail["type"]:
        case "extra_forbidden":
            return _unknown(keys)
        case "missing":
            return _missing(keys)
        case "spec":
            return Problem(keys, detail["ctx"]["problem"], detail["ctx"]["hint"])
        case "value_error":
            return Problem(keys, str(detail["ctx"]["error"]), _explain(keys))
    return _unfit(detail, keys)


def _meant(keys: Keys) -> Keys | None:
    """Guesses which key an unknown key was meant to be, or returns None."""
    *around, name = keys
    if around and name in known.children(()):
        return (name,)
    close = get_close_matches(str(name), known.children(tuple(around)), n=1)
    return (*around, close[0]) if close else None


def _unknown(keys: Keys) -> Problem:
    """Returns the problem of an unknown key, with a hint at the right one."""
    if keys == ("accessories",):  # Kamal's word
        hint = "PostgreSQL and Valkey are built in; run other services elsewhere, with their ports in [firewall] egress"
    elif len(meant := _meant(keys) or keys) < len(keys):  # in TOML a key belongs to the [table] above it
        hint = f"move {keys[-1]} above the first [table]"
    else:
        hint = nearest(str(keys[-1]), known.children(meant[:-1]))
    return Problem(keys, "unknown key", hint, at_key=True)


def _missing(keys: Keys) -> Problem:
    """Returns the problem of a missing key or table, with an example."""
    node = known.find(keys) or {}
    table = dotted(keys) if known.children(keys) else f"{dotted(keys)}.NAME"
    hint = f"add a table [{table}]" if known.is_table(node) else f"add {keys[-1]} = {json.dumps(known.example(node))}"
    return Problem(keys, "missing", hint, at_key=True)


def _unfit(detail: ErrorDetails, keys: Keys) -> Problem:
    """Returns the problem of a value with the wrong type, range or form."""
    node = known.find(keys)
    expected = known.describe(node) if node else detail["msg"]
    text = f"expected {expected}, got {shown(detail['input'])}"
    if detail["type"] == "too_short":
        return Problem(keys, f"empty, expected {expected}", "give at least one")
    if detail["type"] == "literal_error":
        return Problem(keys, text, nearest(str(detail["input"]), _choices(node)))
    if detail["type"] == "string_pattern_mismatch":
        return Problem(keys, text, _correction(detail["input"], detail["ctx"]["pattern"]) or _explain(keys))
    return Problem(keys, text, _explain(keys))


def _correction(text: str, pattern: str) -> str | None:
    """Returns a hint for text that looks right, or that differs from a valid text only in its spelling."""
    if character := next(filter(None, map(lookalike, text)), None):
        return f"the text has {character[0]}: {character[1]}"
    spellings = [text.lower(), text.upper()] if text[:1].isdigit() else []
    if pattern in (HOST, HOSTNAME) and not text.isascii():
        # Python knows IDNA 2003 alone, which maps these to other letters than registries do.
        if set(text.lower()) & {"\u00df", "\u03c2"}:
            return "write the name in its xn-- form, as your registrar shows it"
        with suppress(UnicodeError):
            spellings.append(text.lower().encode("idna").decode())
    return next((f'did you mean "{spelling}"?' for spelling in spellings if re.fullmatch(pattern, spelling)), None)


def _choices(node: Mapping[str, Any] | None) -> list[str]:
    """Returns the values that the schema's enums allow at this place."""
    return [str(value) for form in known.forms(node or {}) for value in form.get("enum", ())]


def _explain(keys: Keys) -> str:
    """Returns the `colonnade explain` command for this key, as a hint."""
    return f"colonnade explain {dotted(keys)}"


def shown(value: object) -> str:
    """Formats a wrong value as the file has it, shortened."""
    if isinstance(value, dict | list):
        return "a table" if isinstance(value, dict) else "a list"
    text = json.dumps(value, ensure_ascii=False)
    return text if len(text) <= LONGEST else f"{text[:LONGEST]}…"
