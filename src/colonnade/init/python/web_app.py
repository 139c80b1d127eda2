"""Flask, FastAPI and others: the variable or the function that is the application."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path, PurePosixPath
from posixpath import normpath

from colonnade.init import questions
from colonnade.init.declarations import Declaration, Doubt, Key, NewFile, Note
from colonnade.init.python.frameworks import (
    CLASS_NAMES,
    KINDS,
    entry_point,
    framework,
    naming,
    runs_when_imported,
    subclasses_in,
)
from colonnade.init.python.sources import Module, argument, name_of, text_of

MODULES = ("wsgi", "asgi", "main", "app", "application", "server", "run", "api", "__init__")
"""The names of modules that usually have the application, the most likely first."""
EXAMPLES = ("demo", "example", "sample", "playground")
DESTROYS = re.compile(r"(^|[._])(drop|empty|reset|truncate|wipe|seed)_(all|db|database|tables?|data)$")
NAMES = ("app", "application", "api", "server")
CALLER = "colonnade_app"


@dataclass(frozen=True, slots=True)
class Entry:
    """A variable or a factory function that may be the application."""

    module: Module
    name: str
    kind: str
    call: ast.Call
    """Where the framework's class is called."""
    home: Module
    """The module of that call."""
    parameters: tuple[str, ...] = ()
    """The parameters that a factory requires. The spec can only call a factory without parameters."""

    @property
    def rank(self) -> tuple[int, ...]:
        """Returns a sort key that puts the likeliest entry point first."""
        last = self.module.path.stem
        position = MODULES.index(last) if last in MODULES else len(MODULES)
        plain = self.name.removesuffix("()")
        return (
            bool(_destroys(self.module)) or last in EXAMPLES,
            bool(self.parameters),
            len(self.module.path.parts),
            self.name.endswith("()"),
            position,
            NAMES.index(plain) if plain in NAMES else len(NAMES),
        )


def find(modules: Sequence[Module]) -> list[Entry]:
    """Returns the project's applications, the most likely first."""
    modules = [module for module in modules if not module.configures_alembic]
    subclasses = subclasses_in(modules)
    makers = (*KINDS, *CLASS_NAMES, *subclasses)
    functions = sorted(_factories(naming(modules, makers), subclasses), key=lambda entry: not entry.parameters)
    factories = {entry.name: entry for entry in functions}
    callers = naming(modules, (*makers, *(name.removesuffix("()") for name in factories)), r"=[\s(]*[\w.]*")
    return sorted((*_variables(callers, factories, subclasses), *factories.values()), key=lambda entry: entry.rank)


def folder_of(root: Path, entry: Entry) -> str:
    """Returns the app's folder. Modules below src/ of an installed project are found from the project's folder too."""
    folder = entry.module.folder
    if folder.name == "src" and (folder.parent / "pyproject.toml").is_file():
        folder = folder.parent
    return folder.relative_to(root).as_posix()


def read(root: Path, entries: Sequence[Entry], path: str, module: str, *, is_started: bool) -> Iterator[Declaration]:
    """Yields the keys of the application in `module`, or else of the most likely application if nothing starts one."""
    entry = next((entry for entry in entries if entry.module.name == module or not is_started), None)
    if entry is None:
        return
    source = entry.module.path.relative_to(root).as_posix()
    if not is_started:
        yield from _read_start(entry, entries, path, source)
    if call := _destroys(entry.module):
        kind = KINDS[entry.kind]
        yield Doubt("process", kind, source, questions.destructive_start(f"{call}()", kind, "module:app"))
    if folder := _static_folder(entry, root / path):
        yield Key("setting", "static_folder", source, "static", folder)


def _read_start(entry: Entry, entries: Sequence[Entry], path: str, source: str) -> Iterator[Declaration]:
    """Yields the key that starts the application. A function with parameters gets a module that calls it."""
    module, name, kind = entry.module.name, entry.name, KINDS[entry.kind]
    if entry.parameters:
        function = name.removesuffix("()")
        call = f"{function}({', '.join(f'{parameter}=...' for parameter in entry.parameters)})"
        yield NewFile(str(PurePosixPath(path, f"{CALLER}.py")), f"from {module} import {function}\n\napp = {call}\n")
        yield Doubt("setting", name, source, questions.factory(call))
        module, name = CALLER, "app"
    yield Key("process", "web", source, kind, entry_point(kind, module, name))
    if entry.kind == "aiohttp" and runs_when_imported(entry.home):
        file = entry.home.path.name
        yield Note(f"{file} starts a server when imported: write `if __name__ == '__main__':` above run_app")
    if others := sorted({f"{other.module.name}:{other.name}" for other in entries if other.call is not entry.call}):
        yield Note(f"there are other applications, which may be meant: {', '.join(others[:3])}")


def _static_folder(entry: Entry, base: Path) -> str | None:
    """Returns the folder that Flask itself would serve at /static, relative to `base`."""
    stated = argument(entry.call, 9, "static_folder")
    name = text_of(stated) if stated else "static"
    if entry.kind not in ("APIFlask", "Flask") or name is None or argument(entry.call, 1, "static_url_path"):
        return None
    folder = Path(normpath(entry.home.path.parent / name))
    has_files = folder.is_dir() and any(folder.iterdir()) and folder.is_relative_to(base)
    return folder.relative_to(base).as_posix() if has_files else None


def _destroys(module: Module) -> str | None:
    """Returns a call that destroys data whenever the module is imported."""
    statements = (node for node in module.tree.body if isinstance(node, ast.Expr | ast.With | ast.Try))
    names = (name_of(node.func) for top in statements for node in ast.walk(top) if isinstance(node, ast.Call))
    return next((name for name in names if DESTROYS.search(name)), None)


def _variables(modules: Iterable[Module], factories: dict[str, Entry], subclasses: dict[str, str]) -> Iterator[Entry]:
    """Yields the applications in assignments like `app = Flask(__name__)` and `app = create_app()`."""
    for module in modules:
        for name, value in module.values.items():
            if isinstance(value, ast.Call):
                if kind := framework(module, value, subclasses):
                    yield Entry(module, name, kind, value, module)
                elif factory := factories.get(f"{name_of(value.func).rpartition('.')[2]}()"):
                    yield Entry(module, name, factory.kind, factory.call, factory.home)


def _factories(modules: Iterable[Module], subclasses: dict[str, str]) -> Iterator[Entry]:
    """Yields the functions that make an application; aiohttp's may be coroutines."""
    for module in modules:
        for function in (node for node in module.tree.body if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)):
            calls = (node for node in ast.walk(function) if isinstance(node, ast.Call))
            constructors = ((call, kind) for call in calls if (kind := framework(module, call, subclasses)))
            constructor, kind = next(constructors, (None, ""))
            if (
                constructor
                and (isinstance(function, ast.FunctionDef) or kind == "aiohttp")
                and any(isinstance(node, ast.Return) and node.value for node in ast.walk(function))
            ):
                yield Entry(module, f"{function.name}()", kind, constructor, module, _required(function.args))


def _required(parameters: ast.arguments) -> tuple[str, ...]:
    """Returns the names of the parameters that have no default."""
    positional = [*parameters.posonlyargs, *parameters.args]
    named = (name for name, default in zip(parameters.kwonlyargs, parameters.kw_defaults, strict=True) if not default)
    return tuple(name.arg for name in (*positional[: len(positional) - len(parameters.defaults)], *named))
