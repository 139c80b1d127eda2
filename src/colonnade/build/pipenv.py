"""Pipenv's lock file, as the lines of a requirements file."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from colonnade.errors import UserError
from colonnade.spec.user_text import read_text

LOCK = "Pipfile.lock"
DEFAULT_SOURCE = "pypi"
"""Pipenv's name for the public index, for which uv's own settings count."""


def locked_lines(lock: Path) -> tuple[str, ...]:
    """Returns the lock's own indexes, and its packages without those for development."""
    try:
        content = json.loads(read_text(lock))
        sources = (source for source in content["_meta"].get("sources", ()) if source["name"] != DEFAULT_SOURCE)
        indexes = (f"--extra-index-url {source['url']}" for source in sources)
        return (*indexes, *(_line(name, package) for name, package in content["default"].items()))
    except (ValueError, KeyError, TypeError, AttributeError) as error:
        raise UserError(str(lock), f"not a lock file of Pipenv: {error!r}", "pipenv lock") from error


def _line(name: str, package: dict[str, Any]) -> str:
    extras = f"[{','.join(package['extras'])}]" if package.get("extras") else ""
    marker = f" ; {package['markers']}" if package.get("markers") else ""
    if "git" in package:
        folder = f"#subdirectory={package['subdirectory']}" if "subdirectory" in package else ""
        return f"{name}{extras} @ git+{package['git'].removeprefix('git+')}@{package['ref']}{folder}{marker}"
    if place := package.get("path") or package.get("file"):
        return f"{place if '://' in place or place.startswith(('.', '/')) else f'./{place}'}{extras}{marker}"
    hashes = "".join(f" --hash={digest}" for digest in package.get("hashes", ()))
    return f"{name}{extras}{package['version']}{marker}{hashes}"
