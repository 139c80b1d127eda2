"""Lock files of uv, Poetry, PDM and the standard's pylock.toml, as a list of exact versions."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from packaging.markers import Marker
from packaging.pylock import Pylock, PylockValidationError
from packaging.requirements import InvalidRequirement, Requirement
from packaging.utils import canonicalize_name

from colonnade.build import uv
from colonnade.build.lock_packages import (
    Environment,
    Locked,
    pdm_packages,
    poetry_packages,
    reachable,
    servers_with,
)
from colonnade.build.locks import RENEWED_BY
from colonnade.build.project import dependencies, read_toml
from colonnade.errors import UserError


def requirements_text(folder: Path, lock: Path, python: str) -> str:
    """Returns as a requirements file what the project needs of the lock on the servers."""
    return "".join(f"{line}\n" for line in _indexes(lock.parent)) + _pinned(folder, lock, python)


def _indexes(folder: Path) -> Iterator[str]:
    """Yields the indexes that uv would not ask by itself: those for single packages, and those of other tools."""
    tool = read_toml(folder / "pyproject.toml").get("tool", {})
    single = [index for index in tool.get("uv", {}).get("index", ()) if index.get("explicit")]
    for index in (*single, *tool.get("poetry", {}).get("source", ()), *tool.get("pdm", {}).get("source", ())):
        if url := index.get("url"):
            is_list = index.get("format") == "flat" or index.get("type") == "find_links"
            option = "--find-links" if is_list else "--extra-index-url"
            yield f"{option} {url if '://' in url else (folder / url).resolve()}"


def _pinned(folder: Path, lock: Path, python: str) -> str:
    """Returns the lock's packages as the text of a requirements file. Raises if the lock is out of date."""
    content, servers = read_toml(lock), servers_with(python)
    roots = tuple(_requirement(folder, line) for line in dependencies(folder))
    if lock.name == "uv.lock":
        _require_current(lock, servers, roots, (_plain(table) for table in content.get("package", ())))
        flags = ("--no-dev", "--no-emit-project", "--no-editable", "--no-annotate", "--no-header", "--quiet")
        return uv.run(folder, "export", "--frozen", *flags)
    if lock.name == "pylock.toml":
        packages = _standard(lock, content, servers)
        _require_current(lock, servers, roots, packages)
    else:
        every = tuple((poetry_packages if lock.name == "poetry.lock" else pdm_packages)(content, servers))
        _require_current(lock, servers, roots, every)
        packages = reachable(roots, every, servers)
    return "".join(f"{package.line}\n" for package in packages)


def _requirement(folder: Path, line: str) -> Requirement:
    try:
        return Requirement(line)
    except InvalidRequirement as error:
        raise UserError(str(folder / "pyproject.toml"), f'"{line}" is not a requirement', str(error)) from error


def _plain(table: dict[str, Any]) -> Locked:
    return Locked(canonicalize_name(table["name"]), str(table.get("version", "")))


def _standard(path: Path, content: dict[str, Any], servers: Environment) -> tuple[Locked, ...]:
    """Returns the packages that a pylock.toml has for the servers."""
    try:
        lock = Pylock.from_dict(content)
    except PylockValidationError as error:
        raise UserError(str(path), f"not a lock file: {error}", RENEWED_BY[path.name]) from error
    groups = {"extras": frozenset[str](), "dependency_groups": frozenset(lock.default_groups or ())}

    def applies(marker: Marker | None) -> bool:
        return marker is None or marker.evaluate({**servers, **groups}, context="lock_file")

    return tuple(_of_standard(package) for package in lock.packages if applies(package.marker))


def _of_standard(package: Any) -> Locked:
    """Converts a package of pylock.toml."""
    version = "" if package.version is None else str(package.version)
    files = [*(package.wheels or ()), *((package.sdist,) if package.sdist else ())]
    hashes = tuple(f"{kind}:{digest}" for file in files for kind, digest in file.hashes.items())
    return Locked(package.name, version, hashes, _standard_place(package))


def _standard_place(package: Any) -> str:
    """Returns the URL or path of a package of pylock.toml, or "" if it comes from an index."""
    if package.vcs:
        return f"{package.vcs.type}+{package.vcs.url or package.vcs.path}@{package.vcs.commit_id}"
    if package.archive:
        return str(package.archive.url or package.archive.path)
    return f"./{package.directory.path}" if package.directory else ""


def _require_current(
    lock: Path, servers: Environment, roots: Iterable[Requirement], packages: Iterable[Locked]
) -> None:
    """Refuses a lock that lacks what pyproject.toml requires by now."""
    versions: dict[str, set[str]] = {}
    for package in packages:
        versions.setdefault(package.name, set()).add(package.version)
    for root in roots:
        if root.marker and not root.marker.evaluate({**servers, "extra": ""}):
            continue
        locked = versions.get(canonicalize_name(root.name), set())
        if not any(not version or root.specifier.contains(version, prereleases=True) for version in locked):
            has = f"has {' and '.join(sorted(locked))}" if locked else "does not have it"
            problem = f"out of date: pyproject.toml requires {root.name}{root.specifier}, and the lock {has}"
            raise UserError(str(lock), problem, RENEWED_BY[lock.name])
