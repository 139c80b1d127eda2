"""The version of Python that a project declares: by a pin such as `.python-version`, or by a range."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from colonnade.build.project import other_python
from colonnade.errors import UserError
from colonnade.init import questions
from colonnade.init.declarations import Declaration, Doubt, Key, Unused
from colonnade.init.formats.deployment import Deployment
from colonnade.init.formats.fields import Field
from colonnade.init.project.documents import read_document, read_text
from colonnade.model.python_versions import CHOICES, DEBIANS

PINS = {
    "runtime.txt": r"python-",
    ".python-version": r"^\s*(?:c?python[-@]?)?",
    "Pipfile": r"""^python_(?:full_)?version *= *["']""",
}
"""What precedes the version in each file, in the order in which Heroku prefers the files."""


def read_python(deployment: Deployment, path: str) -> Iterator[Declaration]:
    """Yields the version that is nearest to the first pin, or to Debian's, among those that the project allows."""
    folders = (Path(path), *Path(path).parents)
    pins = {source: pin for folder in folders for source, pin in _pins(deployment, folder)}
    source = next((name for name in (f / "pyproject.toml" for f in folders) if (deployment.root / name).is_file()), "")
    project = {"project": {"requires-python": _required(deployment.root / source)}}
    # An app's own Python is a later release than Debian's.
    excluded = [choice for choice in CHOICES if other_python(project, choice) and other_python(project, f"{choice}.99")]
    allowed = [choice for choice in CHOICES if choice not in excluded]
    wanted = next(iter(pins.values()), DEBIANS)
    version = min(allowed or CHOICES, key=lambda choice: abs(_minor(choice) - _minor(wanted)))
    if required := other_python(project, wanted):
        yield Key("setting", f"Python {required}", str(source), "python", version)
        if not allowed:
            yield Doubt("setting", f"Python {required}", str(source), questions.other_python(version))
    for file, pin in pins.items():
        if pin != version:
            yield Doubt("setting", f"Python {pin}", file, questions.other_python(version))
        if version == DEBIANS:
            yield Unused("setting", f"Python {pin}", file, f"the app gets Debian's Python {DEBIANS}")
        else:
            yield Key("setting", f"Python {pin}", file, "python", version)


def _required(path: Path) -> str:
    """Returns the range of a pyproject.toml, also Poetry's, as pip writes it. The build reports a malformed file."""
    with suppress(UserError, ValueError):
        document = Field(read_document(path))
        if stated := document["tool"]["poetry"]["dependencies"]["python"].text():
            # Here, not above: it takes long to load.
            from poetry.core.constraints.version import parse_constraint

            return str(parse_constraint(stated))
        return document["project"]["requires-python"].text()
    return ""


def _minor(version: str) -> int:
    return int(version.partition(".")[2])


def _pins(deployment: Deployment, folder: Path) -> Iterator[tuple[str, str]]:
    """Yields each file of the folder that has a pin, with the version. Only Heroku reads runtime.txt."""
    for name, before in PINS.items():
        source = (folder / name).as_posix()
        text = deployment.text(source) if name == "runtime.txt" else read_text(deployment.root / source)
        if match := re.search(rf"(?m){before}(3\.\d+)(?![\dt])", text):
            yield source, match[1]
