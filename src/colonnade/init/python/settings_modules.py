"""The modules that a Django project has its settings in."""

from __future__ import annotations

import ast
from collections.abc import Iterable, Iterator
from pathlib import Path

from colonnade.init.python.sources import (
    DEVELOPERS,
    Module,
    absolute,
    argument,
    name_of,
    named_from,
    read_module,
    text_of,
)

SETTINGS = "DJANGO_SETTINGS_MODULE"
OF_EVERY_PROJECT = {"INSTALLED_APPS", "ROOT_URLCONF"}
PRODUCTION = ("production", "prod", "live", "deploy")


def settings_module(module: Module | None) -> str | None:
    """Returns the module that `os.environ.setdefault("DJANGO_SETTINGS_MODULE", …)` names."""
    for call in module.calls if module else ():
        if name_of(call.func).endswith("environ.setdefault") and text_of(argument(call, 0, "key")) == SETTINGS:
            return text_of(argument(call, 1, "default"))
    return None


def settings_beside(entry: Module, modules: Iterable[Module]) -> str | None:
    """Finds the settings beside the entry point, for a project that does not set DJANGO_SETTINGS_MODULE."""
    package = f"{entry.name.rpartition('.')[0]}.settings"
    names = {module.name for module in modules if module.name.startswith(package) and module.tree.body}
    candidates = (*(f"{package}.{name}" for name in PRODUCTION), package, f"{package}.base")
    return next((name for name in candidates if name in names), None)


def settings_for_servers(settings: str, modules: Iterable[Module]) -> str:
    """Returns the settings for production, if the project has them beside the settings that are named."""
    by_name = {module.name: module for module in modules}
    # A package can take everything from one of its modules.
    inner = list(_starred(by_name[settings])) if settings in by_name else []
    used = (path.rpartition(".") for path in (settings, *(path for path in inner if path.startswith(f"{settings}."))))
    packages = [package for package, _, name in used if name in DEVELOPERS]
    if settings in by_name and not inner and not by_name[settings].values.keys() & OF_EVERY_PROJECT:
        packages.append(settings)
    if settings.endswith((".base", ".common")):
        packages.append(settings.rpartition(".")[0])
    production = (f"{package}.{name}" for package in packages for name in PRODUCTION)
    return next((path for path in production if path in by_name), settings)


def source_folder(folder: Path, settings: str) -> Path:
    """Returns the folder with the project's packages, which is `src` for a project that is installed."""
    package = settings.partition(".")[0]
    return folder / "src" if (folder / "src" / package).is_dir() and not (folder / package).is_dir() else folder


def settings_chain(folder: Path, name: str) -> tuple[Module, ...]:
    """Returns the settings module and the modules that it takes everything from, the innermost first."""
    chain, names, folder = list[Module](), [name], source_folder(folder, name)
    while names:
        path = folder / names.pop().replace(".", "/")
        file = path / "__init__.py" if path.is_dir() else path.with_suffix(".py")
        module = read_module(folder, file) if file.is_file() else None
        if module and file not in [link.path for link in chain]:
            module = named_from(folder, module)
            chain.insert(0, module)
            names += _starred(module)
    return tuple(chain)


def _starred(module: Module) -> Iterator[str]:
    """Yields the absolute names of the modules that this module imports with `*`."""
    for node in module.nodes:
        if isinstance(node, ast.ImportFrom) and node.names[0].name == "*":
            yield absolute(module, node)
