"""Variables of a compose service, from `environment` and its `env_file`."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from colonnade.components.app.environment import SET
from colonnade.release.recognition.compose_file import assignments
from colonnade.release.recognition.found_app import FoundApp
from colonnade.release.recognition.variables import SECRET, Variable, database_url, fill

URLS = (
    (re.compile(r"^postgres(?:ql)?(?:\+\w+)?://"), "${DATABASE_URL}"),
    (re.compile(r"^(?:redis|valkey)s?://"), "${REDIS_URL}"),
)
OPEN = re.compile(r"\$\{?[A-Za-z_]")
"""In a value that comes from the environment in which compose is started."""


def add_environment(app: FoundApp, service: Mapping[str, Any], root: Path) -> None:
    """What the site knows refers to it; secrets are named; the rest is as it was."""
    values = {**dict(_of_files(app, service.get("env_file"), root)), **dict(pairs(service.get("environment")))}
    unknown = []
    for name, value in values.items():
        filled = fill((Variable(name, required=True),))
        if url := database_url([value]):
            app.env[name] = url
            continue
        if name in SET:
            continue
        if site_url := next((instead for pattern, instead in URLS if pattern.match(value)), None):
            app.env[name] = site_url
        elif filled.env:
            app.env |= filled.env
        elif SECRET.search(name.upper()):
            app.secrets.append(name)
        elif OPEN.search(value):
            app.env[name] = ""
            unknown.append(name)
        else:
            app.env[name] = value
    if unknown:
        app.remarks.append(f"set in env what compose takes from your shell: {', '.join(unknown)}")
    if app.secrets:
        app.remarks.append(f"secrets that only you have: colonnade secrets set {app.secrets[0]}")


def pairs(entries: Any) -> Iterator[tuple[str, str]]:
    """Both forms: a table, and a list of NAME=VALUE."""
    if isinstance(entries, dict):
        yield from ((str(name), _text(value)) for name, value in entries.items())
    for entry in entries if isinstance(entries, list) else ():
        name, _, value = str(entry).partition("=")
        yield name, value


def _of_files(app: FoundApp, entries: Any, root: Path) -> Iterator[tuple[str, str]]:
    """The value of a later file counts."""
    for entry in entries if isinstance(entries, list) else [entries] if entries else []:
        path = root / str(entry["path"] if isinstance(entry, dict) else entry)
        if not path.is_file():
            app.remarks.append(f"{path.name} is not here: add its variables to env, and names of secrets to secrets")
            continue
        yield from assignments(path)


def _text(value: Any) -> str:
    """As compose hands it over: `true` is a boolean of YAML."""
    return "" if value is None else str(value).lower() if isinstance(value, bool) else str(value)
