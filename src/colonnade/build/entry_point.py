"""Whether the module of an app defines what the spec says it does, as far as is known without running it."""

from __future__ import annotations

import ast
from collections.abc import Iterator

# A module with one of these may have names that cannot be read off its text.
DYNAMIC = frozenset({"globals", "locals", "vars", "exec", "setattr", "__getattr__", "modules"})


def missing_entry_point(source: bytes, name: str) -> tuple[str, ...] | None:
    """Returns the names that the module defines if `name` is surely not among them, and otherwise None."""
    try:
        module = ast.parse(source)
    except (SyntaxError, ValueError):
        return None
    names = tuple(_names(module))
    if name in names or "*" in names or DYNAMIC & {*names, *_mentioned(module)}:
        return None
    return names


def _names(module: ast.Module) -> Iterator[str]:
    """Yields everything that is given a name anywhere in the module: more than its own names, never fewer."""
    for node in ast.walk(module):
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef):
            yield node.name
        elif isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
            yield node.id
        elif isinstance(node, ast.Import | ast.ImportFrom):
            yield from ((alias.asname or alias.name).partition(".")[0] for alias in node.names)


def _mentioned(module: ast.Module) -> Iterator[str]:
    """Yields every name and attribute name that occurs in the module."""
    for node in ast.walk(module):
        if isinstance(node, ast.Name):
            yield node.id
        elif isinstance(node, ast.Attribute):
            yield node.attr
