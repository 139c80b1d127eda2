"""Packages that an app requires by path: built here, since those of plain Python are the same on the servers."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from colonnade.build import ignore
from colonnade.build import source_tree as tree
from colonnade.build.project import package_name, read_toml
from colonnade.build.requirements import Requirements
from colonnade.errors import UserError

BY_PATH = re.compile(
    r"^(?:(?:-e|--editable)[ =]+)?(?:[A-Za-z0-9._-]+(?:\[[^]]*\])?\s*@\s*)?(?:file:(?://)?)?"
    r"(?P<path>\.{1,2}(?=$|[\s;\[])|(?:\.{1,2})?/[^\s;\[]+)"
)


@dataclass(frozen=True, slots=True)
class Local:
    """A folder with a package in it."""

    name: str
    folder: Path

    @property
    def digest(self) -> str:
        """Returns a digest of all files in the package's folder that would be built."""
        members = tree.read(self.folder, ignore.rules(self.folder))
        parts = [f"{m.name} {hashlib.sha256(m.read()).hexdigest()}" for m in members]
        return hashlib.sha256("\n".join(parts).encode()).hexdigest()


def packages(requirements: Requirements) -> tuple[Local, ...]:
    """Returns every package required by path, whether a requirement names the path or uv's settings do."""
    folder = requirements.folder
    named = (match["path"] for line in requirements.lines if (match := BY_PATH.match(line)))
    # A lock has those of uv's settings too, and counts from the folder of the workspace.
    declared = () if requirements.origin == "uv.lock" else _sources(folder)
    paths = dict.fromkeys([*named, *declared])
    return tuple(
        _package(folder, path, requirements.origin) for path in paths if not path.endswith((".whl", ".tar.gz"))
    )


def flags(packages: tuple[Local, ...]) -> tuple[str, ...]:
    """Returns the flags with which uv may build these packages, and builds them anew: it does not see a changed file in
    them.
    """
    return tuple(word for local in packages for word in ("--no-binary", local.name, "--refresh-package", local.name))


def _package(folder: Path, path: str, origin: str) -> Local:
    target = (folder / path).resolve()
    if not target.is_dir():
        raise UserError(origin, f"there is no {path}", f"the path is relative to {folder}")
    name = package_name(target)
    if name is None:
        hint = "give it a pyproject.toml with [project] and a name"
        raise UserError(origin, f"{path} is required, and holds no package that has a name", hint)
    return Local(name, target)


def _sources(folder: Path) -> Iterator[str]:
    """Yields the paths in `[tool.uv.sources]`."""
    sources = read_toml(folder / "pyproject.toml").get("tool", {}).get("uv", {}).get("sources", {})
    yield from (str(source["path"]) for source in sources.values() if isinstance(source, dict) and "path" in source)
