"""The files that list the packages of an app."""

from __future__ import annotations

import re
from contextlib import suppress
from pathlib import Path

from colonnade.build.project import dependencies
from colonnade.errors import UserError
from colonnade.init.project.documents import read_text

UNUSED = re.compile(
    r'(?m)^[ \t]*(#|//).*|^.*// indirect$|"(devDependencies|require-dev)"\s*:\s*\{[^}]*'
    r"|^\[options\.extras_require\](\n(?!\[).*)*|extras_require *= *\{[^}]*"
)
"""Matches what a manifest does not install: comments, indirect packages, extras and tools for development."""
OF_PYTHON = ("requirements*.txt", "requirements/*.txt", "pyproject.toml", "Pipfile", "setup.py", "setup.cfg")
OF_OTHERS = ("package.json", "go.mod", "Gemfile", "composer.json", "mix.exs", "Cargo.toml", "pom.xml")
NOT_FOR_PRODUCTION = re.compile(r"dev|test|docs|local")
INSTALL = {
    "pnpm-lock.yaml": "pnpm install --frozen-lockfile",
    "yarn.lock": "yarn install --frozen-lockfile",
    "bun.lock": "bun install --frozen-lockfile",
    "bun.lockb": "bun install --frozen-lockfile",
    "package-lock.json": "npm ci",
}


def manifest_paths(root: Path, folder: str, names: tuple[str, ...]) -> list[str]:
    """Returns the manifests with such names in the app's folder and in the project's."""
    paths = (path for place in (folder, ".") for name in names for path in sorted((root / place).glob(name)))
    return list(
        dict.fromkeys(str(path.relative_to(root)) for path in paths if not NOT_FOR_PRODUCTION.search(path.name))
    )


def read_manifests(root: Path, folder: str, names: tuple[str, ...]) -> dict[str, str]:
    """Returns the text that names the app's packages, by the manifest's path."""
    return {path: _packages(root / path) for path in manifest_paths(root, folder, names)}


def _packages(path: Path) -> str:
    """Returns the lines with the packages. The build reports a manifest that cannot be read."""
    with suppress(UserError):
        if path.name == "pyproject.toml":
            # Extras and groups are not installed.
            return "\n".join(dependencies(path.parent))
        return UNUSED.sub("", read_text(path))
    return ""


def is_of_other_language(folder: Path) -> bool:
    return any((folder / name).is_file() for name in OF_OTHERS)


def install_command(folder: Path) -> str:
    """Returns the command that installs the Node.js packages of the folder. Its first word is the package manager."""
    return next((command for lock, command in INSTALL.items() if (folder / lock).is_file()), "npm install")
