"""Finds the modules of colonnade that a program on a server needs."""

from __future__ import annotations

import re
from functools import cache
from pathlib import Path

ROOT = Path(__file__).parents[2]
# Far faster than parsing. A program that lacks a module fails in the tests.
IMPORT = re.compile(r"^ *from (colonnade[\w.]*) import (?:\(([^)]*)\)|(.*))$", re.MULTILINE)
READS_SQL = re.compile(r'read_sql\(__name__, "([\w-]+\.(?:sql|lua))"\)')


@cache
def needed_modules(program: str) -> tuple[str, ...]:
    """Returns the module and all that it imports, packages too. Each comes after the modules that it imports."""
    visited, ordered = set[str](), list[str]()

    def visit(name: str) -> None:
        """Appends the module to `ordered`, after its package and the modules that it imports."""
        if name in visited or not source_path(name):
            return
        visited.add(name)
        visit(name.rpartition(".")[0] or name)
        for imported in _imported_names(name):
            visit(imported)
        ordered.append(name)

    visit(program)
    return tuple(ordered)


@cache
def _imported_names(importer: str) -> tuple[str, ...]:
    """Returns each name that the module imports and that may be a module."""
    names: list[str] = []
    for module, several, single in IMPORT.findall(source_text(importer)):
        # A list over several lines ends with a comma.
        items = filter(None, map(str.strip, (several or single).split(",")))
        names += (module, *(f"{module}.{item}" for item in items))
    return tuple(name.partition(" as ")[0] for name in names)


@cache
def source_path(module: str) -> Path | None:
    """Returns the module's file, or None if the name is not a module's."""
    base = ROOT.joinpath(*module.split("."))
    return next((path for path in (base.with_suffix(".py"), base / "__init__.py") if path.is_file()), None)


def source_text(module: str) -> str:
    """Returns a module's source. Raises ModuleNotFoundError if it has no file."""
    if not (path := source_path(module)):
        raise ModuleNotFoundError(module)
    return path.read_text()


def without_comments(text: str) -> str:
    """Returns a source without comments and short docstrings: it is most of what a deploy of one line sends."""
    return re.sub(r'(?m)^( *)""".*"""$', r"\1''", re.sub(r"(?m)^ *# .*", "", text))


def source_files(program: str) -> dict[str, str]:
    """Returns the text of each needed module by its path, such as `colonnade/errors.py`, and the SQL that they read."""
    modules = [path for path in map(source_path, needed_modules(program)) if path]
    queries = [path.with_name(name) for path in modules for name in READS_SQL.findall(path.read_text())]
    return {path.relative_to(ROOT).as_posix(): path.read_text() for path in sorted({*modules, *queries})}
