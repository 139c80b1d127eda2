"""What a project's own files declare: pyproject.toml in the forms of uv, pip and Poetry."""

from __future__ import annotations

import re
import tomllib
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

from packaging.specifiers import InvalidSpecifier, SpecifierSet

from colonnade.errors import UserError
from colonnade.model.python_versions import DEBIANS
from colonnade.spec.user_text import read_text

SPEC = "colonnade*.toml"


def read_toml(path: Path) -> dict[str, Any]:
    """Returns the file's content, or nothing if there is no such file."""
    try:
        return tomllib.loads(read_text(path)) if path.is_file() else {}
    except tomllib.TOMLDecodeError as error:
        raise UserError(str(path), f"not TOML: {error}") from error


def project_folders(folder: Path) -> Iterator[Path]:
    """Yields the app's folder, then those above it up to the folder with the spec: requirements may be there."""
    yield folder
    above = list(folder.parents)
    with_spec = next((i for i, parent in enumerate(above) if any(parent.glob(SPEC))), -1)
    if not any(folder.glob(SPEC)):
        yield from above[: with_spec + 1]


def dependencies(folder: Path) -> tuple[str, ...]:
    """Returns what pyproject.toml requires, as pip writes it."""
    content = read_toml(folder / "pyproject.toml")
    declared = content.get("project", {}).get("dependencies")
    if declared is None and "dependencies" in content.get("tool", {}).get("poetry", {}):
        return _of_poetry(folder)
    return tuple(declared or ())


def other_python(content: dict[str, Any], python: str) -> str | None:
    """Returns `requires-python` of a pyproject.toml if it excludes this Python, such as 3.12.15 or all of 3.12."""
    project = content.get("project")
    required = str(project.get("requires-python", "")) if isinstance(project, dict) else ""
    patches = range(6 if python == DEBIANS else 40)
    releases = [python] if python.count(".") == 2 else [f"{python}.{patch}" for patch in patches]
    with suppress(InvalidSpecifier):
        if not any(release in SpecifierSet(required) for release in releases):
            return required
    return None


def _of_poetry(folder: Path) -> tuple[str, ...]:
    """Returns the requirements that Poetry reads from pyproject.toml, without the optional ones."""
    # Here, not above: it takes half a second to load.
    from poetry.core.factory import Factory

    try:
        package = Factory().create_poetry(folder, with_groups=False).package
    except (RuntimeError, ValueError) as error:
        raise UserError(str(folder / "pyproject.toml"), "Poetry cannot read it", detail=str(error)) from error
    return tuple(dependency.to_pep_508() for dependency in package.requires if not dependency.is_optional())


def is_package(folder: Path) -> bool:
    """Returns whether the project can be installed, as uv, Poetry and pip see it."""
    content = read_toml(folder / "pyproject.toml")
    tool = content.get("tool", {})
    if tool.get("uv", {}).get("package") is False or tool.get("poetry", {}).get("package-mode") is False:
        return False
    old = (folder / "setup.py").is_file() or "[metadata]" in _text(folder / "setup.cfg")
    return old or "build-system" in content or tool.get("uv", {}).get("package") is True


def declares_dependencies(folder: Path) -> bool:
    """Returns whether pyproject.toml has the whole list, an empty one too; else only building the package tells."""
    content = read_toml(folder / "pyproject.toml")
    project = content.get("project")
    if project is None:
        return "dependencies" in content.get("tool", {}).get("poetry", {})
    return "dependencies" not in project.get("dynamic", ())


def package_name(folder: Path) -> str | None:
    """Returns the name in the project's own files, or None if only running them would tell."""
    content = read_toml(folder / "pyproject.toml")
    for table in (content.get("project", {}), content.get("tool", {}).get("poetry", {})):
        if "name" in table:
            return str(table["name"])
    named = re.search(r"^name\s*=\s*(\S+)", _text(folder / "setup.cfg"), re.MULTILINE)
    named = named or re.search(r"""\bname\s*=\s*["']([A-Za-z0-9._-]+)["']""", _text(folder / "setup.py"))
    return named[1] if named else None


def _text(path: Path) -> str:
    return read_text(path, "replace") if path.is_file() else ""
