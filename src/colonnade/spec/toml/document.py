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
from colonnade.spec.checks.problems import Problem, dotted, fail_on
from colonnade.spec.toml.positions import Keys, Place, Positions, index
from colonnade.spec.user_text import decode, lookalike

NOTE = "x-"
LARGEST = 2**63
"""TOML promises whole numbers of 64 bits, no more."""
ENDLESS_KEY = re.compile(r"""(?m)(?:^|[{,])[ \t\[]*+(?:(?:[\w-]++|"[^"\n]*+"|'[^'\n]*+')[ \t]*+\.[ \t]*+){100}""")
"""The time and memory that tomllib takes for a key grow with the square of its parts."""
VALUE = ("expected a value", 'put text in quotes, as in name = "shop"')
LINE = ("expected the end of the line", 'put text and addresses in quotes ("10.0.0.11"), and each key on its own line')
EQUALS = ('expected "=" after the key', 'write key = value, as in name = "shop"')
HEADER = ('expected "]" at the end of the table\'s name', "write a table's name as [servers]")
QUOTE = ("the text has no closing quote on its line", "close it with the quote it begins with")
LIST = ("the list is not closed", 'put a comma between items and "]" at the end')
INLINE = ("the table in braces is not closed", 'put a comma between keys, keep it on one line and end it with "}"')
KEY = ("expected a key", "write key = value, with no comma after the last one in braces")
STATEMENT = ("expected key = value or a [table]", "remove the line, or put # before it")
BACKSLASH = ("a backslash begins an escape here", r"write it twice (\\), or the text in single quotes")
BRACES = ("a table in braces must be on one line", "join the lines, or write it as a [table] with a key on each line")
UNIT = ("a number has no unit here", 'write seconds as a plain number (30), and a size in quotes ("200M")')
TWICE = ("is defined twice", "keep one of the two")

MEANINGS = {
    "Invalid value": VALUE,
    "Expected newline": LINE,
    "Expected '='": EQUALS,
    "Expected ']": HEADER,
    "Unterminated string": QUOTE,
    "Found invalid character": QUOTE,
    "Illegal character": QUOTE,
    "Unclosed array": LIST,
    "Unclosed inline": INLINE,
    "Invalid initial character": KEY,
    "Invalid statement": STATEMENT,
    "Unescaped": BACKSLASH,
    "Invalid hex": BACKSLASH,
    "Escaped character": BACKSLASH,
    "Cannot": TWICE,
    "Duplicate": TWICE,
}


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
    problem = "too deep or too large: expected fewer than 100 levels, and numbers of 64 bits"
    raise UserError(path.name, problem, "`colonnade init` writes an example")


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


def not_toml(file: str, text: str, message: str) -> UserError:
    """Returns the error for a text that tomllib refuses with `message`."""
    problem, hint = next(
        (meaning for start, meaning in MEANINGS.items() if message.startswith(start)),
        (message.split(" (at ")[0], "the line must be TOML, as in the example of `colonnade init`"),
    )
    if problem == TWICE[0] and (repeated := index(file, text).repeated):
        keys, position = repeated
        return UserError(str(position), f"{dotted(keys)}: {problem}", hint)
    place = _place(file, text, message)
    line = text.split("\n")[place.line - 1].removesuffix("\r")
    before, after = line[: place.column - 1], line[place.column - 1 :]
    # Text that ends with a curly quote is noticed at the end of its line.
    suspects = reversed(before) if problem == QUOTE[0] else after[:1]
    if character := next(filter(None, map(lookalike, suspects)), None):
        problem, hint = f"found {character[0]}", character[1]
    elif problem == KEY[0] and re.fullmatch(r"\s*(#.*)?", after):
        problem, hint = BRACES
    elif re.search(r"= *\d+ ?$", before) and re.match(r"[A-Za-z]+\s*($|[#,}])", after):
        problem, hint = UNIT
    return UserError(str(place), f"not TOML: {problem}", hint)


def _place(file: str, text: str, message: str) -> Place:
    """Returns the place that tomllib's message names, or else the end of the text."""
    if match := re.search(r"at line (\d+), column (\d+)", message):
        return Place(file, int(match[1]), int(match[2]))
    lines = text.rstrip().split("\n")
    return Place(file, len(lines), len(lines[-1]) + 1)
