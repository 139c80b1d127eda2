"""The requirements of an app, installed for the servers: kept for as long as the requirements stay the same."""

from __future__ import annotations

import hashlib
import json
import os
import re
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import asdict, dataclass
from importlib.metadata import distributions
from pathlib import Path

from colonnade.build import path_packages as local
from colonnade.build.app_servers import missing_driver, missing_for_celery, missing_server, normalised
from colonnade.build.archive import Member
from colonnade.build.cache import new_folder
from colonnade.build.ignore import parse
from colonnade.build.requirements import Requirements
from colonnade.build.source_tree import read
from colonnade.build.wheels import Choice, Resolver, Target
from colonnade.components.app.api import PYTHON, PYTHON_OF_RELEASE
from colonnade.model.app import App
from colonnade.spec import atomic_files
from colonnade.spec.user_text import read_text

LEFT_OUT = ("/bin/", "/include/", "/.lock", "__pycache__/")
"""Scripts carry the operator's interpreter in their first line; headers are for compilers, which the servers do not
have."""
BY_FILE = re.compile(r"\.whl|find-links|^-f")
COMMAND = """#!{python}
import sys
from {module} import {first}
sys.exit({call}())
"""


@dataclass(frozen=True, slots=True)
class Site:
    """An app's requirements for the servers, and where in the cache they are, or will be."""

    app: App
    requirements: Requirements
    target: Target
    cache: Path

    @property
    def added(self) -> tuple[str, ...]:
        """Returns the packages that the site adds unless the requirements have them.

        These are the app server, and the drivers for the site's services.
        """
        names = self.requirements.names
        drivers = (*missing_driver(self.app, names), *missing_for_celery(self.app, names))
        return (*missing_server(self.app, names), *drivers)

    def choose(self, log: Callable[[str], None]) -> Choice:
        """Decides what is installed, and how. Raises UserError if a requirement does not exist or needs a compiler."""
        # The number changes with the fields of Choice: all versions of colonnade on this computer share the cache.
        path = self.cache / f"choice-2-{self._key()}.json"
        if path.is_file():
            return Choice(**{name: tuple(values) for name, values in json.loads(path.read_text()).items()})
        with self._resolver() as resolver:
            choice = resolver.choose(Choice(added=self.added), log)
        for remark in choice.remarks:
            log(f"{self.app.name}: {remark}")
        atomic_files.replace(path, json.dumps(asdict(choice)).encode())
        return choice

    def install(self, log: Callable[[str], None]) -> tuple[Path | None, tuple[str, ...]]:
        """Installs the packages, and returns their folder and exact versions. Without packages there is no folder."""
        if self.requirements.file is None and not self.added:
            return None, ()
        path = self.cache / f"site-{self._key()}"
        if not path.is_dir():
            what = self.requirements.origin if self.requirements.file else ", ".join(self.added)
            log(f"installing {what} for Python {self.target.python} on {self.target.machine}")
            self._fill(path, self.choose(log))
        os.utime(path)
        return path, versions(path)

    def _fill(self, path: Path, choice: Choice) -> None:
        with new_folder(path) as folder, self._resolver() as resolver:
            resolver.install(choice, folder)

    @contextmanager
    def _resolver(self) -> Iterator[Resolver]:
        self.cache.mkdir(parents=True, exist_ok=True)
        options = local.flags(local.packages(self.requirements))
        with tempfile.TemporaryDirectory(prefix="colonnade-") as scratch:
            yield Resolver(self.requirements, self.target, options, Path(scratch))

    def _key(self) -> str:
        """Returns the cache key: a digest of the requirements, their settings and the target."""
        parts = (
            self.requirements.lines,
            self.added,
            self.target.python,
            self.target.machine,
            settings(self.requirements),
            [local.digest for local in local.packages(self.requirements)],
        )
        return hashlib.sha256(json.dumps(parts).encode()).hexdigest()[:16]


def members(path: Path | None, app: App) -> tuple[Member, ...]:
    """Returns the packages, and their commands under `bin/`."""
    return (*read(path, parse(LEFT_OUT)), *commands(path, app)) if path else ()


def commands(path: Path, app: App) -> Iterator[Member]:
    """Yields the packages' commands as installers write them, such as `celery` or `django-admin`."""
    python = PYTHON_OF_RELEASE if app.python else PYTHON
    points = (point for distribution in distributions(path=[str(path)]) for point in distribution.entry_points)
    entry_points = {point.name: point for point in points if point.group == "console_scripts"}
    for name, point in sorted(entry_points.items()):
        text = COMMAND.format(python=python, module=point.module, first=point.attr.partition(".")[0], call=point.attr)
        yield Member(f"bin/{name}", text.encode(), executable=True)


def versions(path: Path) -> tuple[str, ...]:
    """Returns `name==version` of everything installed there, sorted."""
    return tuple(sorted(f"{normalised(d.name)}=={d.version}" for d in distributions(path=[str(path)])))


def settings(requirements: Requirements) -> list[tuple[str, str]]:
    """Returns uv's settings, and the wheels in the project's folder that may be required, with their content."""
    folder = requirements.folder
    paths = [path for name in ("pyproject.toml", "uv.toml") if (path := folder / name).is_file()]
    # To search a folder with the packages of a front end takes long.
    if any(BY_FILE.search(text) for text in (*requirements.lines, *(read_text(path, "replace") for path in paths))):
        paths += folder.rglob("*.whl")
    return sorted((path.name, _digest(path)) for path in paths)


def _digest(path: Path) -> str:
    return hashlib.sha256(path.read_bytes()).hexdigest()
