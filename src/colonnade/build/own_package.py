"""The app's own project, installed as a developer has it: its version, its commands, and modules below `src/`.

Its files are those of the app's folder, templates and all: a wheel would only have what the build backend packs.
"""

from __future__ import annotations

import hashlib
import json
import re
import tempfile
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, replace
from pathlib import Path

from colonnade.build import ignore, uv
from colonnade.build import source_tree as tree
from colonnade.build.archive import Member, unpack
from colonnade.build.cache import new_folder
from colonnade.build.packages import commands, versions
from colonnade.build.project import is_package
from colonnade.build.requirements import Requirements
from colonnade.errors import UserError
from colonnade.model.app import App

DECLARING = ("pyproject.toml", "setup.py", "setup.cfg", "MANIFEST.in")
VERSIONED = ("__init__.py", "__about__.py", "__version__.py", "_version.py", "version.py")
"""Where build backends look for a version that pyproject.toml does not have."""
VERSION = re.compile(rb"^(?:__version__|VERSION|version)\b[^=\n]*=.*", re.MULTILINE)
WITHOUT_HISTORY = {
    "SETUPTOOLS_SCM_PRETEND_VERSION": "0",
    "PDM_BUILD_SCM_VERSION": "0",
    "POETRY_DYNAMIC_VERSIONING_BYPASS": "0",
}
"""Versions that come from git are not known in a copy."""
OF_THIS_COMPUTER = ("direct_url.json", "RECORD", "INSTALLER", "REQUESTED", "uv_cache.json")


@dataclass(frozen=True, slots=True)
class Own:
    """What the project adds to the packages of a release."""

    members: tuple[Member, ...] = ()
    versions: tuple[str, ...] = ()


def install(
    app: App,
    requirements: Requirements,
    python: str,
    source: tuple[Member, ...],
    cache: Path,
    log: Callable[[str], None],
) -> Own:
    """Installs the project itself, if it is a package. The result is kept until the files that declare it change."""
    if not is_package(requirements.project):
        return Own()
    inside = requirements.project.resolve() == app.path.resolve()
    files = source if inside else tree.read_source(requirements.project).members
    path = cache / f"own-{_key(files)}"
    if not path.is_dir():
        try:
            _fill(path, requirements, python, files)
        except uv.UnreachableError:
            raise
        except UserError as error:
            path.mkdir(parents=True)
            reason = next(
                (line.strip() for line in reversed(error.detail.splitlines()) if "rror:" in line), error.problem
            )
            log(f"{app.name}: the project is not installed as a package, since that fails here: {reason}")
    roots = [root for root in _roots(path) if (requirements.project / root).resolve() != app.path.resolve()]
    return Own((*_information(path, app), *_modules(roots, files)), versions(path))


def with_packages(packages: Iterable[Member], project_package: Own) -> tuple[Member, ...]:
    """Joins the packages and the project.

    A project that is also required as a package counts once, as its folder has it.
    """
    return tuple({member.name: member for member in (*packages, *project_package.members)}.values())


def _key(files: Iterable[Member]) -> str:
    """Hashes the files that declare the package and its version, and its folders, by which backends find modules."""
    members = tuple(files)
    declaring = [(m.name, hashlib.sha256(m.read()).hexdigest()) for m in members if m.name in DECLARING]
    versioned = (m for m in members if m.name.rpartition("/")[2] in VERSIONED)
    lines = [line.decode(errors="replace") for member in versioned for line in VERSION.findall(member.read())]
    folders = sorted({m.name.rpartition("/")[0] for m in members if m.name.endswith(".py")})
    return hashlib.sha256(json.dumps((declaring, lines, folders)).encode()).hexdigest()[:16]


def _fill(path: Path, requirements: Requirements, python: str, files: tuple[Member, ...]) -> None:
    """Builds the package in a copy: some backends write into the folder that they build."""
    with tempfile.TemporaryDirectory(prefix="colonnade-") as scratch, new_folder(path) as site:
        copy = Path(scratch).resolve() / "copy"
        unpack(files, copy)
        # The project may need a later Python than this computer's.
        words = (
            "--no-deps",
            "--python-version",
            python,
            "--config-setting",
            "editable_mode=compat",
            "--target",
            str(site),
            "--editable",
            str(copy),
        )
        uv.run(requirements.folder, "pip", "install", *words, UV_NO_EDITABLE="0", **WITHOUT_HISTORY)
        roots = [Path(line) for file in site.glob("*.pth") for line in file.read_text().splitlines()]
        inner = [str(root.relative_to(copy)) for root in roots if root.is_relative_to(copy)]
        (site / "roots.json").write_text(json.dumps(inner))


def _information(path: Path, app: App) -> Iterator[Member]:
    yield from tree.read(path, ignore.parse(("/bin/", "*.pth", "__pycache__/", "roots.json", *OF_THIS_COMPUTER)))
    yield from commands(path, app)


def _roots(path: Path) -> list[str]:
    """Returns the project's folders from which Python imports, as the build backend says. Returns none if it failed."""
    file = path / "roots.json"
    return list(json.loads(file.read_text())) if file.is_file() else []


def _modules(roots: Iterable[str], files: Iterable[Member]) -> Iterator[Member]:
    """Yields the modules that Python does not find from the app's folder."""
    for root in roots:
        prefix = "" if root == "." else f"{root}/"
        for member in files:
            if member.name.startswith(prefix) and member.target is None:
                yield replace(member, name=member.name.removeprefix(prefix))
