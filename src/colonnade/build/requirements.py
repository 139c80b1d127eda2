"""What an app requires: a lock file, else requirements.txt, else pyproject.toml, else the package that it is itself."""

from __future__ import annotations

import hashlib
import json
import re
import shlex
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from packaging.requirements import InvalidRequirement, Requirement

from colonnade.build import locks
from colonnade.build.app_servers import normalised
from colonnade.build.project import (
    declares_dependencies,
    dependencies,
    is_package,
    project_folders,
    read_toml,
)
from colonnade.errors import UserError
from colonnade.spec import atomic_files
from colonnade.spec.user_text import read_text

INCLUDE = re.compile(r"(-r|-c|--requirement|--constraint)[\s=]*(?!\S*://)(\S.*)")
COMMENT = re.compile(r"(^|\s)#.*")
PLAIN = ("requirements.txt", *(f"requirements/{name}.txt" for name in ("production", "prod", "base", "requirements")))
"""The first that is there decides."""
LOCK = "Pipfile.lock"
DEFAULT_SOURCE = "pypi"
"""Pipenv's name for the public index, for which uv's own settings count."""


@dataclass(frozen=True, slots=True)
class Requirements:
    """`file` is what uv installs from; `lines` are those of it and of every file it includes."""

    origin: str
    """The file that the user knows, for messages."""
    file: Path | None
    lines: tuple[str, ...]
    folder: Path = Path()
    """Paths count from it."""
    project: Path = Path()
    """The folder whose pyproject.toml or setup.py this belongs to."""

    @property
    def names(self) -> frozenset[str]:
        return frozenset(filter(None, map(normalised, self.lines)))

    @property
    def loose(self) -> tuple[str, ...]:
        """Returns the requirements without an exact version, for which a later build may get another version."""
        return tuple(line for line in self.lines if normalised(line) and not _is_exact(line))


def _is_exact(line: str) -> bool:
    """Returns whether the line pins one version.

    A marker such as `; os_name == "posix"` pins nothing, nor does `==3.*`.
    """
    try:
        requirement = Requirement(line.partition(" --")[0])
    except InvalidRequirement:
        return bool(re.search(r"@|\.whl", line))
    pins = (pin for pin in requirement.specifier if pin.operator in ("==", "===") and "*" not in pin.version)
    return bool(requirement.url or any(pins) or line.endswith(".whl"))


def has_requirements(folder: Path) -> bool:
    """Returns whether any file names what the app needs; none of them is read."""
    names = (*locks.RENEWED_BY, *PLAIN, LOCK, "setup.py", "setup.cfg", "pyproject.toml")
    plain = any((place / name).is_file() for place in project_folders(folder) for name in names)
    return plain or any(folder.glob("requirements*.txt")) or (locks.workspace(folder) / "uv.lock").is_file()


def find(folder: Path, cache: Path, python: str) -> Requirements:
    """Finds the requirements of the app in `folder` for the servers' Python."""
    for project in project_folders(folder):
        if requirements := _of_project(project, cache, python):
            return requirements
    return Requirements("no requirements", None, (), folder, folder)


def _of_project(project: Path, cache: Path, python: str) -> Requirements | None:
    """Returns the requirements from the project's preferred source, or None if it has no source."""
    if lock := locks.find_lock(project):
        return _read(lock.name, locks.export(project, lock, cache, python), lock.parent, project)
    if plain := next((name for name in PLAIN if (project / name).is_file()), None):
        return _read(plain, project / plain, project, project)
    if declared := dependencies(project):
        return Requirements("pyproject.toml", _declared(project, declared, cache), declared, project, project)
    if other := _other(project):
        return _read(other.name, other, project, project)
    if is_package(project) and not declares_dependencies(project):
        return Requirements("setup.py", _written((".",), cache), (".",), project, project)
    if (project / LOCK).is_file():
        return _read(LOCK, _written(_pipenv_lines(project / LOCK), cache), project, project)
    return None


def _read(origin: str, file: Path, folder: Path, project: Path) -> Requirements:
    return Requirements(origin, file, tuple(_lines(file.resolve(), ())), folder, project)


def _declared(project: Path, declared: tuple[str, ...], cache: Path) -> Path:
    """Returns the file from which uv reads the dependencies. uv reads [project] itself, but not Poetry's table."""
    path = project / "pyproject.toml"
    return path if "dependencies" in read_toml(path).get("project", {}) else _written(declared, cache)


def _written(lines: tuple[str, ...], cache: Path) -> Path:
    """Writes the lines to a requirements file in the cache, and returns its path."""
    text = "".join(f"{line}\n" for line in lines)
    path = cache / f"requirements-{hashlib.sha256(text.encode()).hexdigest()[:16]}.txt"
    cache.mkdir(parents=True, exist_ok=True)
    atomic_files.replace(path, text.encode())
    return path


def _other(folder: Path) -> Path | None:
    """Returns the folder's only `requirements*.txt`, or None. Raises if there are several."""
    paths = sorted(folder.glob("requirements*.txt"))
    if len(paths) > 1:
        names = ", ".join(file.name for file in paths)
        raise UserError(str(folder), f"cannot choose between {names}", "name the one for production requirements.txt")
    return next(iter(paths), None)


def _lines(path: Path, paths: tuple[Path, ...]) -> Iterator[str]:
    """Yields the lines without comments and continuations, and the lines of each included file in its place."""
    joined = read_text(path, "replace").replace("\\\n", " ").splitlines()
    for line in filter(None, (COMMENT.sub("", line).strip() for line in joined)):
        if included := INCLUDE.match(line):
            yield from _included(path, included[1], _file_name(path, included[2]), (*paths, path))
        else:
            yield line


def _file_name(path: Path, text: str) -> str:
    """Reads a file name that is quoted as in a shell, as pip does."""
    try:
        return shlex.split(text)[0]
    except ValueError:
        raise UserError(str(path), f"expected a file name, not {text}", "close the quote") from None


def _included(path: Path, option: str, name: str, paths: tuple[Path, ...]) -> Iterator[str]:
    """Yields the lines of an included file. A constraint keeps its option before it: it requires nothing."""
    file = (path.parent / name).resolve()
    if not file.is_file():
        raise UserError(str(file), f"there is no such file, and {path.name} includes it")
    prefix = "-c " if option in ("-c", "--constraint") else ""
    if file not in paths:
        yield from (prefix + line for line in _lines(file, paths))


def _pipenv_lines(lock: Path) -> tuple[str, ...]:
    """Returns the lock's own indexes, and its packages without those for development."""
    try:
        content = json.loads(read_text(lock))
        sources = (source for source in content["_meta"].get("sources", ()) if source["name"] != DEFAULT_SOURCE)
        indexes = (f"--extra-index-url {source['url']}" for source in sources)
        return (*indexes, *(_pipenv_line(name, package) for name, package in content["default"].items()))
    except (ValueError, KeyError, TypeError, AttributeError) as error:
        raise UserError(str(lock), f"not a lock file of Pipenv: {error!r}", "pipenv lock") from error


def _pipenv_line(name: str, package: dict[str, Any]) -> str:
    extras = f"[{','.join(package['extras'])}]" if package.get("extras") else ""
    marker = f" ; {package['markers']}" if package.get("markers") else ""
    if "git" in package:
        folder = f"#subdirectory={package['subdirectory']}" if "subdirectory" in package else ""
        return f"{name}{extras} @ git+{package['git'].removeprefix('git+')}@{package['ref']}{folder}{marker}"
    if place := package.get("path") or package.get("file"):
        return f"{place if '://' in place or place.startswith(('.', '/')) else f'./{place}'}{extras}{marker}"
    hashes = "".join(f" --hash={digest}" for digest in package.get("hashes", ()))
    return f"{name}{extras}{package['version']}{marker}{hashes}"
