"""Reads the values of a `.env` file or of `heroku config` exactly, or refuses. No error shows a value."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from io import StringIO
from typing import NamedTuple

from dotenv.parser import Binding, parse_stream

from colonnade.errors import UserError
from colonnade.model.option_values import VARIABLE
from colonnade.spec.user_text import CURLY_QUOTES, lookalike

COLOUR = re.compile(r"\x1b\[[0-9;]*m")
HEADING = re.compile(r"(?m)^[^\S\n]*===[^\S\n].*Config[^\S\n]Vars.*$")
"""What `heroku config` prints above its table."""
AROUND = re.compile(r"|```\w*|[$\u203a\u00bb\u25b8] .*|#.*")
"""Lines that are copied with the output: a Markdown fence, the shell's prompt, a warning of Heroku's CLI."""
ASSIGNMENT = re.compile(r"(?m)^\s*(?:export\s+)?\w+(?:\s*=|:\s)")
LAST_FENCE = re.compile(r"(?m)^```\s*\Z")
ROW = re.compile(r"\s*([\w.-]+):(?:\s+(.*?))?\s*")
ESCAPE = re.compile(r"(?s)\\(.)")
SHELL_ESCAPES = "$`!"
"""In double quotes, `heroku config --shell` escapes these characters too."""
REFERENCE = re.compile(r"\$(?:[{(]|([A-Za-z_]\w*))")
BEGINNING = re.compile(r"\s*(?:export\s+)?[\w.-]+[ \t]*([=:])[ \t]*(['\"]?)")
"""Of an assignment. Compose takes a colon too, and python-dotenv does not tell which quotes a value had."""
USE_JSON = "use the output of heroku config --json"


class Assignment(NamedTuple):
    line: int
    name: str
    value: str


def read_values(text: str, file: str) -> dict[str, str]:
    """Returns the values by name. Raises UserError, with the line, for what programs read in different ways."""
    text = _without_surroundings(text)
    if text.lstrip().startswith("{"):
        assignments = _json(text, file)
    elif HEADING.search(text) or ROW.fullmatch(text.lstrip().partition("\n")[0]):
        assignments = _table(text, file)
    else:
        assignments = _dotenv(text, file)
    values = dict[str, str]()
    for line, name, value in assignments:
        where = f"{file}:{line}" if line else file
        if not re.fullmatch(VARIABLE, name):
            odd = next(filter(None, map(lookalike, name)), None)
            problem = f"a name has {odd[0]}" if odd else "a name must consist of letters, digits and underscores"
            raise UserError(where, problem, odd[1] if odd else "rename the variable, or delete it")
        if values.setdefault(name, value) != value:
            raise UserError(where, f"{name} is defined twice, with different values", "delete one of the two")
        if re.search(r"[\0\ud800-\udfff]", value):
            raise UserError(where, f"{name}: the value has a zero byte, or is not text", "encode it with base64")
    if not values:
        raise UserError(file, "there are no variables: expected NAME=value", "check that this is the right file")
    return values


def _without_surroundings(text: str) -> str:
    """Blanks what a terminal or a chat adds, so that each line keeps its number."""
    text = LAST_FENCE.sub("", COLOUR.sub("", text))
    if (heading := HEADING.search(text)) and not ASSIGNMENT.search(text, 0, heading.start()):
        return "\n" * text.count("\n", 0, heading.start()) + text[heading.start() :]
    lines = text.split("\n")
    start = next((number for number, line in enumerate(lines) if not AROUND.fullmatch(line.strip())), len(lines))
    return "\n" * start + "\n".join(lines[start:])


def _json(text: str, file: str) -> Iterator[Assignment]:
    """Yields the assignments of a JSON object. Raises `UserError` for invalid JSON or a value that is no string."""
    try:
        pairs = json.loads(text, object_pairs_hook=tuple, parse_int=float)
    except json.JSONDecodeError as error:
        raise UserError(f"{file}:{error.lineno}", f"not JSON: {error.msg}", USE_JSON) from None
    except RecursionError:
        raise UserError(file, "expected names with texts, got lists or tables in each other", USE_JSON) from None
    for name, value in pairs:
        if not isinstance(value, str):
            raise UserError(file, f"{name}: expected a text in double quotes", USE_JSON)
        yield Assignment(0, name, value)


def _table(text: str, file: str) -> Iterator[Assignment]:
    """Yields the rows of `heroku config`, whose values have no quotes and no comments."""
    is_from_heroku = bool(HEADING.search(text))
    for number, line in enumerate(text.split("\n"), 1):
        if not line.strip() or HEADING.match(line) or (line.lstrip().startswith("#") and not is_from_heroku):
            continue
        if not (row := ROW.fullmatch(line)):
            hint = f"if a value has several lines, {USE_JSON}"
            raise UserError(f"{file}:{number}", "expected NAME: value", hint)
        name, value = row[1], row[2] or ""
        if not is_from_heroku and re.search(r"^['\"]|\s#", value):
            problem = f"{name}: the quotes or the # may be a part of the value, or not"
            raise UserError(f"{file}:{number}", problem, f"write {name}='value', or {USE_JSON}")
        yield Assignment(number, name, value)


def _dotenv(text: str, file: str) -> Iterator[Assignment]:
    """Yields the assignments of a .env file. Raises `UserError` for a line that is malformed or ambiguous."""
    parsed = list(bindings(text))
    names = {binding.key for binding, _ in parsed}
    for binding, quote in parsed:
        line, name, value = first_line(binding), binding.key, binding.value
        if name is None and not binding.error:
            continue
        if name is None or value is None:
            hint = "put a value with several lines in quotes; begin a comment with #"
            raise UserError(f"{file}:{line}", "expected NAME=value, with closed quotes", hint)
        if not quote and value.startswith((*CURLY_QUOTES, "`")):
            problem = f"{name}: the value begins with a curly quote or a backtick"
            raise UserError(f"{file}:{line}", problem, "put the value in straight single quotes")
        if quote == "'" and "\\\\" in binding.original.string.rpartition("'")[0]:
            problem = f"{name}: some programs read two backslashes in single quotes as one, and others do not"
            raise UserError(f"{file}:{line}", problem, f"delete the line, and run colonnade secrets set {name}")
        unescaped = value
        if quote == '"':
            value = _reparsed(ESCAPE.sub(_without_shell_escape, binding.original.string))
            unescaped = _reparsed(ESCAPE.sub("_", binding.original.string))
        if quote != "'" and any(not match[1] or match[1] in names for match in REFERENCE.finditer(unescaped)):
            problem = f"{name}: some programs replace what follows the $ in this value, and others do not"
            raise UserError(f"{file}:{line}", problem, "write the final value, in single quotes")
        yield Assignment(line, name, value)


def _without_shell_escape(match: re.Match[str]) -> str:
    return match[1] if match[1] in SHELL_ESCAPES else match[0]


def _reparsed(assignment: str) -> str:
    binding, _ = next(bindings(assignment))
    return binding.value or ""


def first_line(binding: Binding) -> int:
    """Returns the number of the line in which an assignment begins. python-dotenv counts the empty lines before it."""
    string, line = binding.original
    return line + string[: -len(string.lstrip())].count("\n")


def bindings(text: str) -> Iterator[tuple[Binding, str]]:
    """Yields each assignment with the quote of its value."""
    for binding in parse_stream(StringIO(text)):
        beginning = BEGINNING.match(binding.original.string)
        if beginning and beginning[1] == ":":
            line = binding.original.string.replace(":", "=", 1)
            binding = next(parse_stream(StringIO(line)))._replace(original=binding.original)
        yield binding, beginning[2] if beginning else ""
