"""A project's files as text or plain data. Each accessor takes a value of any type, since people write these files."""

from __future__ import annotations

import json
import re
import shlex
import tomllib
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import yaml

from colonnade.errors import UserError
from colonnade.spec import user_text

MOST_VALUES = 100_000
"""In one file, with its aliases expanded. A compose file of 50 services has about 3,000."""


class Loader(yaml.SafeLoader):
    """Scalars stay as written. PyYAML follows YAML 1.1, in which NO is false and 22:30 is 1350."""

    yaml_implicit_resolvers = {
        first: [(tag, pattern) for tag, pattern in resolvers if tag.endswith((":null", ":merge"))]
        for first, resolvers in yaml.SafeLoader.yaml_implicit_resolvers.items()
    }


def read_text(path: Path) -> str:
    """Empty for a file that is missing or cannot be read."""
    try:
        return user_text.read_text(path, errors="replace") if path.is_file() else ""
    except OSError:
        return ""


def read_document(path: Path) -> dict[str, Any]:
    """JSON, TOML or YAML, by the file's name. Raises UserError."""
    form = {".json": "JSON", ".toml": "TOML"}.get(path.suffix, "YAML")
    text = read_text(path)
    try:
        if form == "YAML":
            document = yaml.load(text, Loader)  # noqa: S506
        else:
            document = json.loads(text) if form == "JSON" else tomllib.loads(text)
        _limit_size(document)
    except (yaml.YAMLError, ValueError, RecursionError) as error:
        raise UserError(str(path), f"cannot be read as {form}", "correct the file", detail=str(error)) from error
    return as_table(document)


def _limit_size(document: Any) -> None:
    pending, count = [(document, 0)], 0
    while pending:
        value, depth = pending.pop()
        inner = list(value.values()) if isinstance(value, dict) else value if isinstance(value, list) else []
        count += len(inner)
        if count > MOST_VALUES or depth > 50:
            raise ValueError(f"more than {MOST_VALUES} values, or more than 50 levels")
        pending += [(item, depth + 1) for item in inner]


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
    """On one line, unless a script in quotes has several."""
    if isinstance(value, list):
        return shlex.join(map(as_text, value))
    text = as_text(value)
    has_script = re.search(r"""(["'])[^"']*\n[^"']*\1""", text)
    return text.strip() if has_script else " ".join(text.split())
