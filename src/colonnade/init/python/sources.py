"""The modules of a project as syntax trees, and what their expressions say."""

from __future__ import annotations

import ast
import re
import warnings
from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path

from colonnade.init.project.private_files import hide
from colonnade.init.project.walk import SKIPPED, nearest, walk
from colonnade.model.progress import Log
from colonnade.spec.user_text import LARGEST

DEVELOPERS = frozenset({"local", "dev", "develop", "development", "test", "testing", "ci", "fabfile", "tasks_local"})
"""The names of modules that are for development, and that no server loads."""
IMPORT = re.compile(rb"(?m)^from (\w+)(?:\.| import )(\w+)")
BATCH = 300
"""The number of files after which init reports its progress."""


@dataclass(frozen=True)
class Module:
    """One file of Python. A tree takes 50 times the memory of its text, so readers look at the text first."""

    name: str
    """The name by which Python imports the module from `folder`."""
    folder: Path
    path: Path
    text: bytes

    @cached_property
    def tree(self) -> ast.Module:
        """The module's statements; none if it cannot be parsed."""
        return parse(self.text) or ast.Module([], [])

    @cached_property
    def nodes(self) -> tuple[ast.AST, ...]:
        return tuple(ast.walk(self.tree))

    @cached_property
    def texts(self) -> tuple[str, ...]:
        return texts_in(self.tree)

    @cached_property
    def calls(self) -> tuple[ast.Call, ...]:
        return tuple(node for node in self.nodes if isinstance(node, ast.Call))

    @property
    def imports_own_folder(self) -> bool:
        """Returns whether the module imports from its own folder by name.

        Then `folder` is a package without `__init__.py`, and Python imports this module from the folder above.
        """
        imports = (map(bytes.decode, names) for names in IMPORT.findall(self.text))
        # A folder called flask is no reason to take `from flask import Flask` for an import from it.
        return any(package == self.folder.name and self._is_beside(name) for package, name in imports)

    @property
    def configures_alembic(self) -> bool:
        """Returns whether this is Alembic's env.py, which runs migrations and may make the application for that."""
        return b"from alembic import context" in self.text

    @property
    def is_command(self) -> bool:
        """Returns whether this is a command of Django's manage.py, which no worker imports."""
        return self.path.parts[-3:-1] == ("management", "commands") and not self.path.name.startswith("_")

    def _is_beside(self, name: str) -> bool:
        return (self.folder / f"{name}.py").is_file() or (self.folder / name).is_dir()

    @cached_property
    def values(self) -> dict[str, ast.expr]:
        """The expressions that the module assigns at its top level, by name."""
        return assigned_values(self.tree.body)


def read_modules(root: Path, log: Log) -> tuple[Module, ...]:
    """Reads a project's modules, nearest to the root first.

    Tests, virtual environments and packages of others are left out.
    """
    paths, modules = nearest(python_files(root)), list[Module]()
    for start in range(0, len(paths), BATCH):
        if paths[BATCH:]:
            log(f"reading Python files: {start} of {len(paths)}")
        modules += filter(None, (read_module(root, path) for path in paths[start : start + BATCH]))
    packages = {module.folder for module in modules if module.folder != root and module.imports_own_folder}
    return tuple(named_from(m.folder.parent, m) if m.folder in packages else m for m in modules)


def read_module(root: Path, path: Path) -> Module | None:
    """Returns a module; None for a private file."""
    folder = import_root(root, path)
    return None if hide(path) else Module(_name(folder, path), folder, path, read_file(path))


def parse(text: bytes) -> ast.Module | None:
    """Returns None for a text that is no Python of today, or nested too deeply for the parser."""
    try:
        with warnings.catch_warnings(action="ignore"):
            return ast.parse(text)
    except (SyntaxError, ValueError, RecursionError, MemoryError):
        return None


def named_from(folder: Path, module: Module) -> Module:
    """Returns the module with the name by which Python imports it from this folder."""
    return replace(module, name=_name(folder, module.path), folder=folder)


def _name(folder: Path, path: Path) -> str:
    parts = path.relative_to(folder).with_suffix("").parts
    return ".".join(parts[:-1] if parts[-1] == "__init__" else parts)


def import_root(root: Path, path: Path) -> Path:
    """Returns the folder from which Python imports the file: above the topmost package, as far as the project goes."""
    folder = path.parent
    while folder != root and (folder / "__init__.py").is_file():
        folder = folder.parent
    return folder


def python_files(root: Path) -> Iterator[Path]:
    """Yields the project's Python files, without tests, private files, and files that are too large to be code."""
    for folder, _, files in walk(root, SKIPPED):
        for name in files:
            is_module = name.endswith(".py") and not name.startswith(("test_", "conftest"))
            if is_module and not _is_too_large(folder / name) and not hide(folder / name):
                yield folder / name


def _is_too_large(path: Path) -> bool:
    try:
        return path.stat().st_size > LARGEST
    except OSError:
        return False


def read_file(path: Path) -> bytes:
    """Returns a file's bytes; empty for what cannot be read, such as an editor's lock or another user's file."""
    try:
        return path.read_bytes()
    except OSError:
        return b""


def assigned_values(body: list[ast.stmt]) -> dict[str, ast.expr]:
    """Returns the last value of each name in a module or a class, also inside `if` and `try`."""
    values = dict[str, ast.expr]()
    for statement in _outer(body):
        if isinstance(statement, ast.Assign):
            for target in statement.targets:
                values |= _unpacked(target, statement.value)
        elif isinstance(statement, ast.AnnAssign) and isinstance(statement.target, ast.Name) and statement.value:
            values[statement.target.id] = statement.value
    return values


def _unpacked(target: ast.expr, value: ast.expr) -> dict[str, ast.expr]:
    """Returns the value of each name in `name = value` or `first, second = 1, 2`."""
    pairs = [(target, value)]
    if isinstance(target, ast.Tuple) and isinstance(value, ast.Tuple) and len(target.elts) == len(value.elts):
        pairs = list(zip(target.elts, value.elts, strict=True))
    return {name.id: item for name, item in pairs if isinstance(name, ast.Name)}


def _outer(body: list[ast.stmt]) -> Iterator[ast.stmt]:
    """Yields the statements, and those nested in blocks, but not those in functions, classes or `except`."""
    for statement in body:
        yield statement
        for inner in ("body", "orelse", "finalbody"):
            if not isinstance(statement, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef):
                yield from _outer(getattr(statement, inner, []))


def name_of(node: ast.expr | None) -> str:
    """Returns an expression's dotted name, such as `os.environ.get`; empty for what has no name."""
    if isinstance(node, ast.Name):
        return node.id
    if isinstance(node, ast.Attribute):
        return f"{name_of(node.value)}.{node.attr}"
    return ""


def text_of(node: ast.expr | None) -> str | None:
    return node.value if isinstance(node, ast.Constant) and isinstance(node.value, str) else None


def texts_in(node: ast.AST) -> tuple[str, ...]:
    """Returns every string in an expression."""
    return tuple(n.value for n in ast.walk(node) if isinstance(n, ast.Constant) and isinstance(n.value, str))


def argument(call: ast.Call, position: int, name: str) -> ast.expr | None:
    """Returns the argument that is given by this position or this name."""
    named = next((keyword.value for keyword in call.keywords if keyword.arg == name), None)
    return named or (call.args[position] if len(call.args) > position else None)


def origin(module: Module, name: str) -> tuple[str, str]:
    """Returns where an imported name comes from; `users.router` is `router` of the module `users`."""
    first, _, rest = name.partition(".")
    for node in module.nodes:
        if isinstance(node, ast.ImportFrom):
            for alias in node.names:
                if (alias.asname or alias.name) == first:
                    source = absolute(module, node)
                    return (f"{source}.{alias.name}", rest) if rest else (source, alias.name)
    return (module.name, name)


def absolute(module: Module, node: ast.ImportFrom) -> str:
    """Returns the absolute name of the module that an import names."""
    parts = module.name.split(".")
    is_package = module.path.name == "__init__.py"
    around = parts[: len(parts) - node.level + is_package] if node.level else []
    return ".".join((*around, *([node.module] if node.module else [])))
