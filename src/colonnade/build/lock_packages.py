"""Packages of a poetry.lock or pdm.lock that a release needs: those that the project's own requirements lead to.

Both locks hold development tools too, and older ones do not say which package belongs to which group.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from packaging.markers import Marker
from packaging.requirements import Requirement
from packaging.specifiers import InvalidSpecifier, SpecifierSet
from packaging.utils import canonicalize_name

Environment = Mapping[str, str]
"""What a marker sees of the servers."""
DEBIAN = {
    "implementation_name": "cpython",
    "os_name": "posix",
    "platform_python_implementation": "CPython",
    "platform_system": "Linux",
    "sys_platform": "linux",
}
FULL_VERSIONS = {"3.13": "3.13.5"}
"""As Debian has them. Servers are asked for the first two numbers only."""


def servers_with(python: str) -> Environment:
    """Returns the values of markers on the servers.

    A Python with two numbers that is not listed counts as its first version, as for uv.
    """
    full = python if python.count(".") == 2 else FULL_VERSIONS.get(python, f"{python}.0")
    return {**DEBIAN, "python_version": full.rpartition(".")[0], "python_full_version": full}


@dataclass(frozen=True, slots=True)
class Needed:
    """What a package of the lock requires in turn."""

    name: str
    extras: frozenset[str]
    marker: str | None

    def applies(self, servers: Environment, extras: Iterable[str] = ()) -> bool:
        return self.marker is None or any(_holds(self.marker, servers, extra) for extra in ("", *extras))


@dataclass(frozen=True, slots=True)
class Locked:
    """One package of a lock file."""

    name: str
    version: str
    hashes: tuple[str, ...] = ()
    place: str = ""
    """URL or path of a package that comes from no index."""
    extras: frozenset[str] = frozenset()
    """PDM has an entry of its own for what an extra adds."""
    needs: tuple[Needed, ...] = ()

    @property
    def line(self) -> str:
        """Returns the package's line of requirements, as pip writes it."""
        if self.place:
            return f"{self.name} @ {self.place}" if "://" in self.place else self.place
        return " ".join((f"{self.name}=={self.version}", *(f"--hash={digest}" for digest in self.hashes)))


def poetry_packages(lock: dict[str, Any], servers: Environment) -> Iterator[Locked]:
    """Yields the packages of a poetry.lock that fit the servers' Python."""
    for table in lock.get("package", ()):
        if _fits(servers, table.get("python-versions", "*"), table.get("markers")):
            needs = (
                _of_poetry(name, entry)
                for name, entries in table.get("dependencies", {}).items()
                for entry in (entries if isinstance(entries, list) else [entries])
            )
            files = table.get("files") or lock.get("metadata", {}).get("files", {}).get(table["name"], ())
            yield Locked(_name(table), table["version"], _digests(files), _poetry_place(table), needs=tuple(needs))


def pdm_packages(lock: dict[str, Any], servers: Environment) -> Iterator[Locked]:
    """Yields the packages of a pdm.lock that fit the servers' Python."""
    for table in lock.get("package", ()):
        if _fits(servers, table.get("requires_python", "*"), table.get("marker")):
            needs = (_of_pip(Requirement(line)) for line in table.get("dependencies", ()))
            files, extras = table.get("files", ()), frozenset(table.get("extras", ()))
            yield Locked(_name(table), table["version"], _digests(files), _pdm_place(table), extras, tuple(needs))


def reachable(roots: Iterable[Requirement], packages: Iterable[Locked], servers: Environment) -> tuple[Locked, ...]:
    """Returns the packages that the requirements lead to, each once, sorted by name."""
    by_name: dict[str, list[Locked]] = {}
    for package in packages:
        by_name.setdefault(package.name, []).append(package)
    queue = deque(need for root in roots if (need := _of_pip(root)).applies(servers))
    done, chosen = set[Needed](), dict[str, Locked]()
    while queue:
        need = queue.popleft()
        if need in done:
            continue
        done.add(need)
        for package in by_name.get(need.name, ()):
            if package.extras <= need.extras:
                chosen[package.name] = package
                queue.extend(inner for inner in package.needs if inner.applies(servers, need.extras))
    return tuple(chosen[name] for name in sorted(chosen))


def _holds(marker: str, servers: Environment, extra: str = "") -> bool:
    return Marker(marker).evaluate({**servers, "extra": extra})


def _fits(servers: Environment, python: str, marker: Any) -> bool:
    """Returns whether a package is for the servers. Poetry 2 has one marker for all groups, or a table of markers."""
    markers = marker.values() if isinstance(marker, dict) else [marker] if marker else []
    return _holds_python(servers, python) and (not markers or any(_holds(text, servers) for text in markers))


def _holds_python(servers: Environment, versions: str) -> bool:
    """Returns whether the servers' Python is among `versions`. An invalid specifier counts as a match."""
    try:
        return versions == "*" or servers["python_full_version"] in SpecifierSet(versions)
    except InvalidSpecifier:
        # Poetry's own forms ("3.8 || ^3.10") are left to uv.
        return True


def _of_pip(requirement: Requirement) -> Needed:
    marker = str(requirement.marker) if requirement.marker else None
    return Needed(canonicalize_name(requirement.name), frozenset(requirement.extras), marker)


def _of_poetry(name: str, entry: Any) -> Needed:
    table = entry if isinstance(entry, dict) else {}
    return Needed(canonicalize_name(name), frozenset(table.get("extras", ())), table.get("markers"))


def _name(table: dict[str, Any]) -> str:
    return canonicalize_name(table["name"])


def _digests(files: Iterable[dict[str, str]]) -> tuple[str, ...]:
    return tuple(file["hash"] for file in files if "hash" in file)


def _poetry_place(table: dict[str, Any]) -> str:
    """Returns the URL or path of a package of poetry.lock, or "" if it comes from an index."""
    source = table.get("source", {})
    match source.get("type"):
        case "git":
            return f"git+{source['url']}@{source['resolved_reference']}"
        case "url":
            return str(source["url"])
        case "directory" | "file":
            return f"./{source['url']}"
    return ""


def _pdm_place(table: dict[str, Any]) -> str:
    """Returns the URL or path of a package of pdm.lock, or "" if it comes from an index."""
    if "git" in table:
        return f"git+{table['git']}@{table['revision']}"
    return str(table.get("url") or table.get("path") or "")
