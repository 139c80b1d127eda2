"""Web frameworks, by the class of their applications."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterable, Mapping

from colonnade.init.python.sources import Module, name_of, origin

KINDS = {
    "APIFlask": "wsgi",
    "BlackSheep": "asgi",
    "Falcon": "wsgi",
    "Falcon ASGI": "asgi",
    "FastAPI": "asgi",
    "Flask": "wsgi",
    "Litestar": "asgi",
    "Quart": "asgi",
    "Starlette": "asgi",
}
"""The key of the spec that starts an app of each framework."""
CLASSES = {
    "blacksheep.Application": "BlackSheep",
    "blacksheep.server.Application": "BlackSheep",
    "falcon.API": "Falcon",
    "falcon.App": "Falcon",
    "falcon.asgi.App": "Falcon ASGI",
}
"""The framework of each application class that is not named after its framework."""
CLASS_NAMES = frozenset(name.rpartition(".")[2] for name in CLASSES)


def naming(modules: Iterable[Module], names: Iterable[str], before: str = "") -> list[Module]:
    """Returns the modules that may call one of these names, or derive a class from it, after the pattern `before`."""
    pattern = re.compile(rf"{before}\b(?:{'|'.join(names)})[(),]".encode())
    return [module for module in modules if pattern.search(module.text)]


def framework(module: Module, call: ast.Call, subclasses: Mapping[str, str]) -> str:
    """Returns the framework whose application the call makes; empty for other calls."""
    name = name_of(call.func)
    name = subclasses.get(name, name)
    last = name.rpartition(".")[2]
    if last in CLASS_NAMES:
        return CLASSES.get(".".join(origin(module, name))) or CLASSES.get(name, "")
    return last if last in KINDS else ""


def subclasses_in(modules: Iterable[Module]) -> dict[str, str]:
    """Returns the project's own classes of applications, with the framework's class that each derives from."""
    classes = (node for module in naming(modules, KINDS) for node in module.tree.body if isinstance(node, ast.ClassDef))
    bases = ((node.name, name_of(base).rpartition(".")[2]) for node in classes for base in node.bases)
    return {name: base for name, base in bases if base in KINDS}
