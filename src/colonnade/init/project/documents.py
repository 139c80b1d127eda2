"""A project's files as text or plain data. Each accessor takes a value of any type, since people write these files."""

from __future__ import annotations

import os
import re
import shlex
import tomllib
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import yaml

from colonnade.errors import UserError
from colonnade.init.project.private_files import hide
from colonnade.spec import user_text
from colonnade.spec.user_trees import read_json, read_yaml, within_limits


def read_text(path: Path) -> str:
    """Returns a file's text; empty for a file that is missing, unreadable or private."""
    return "" if os.path.isfile(path) and hide(path) else read_even_private(path)  # noqa: PTH113 - for any name


def read_even_private(path: Path) -> str:
    """Returns a file's text. The caller must let no value of a private file into the spec or a message."""
    try:
        return user_text.read_text(path, errors="replace") if path.is_file() else ""
    except OSError:
        return ""


def read_document(path: Path, unquoted: Callable[[str], str] = str) -> dict[str, Any]:
    """Parses JSON, TOML or YAML, by the file's name. Raises UserError."""
    form = {".json": "JSON", ".toml": "TOML"}.get(path.suffix, "YAML")
    text = read_text(path)
    where = str(path)
    try:
        if form == "YAML":
            return as_table(read_yaml(text, where, unquoted))
        return as_table(read_json(text, where) if form == "JSON" else within_limits([tomllib.loads(text)], where))
    except (yaml.YAMLError, ValueError, RecursionError) as error:
        raise UserError(
            where, f"cannot be read as {form}{_cause(text, error)}", "correct the file", detail=str(error)
        ) from error


def _cause(text: str, error: Exception) -> str:
    """Describes the line that the parser names last, and a character there or just above that only looks right."""
    numbers = re.findall(r"\bline (\d+)", str(error))
    if not numbers:
        return ""
    last = int(numbers[-1])
    for number, line in reversed(list(enumerate(text.split("\n")[:last], 1))[-2:]):
        if character := next(filter(None, map(user_text.lookalike, line)), None):
            return f": line {number} has {character[0]}"
    return f" in line {last}"


def as_table(value: Any) -> dict[str, Any]:
    return {str(key): item for key, item in value.items()} if isinstance(value, Mapping) else {}


def as_list(value: Any) -> list[Any]:
    if isinstance(value, list):
        return value
    return [] if value is None else [value]


def as_text(value: Any) -> str:
    if isinstance(value, bool):
        return str(value).lower()
    if isinstance(value, str):
        return value
    return "" if value is None else str(value)


def as_command(value: Any) -> str:
    """Returns a command. A folded value becomes one line, unless a script in quotes has several."""
    if isinstance(value, list):
        return shlex.join(map(as_text, value))
    text = as_text(value).strip()
    has_script = re.search(r"""(["'])[^"']*\n[^"']*\1""", text)
    return text if has_script else re.sub(r"\s*\n\s*", " ", text)
