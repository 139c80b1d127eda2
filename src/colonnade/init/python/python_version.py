"""The version of Python that a project declares: by a pin such as `.python-version`, or by a range."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from colonnade.build.project import read_toml
from colonnade.errors import UserError
from colonnade.init import questions
from colonnade.init.declarations import Declaration, Doubt, Key, Unused
from colonnade.init.formats.deployment import Deployment
from colonnade.init.project.documents import as_list, as_table, as_text, read_text
from colonnade.init.project.private_files import is_private
from colonnade.model.python_versions import CHOICES, DEBIANS
from colonnade.spec.user_trees import read_json

DEBIANS_RELEASE = f"{DEBIANS}.5"
"""The release of Python in Debian 13. Debian's security updates do not change its number."""
OLDER = ("3.9", "3.8", "3.7", "3.6")
"""Versions that only an image can have, the newest first."""
PIN = re.compile(r"(?m)^\s*(?:c?python[-@]?)?(3\.\d+)(?![\dt])")
PINS = {"Pipfile": ("requires",), "Pipfile.lock": ("_meta", "requires")}
"""The keys of the table that has `python_version`, by file."""
RANGES = (
    ("pyproject.toml", ("project", "requires-python")),
    ("pyproject.toml", ("tool", "poetry", "dependencies", "python")),
    ("uv.lock", ("requires-python",)),
    ("pylock.toml", ("requires-python",)),
    ("poetry.lock", ("metadata", "python-versions")),
)


@dataclass(frozen=True, slots=True)
class Declared:
    """A version or a range, with the file that declares it."""

    text: str
    source: str


def read_python(deployment: Deployment, path: str) -> tuple[str, list[Declaration]]:
    """Returns the version for the app in the folder `path`, which may be one of OLDER, and its declarations."""
    root = deployment.root
    folders = [root / folder for folder in (Path(path), *Path(path).parents)]
    pins = [pin for folder in folders for pin in _pins(root, folder)]
    pins = [pin for pin in pins if pin.source != "runtime.txt" or pin.source in deployment.files]
    ranges = [stated for folder in folders for stated in _ranges(root, folder)]
    version = _choose([pin.text for pin in pins], [stated.text for stated in ranges])
    is_debians = version == DEBIANS and all(_allows(stated.text, DEBIANS_RELEASE) for stated in ranges)
    declarations = list[Declaration]()
    for stated in (*pins, *ranges):
        name = f"Python {stated.text}"
        if is_debians:
            declarations.append(Unused("setting", name, stated.source, f"the app gets Debian's Python {DEBIANS}"))
        else:
            declarations.append(Key("setting", name, stated.source, "python", version))
        if not (stated.text == version if stated in pins else _allows(stated.text, f"{version}.*")):
            declarations.append(Doubt("setting", name, stated.source, questions.other_python(version)))
    return version, declarations


def _choose(pins: list[str], ranges: list[str]) -> str:
    """Returns the allowed version that is nearest to the first pin, or to Debian's. Supported versions come first."""
    allowed = [version for version in (*CHOICES, *OLDER) if all(_allows(text, f"{version}.*") for text in ranges)]
    wanted = next((pin for pin in pins if pin in allowed), None) or next(iter(pins), DEBIANS)
    return min(allowed or CHOICES, key=lambda version: (version not in CHOICES, abs(_minor(version) - _minor(wanted))))


def _minor(version: str) -> int:
    return int(version.partition(".")[2])


def _allows(stated: str, version: str) -> bool:
    """Return whether a range of pip or Poetry has a release such as `3.13.5` or `3.12.*`. A malformed range has all."""
    # Here, not above: it takes long to load.
    from poetry.core.constraints.version import parse_constraint

    # Without a release candidate: `<3.13` excludes those of 3.13, and `3.13.*` has them.
    series = version.removesuffix(".*")
    releases = parse_constraint(f">={series}.0,<={series}.99" if series != version else version)
    try:
        return parse_constraint(stated).allows_any(releases)
    except ValueError:
        return True


def _pins(root: Path, folder: Path) -> Iterator[Declared]:
    """Yields the pins of a folder, in the order in which Heroku prefers them."""
    texts = {name: read_text(folder / name) for name in ("runtime.txt", ".python-version")}
    for name, keys in PINS.items():
        table = as_table(_value(folder / name, keys))
        texts[name] = as_text(table.get("python_full_version") or table.get("python_version"))
    for name, text in texts.items():
        if match := PIN.search(text):
            yield Declared(match[1], (folder / name).relative_to(root).as_posix())


def _ranges(root: Path, folder: Path) -> Iterator[Declared]:
    """Returns the ranges of Python versions that the files in `folder` declare."""
    stated = [(name, as_text(_value(folder / name, keys))) for name, keys in RANGES]
    targets = as_list(_value(folder / "pdm.lock", ("metadata", "targets")))
    stated.append(
        ("pdm.lock", " || ".join(as_text(as_table(target).get("requires_python", "*")) for target in targets))
    )
    return (Declared(text, (folder / name).relative_to(root).as_posix()) for name, text in stated if text)


def _value(path: Path, keys: tuple[str, ...]) -> Any:
    """Returns a value of a file in TOML, or of Pipfile.lock. The build reports a file that cannot be read."""
    if is_private(path):
        return None
    value: Any = None
    with suppress(UserError, ValueError, RecursionError):
        is_json = path.name == "Pipfile.lock" and path.is_file()
        value = read_json(read_text(path), str(path)) if is_json else read_toml(path)
    for key in keys:
        value = as_table(value).get(key)
    return value
