"""A spec file as plain data with positions, and one laid over another."""

from __future__ import annotations

import json
import re
import tomllib
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from hashlib import sha256
from pathlib import Path
from typing import Any

from colonnade.errors import UserError
from colonnade.spec.checks.problems import Problem, fail_on
from colonnade.spec.toml.positions import Keys, Positions, index
from colonnade.spec.toml.syntax_errors import not_toml
from colonnade.spec.user_text import decode

NOTE = "x-"
LARGEST = 2**63
"""TOML promises whole numbers of 64 bits, no more."""
ENDLESS_KEY = re.compile(r"""(?m)(?:^|[{,])[ \t\[]*+(?:(?:[\w-]++|"[^"\n]*+"|'[^'\n]*+')[ \t]*+\.[ \t]*+){100}""")
"""The time and memory that tomllib takes for a key grow with the square of its parts."""


@dataclass(frozen=True)
class Document:
    data: dict[str, Any] = field(repr=False)
    positions: Positions

    @property
    def digest(self) -> str:
        """Returns a digest of the files' data. Comments, order and the version of colonnade do not change it."""
        return sha256(json.dumps(self.data, sort_keys=True).encode()).hexdigest()[:16]

    def without(self, *keys: str) -> Document:
        return Document(_without(self.data, keys), self.positions.without(keys))

    def under(self, overlay: Document) -> Document:
        """Returns this document with the overlay's tables merged into its tables, and all other values replaced."""
        return Document(_merged(self.data, overlay.data), self.positions.under(overlay.positions))


def read(path: Path, drafts: Mapping[str, str]) -> Document:
    """Reads a TOML file, or the text in its place, without its notes.

    Raises UserError for a file that is missing, unreadable or not TOML.
    """
    text = drafts[path.name] if path.name in drafts else read_text(path)
    if not ENDLESS_KEY.search(text):
        with suppress(RecursionError, ValueError):  # tables in tables without end; numbers with thousands of digits
            return _parsed(path.name, text)
    raise UserError(path.name, "too deep or too large to be a spec", "`colonnade init` writes an example")


def _parsed(file: str, text: str) -> Document:
    """Parses the text into a `Document` without its notes. Raises for invalid TOML or unusable values."""
    try:
        whole = tomllib.loads(text)
    except tomllib.TOMLDecodeError as error:
        raise not_toml(file, text, str(error)) from None
    document = Document(_without_notes(whole, ()), index(file, text))
    fail_on(_unusable(document.data, ()), document.positions)
    return document


def read_text(path: Path) -> str:
    """Reads a spec's file with its line endings unchanged, so that an edit keeps them."""
    try:
        with path.open("rb") as file:
            return decode(file, path.name)
    except FileNotFoundError:
        hint = f"`colonnade init {path.name}` writes one to begin with; -f names another"
        raise UserError(path.name, "there is no such file", hint) from None
    except (OSError, ValueError) as error:
        raise UserError(path.name, f"cannot be read: {error}", "name a readable file with -f") from None


def _without_notes(value: Any, keys: Keys) -> Any:
    """Returns the value without its notes, at any depth."""
    if isinstance(value, dict):
        return {key: _without_notes(item, (*keys, key)) for key, item in value.items() if not _is_note((*keys, key))}
    return [_without_notes(item, (*keys, i)) for i, item in enumerate(value)] if isinstance(value, list) else value


def _is_note(keys: Keys) -> bool:
    """Returns whether the key begins with `x-` and would be unknown. Where the user names the keys, it is a name."""
    if not str(keys[-1]).startswith(NOTE):
        return False
    # The schema takes long to build, and few specs have such a key.
    from colonnade.spec.tables.lookup import find

    return find(keys) is None


def _unusable(value: Any, keys: Keys) -> Iterator[Problem]:
    """Yields a problem for each value that TOML allows and a spec does not.

    These are dates, infinities and numbers beyond 64 bits.
    """
    if isinstance(value, dict):
        for key, item in value.items():
            yield from _unusable(item, (*keys, key))
    elif isinstance(value, list):
        for i, item in enumerate(value):
            yield from _unusable(item, (*keys, i))
    elif not isinstance(value, str | int | float):
        yield Problem(keys, "a date or time is not allowed here", "put it in quotes if text is meant")
    elif not isinstance(value, str) and not -LARGEST <= value < LARGEST:
        yield Problem(keys, "this number is not allowed here", "give one that fits into 64 bits")


def _without(data: dict[str, Any], keys: tuple[str, ...]) -> dict[str, Any]:
    """Returns a copy of `data` without the nested key."""
    if len(keys) > 1:
        return {**data, keys[0]: _without(data[keys[0]], keys[1:])}
    return {key: value for key, value in data.items() if key != keys[0]}


def _merged(base: dict[str, Any], overlay: dict[str, Any]) -> dict[str, Any]:
    return {**base, **{key: _laid(base.get(key), value) for key, value in overlay.items()}}


def _laid(under: Any, over: Any) -> Any:
    return _merged(under, over) if isinstance(under, dict) and isinstance(over, dict) else over
