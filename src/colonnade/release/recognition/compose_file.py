"""A compose file as compose reads it: variables have their values, and keys without one are not there."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

import yaml

from colonnade.errors import UserError
from colonnade.release.recognition.variables import SECRET

Service = Mapping[str, Any]
REFERENCE = re.compile(r"\$(?:(\$)|\{(\w+)(?::?-([^}]*)|:?[?+][^}]*)?\}|([A-Za-z_]\w*))")
LINE = re.compile(r"""\s*(?:export\s+)?([A-Za-z_]\w*)\s*=\s*(?:"([^"]*)"|'([^']*)'|(.*?))\s*(?:\s#.*)?""")
"""Of a file of variables."""


def read_services(path: Path) -> dict[str, Service]:
    """By name. The `.env` beside the file has ports, images and the like. What it has for the app itself may be secret,
    and does not belong into a spec."""
    try:
        document = yaml.safe_load(path.read_text(encoding="utf-8"))
    except (yaml.YAMLError, UnicodeDecodeError) as error:
        raise UserError(str(path), "cannot be read as YAML", "see docker compose config", detail=str(error)) from error
    services = document.get("services") if isinstance(document, dict) else None
    env_file = path.with_name(".env")
    values = dict(assignments(env_file)) if env_file.is_file() else {}
    variables = {name: value for name, value in values.items() if not SECRET.search(name.upper())}
    return {
        str(name): {
            key: _filled(value, {} if key == "environment" else variables)
            for key, value in (service or {}).items()
            if value is not None
        }
        for name, service in (services if isinstance(services, dict) else {}).items()
    }


def assignments(path: Path) -> Iterator[tuple[str, str]]:
    """Names and values of a file of variables."""
    for line in path.read_text(encoding="utf-8", errors="replace").splitlines():
        if match := LINE.fullmatch(line):
            yield match[1], next((value for value in match.groups()[1:] if value is not None), "")


def _filled(value: Any, variables: Mapping[str, str]) -> Any:
    """What is not known stays as it is."""
    if isinstance(value, dict):
        return {key: _filled(inner, variables) for key, inner in value.items()}
    if isinstance(value, list):
        return [_filled(inner, variables) for inner in value]
    return REFERENCE.sub(lambda match: _value(match, variables), value) if isinstance(value, str) else value


def _value(match: re.Match[str], variables: Mapping[str, str]) -> str:
    escaped, name, default, bare = match.groups()
    if escaped:
        return "$"
    return variables.get(name or bare) or (match[0] if default is None else default)
