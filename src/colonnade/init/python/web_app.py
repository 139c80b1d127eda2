"""Flask, FastAPI and others: the variable or the function that is the application."""

from __future__ import annotations

import ast
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from posixpath import normpath

from colonnade.init import questions
from colonnade.init.declarations import Declaration, Doubt, Key, Note
from colonnade.init.python.frameworks import (
    CLASS_NAMES,
    KINDS,
    framework,
    naming,
    subclasses_in,
)
from colonnade.init.python.sources import Module, argument, name_of, text_of

MODULES = ("wsgi", "asgi", "main", "app", "application", "server", "run", "api", "__init__")
"""The names of modules that usually have the application, the most likely first."""
EXAMPLES = ("demo", "example", "sample", "playground")
NAMES = ("app", "application", "api", "server")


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
    has_parameters: bool = False
    """Whether a factory requires arguments, which the spec cannot give it."""

    @property
    def rank(self) -> tuple[int, ...]:
        """Returns a sort key that puts the likeliest entry point first."""
        last = self.module.path.stem
        position = MODULES.index(last) if last in MODULES else len(MODULES)
        plain = self.name.removesuffix("()")
        return (
            last in EXAMPLES,
            self.has_parameters,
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
    functions = sorted(_factories(naming(modules, makers), subclasses), key=lambda entry: not entry.has_parameters)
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
        kind = KINDS[entry.kind]
        yield Key("process", "web", source, kind, f"{entry.module.name}:{entry.name}")
        if entry.has_parameters:
            yield Doubt("setting", entry.name, source, questions.factory(kind))
        if others := sorted({f"{other.module.name}:{other.name}" for other in entries if other.call is not entry.call}):
            yield Note(f"there are other applications, which may be meant: {', '.join(others[:3])}")
    if folder := _static_folder(entry, root / path):
        yield Key("setting", "static_folder", source, "static", folder)


def _static_folder(entry: Entry, base: Path) -> str | None:
    """Returns the folder that Flask itself would serve at /static, relative to `base`."""
    stated = argument(entry.call, 9, "static_folder")
    name = text_of(stated) if stated else "static"
    if entry.kind not in ("APIFlask", "Flask") or name is None or argument(entry.call, 1, "static_url_path"):
        return None
    folder = Path(normpath(entry.home.path.parent / name))
    has_files = folder.is_dir() and any(folder.iterdir()) and folder.is_relative_to(base)
    return folder.relative_to(base).as_posix() if has_files else None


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
    """Yields the functions that make an application."""
    for module in modules:
        for function in (node for node in module.tree.body if isinstance(node, ast.FunctionDef)):
            calls = (node for node in ast.walk(function) if isinstance(node, ast.Call))
            constructors = ((call, kind) for call in calls if (kind := framework(module, call, subclasses)))
            constructor, kind = next(constructors, (None, ""))
            if constructor and any(isinstance(node, ast.Return) and node.value for node in ast.walk(function)):
                parameters = function.args
                is_required = len(parameters.args) > len(parameters.defaults) or None in parameters.kw_defaults
                yield Entry(module, f"{function.name}()", kind, constructor, module, is_required)
