"""Paths in a Django project's settings and routes that mean something else on a site."""

from __future__ import annotations

import ast
import re
from pathlib import Path

from colonnade.init import shared_questions
from colonnade.init.account import Risk
from colonnade.init.django_files import REPLACED, Settings
from colonnade.init.found_app import FoundApp
from colonnade.init.sources import Module, argument, name_of, text_of

WRITTEN = re.compile(r"\w*(STATE|LOG|CACHE|TE?MP|DATA|BACKUP|EXPORT|INDEX|LOCK)\w*_(FILE|PATH|DIR|ROOT)")


def review_static_files(app: FoundApp, settings: Settings, modules: tuple[Module, ...]) -> None:
    _review_static_folders(app, settings)
    _review_static_root(app, settings)
    for module in filter(_has_static_route, modules):
        question = "nginx answers all of /static/, so they are hidden. Can their files go into STATICFILES_DIRS?"
        app.account.declare("setting", "routes below /static/", settings.path_of(module)).ask(question, Risk.FAILURE)


def review_written_paths(app: FoundApp, settings: Settings) -> None:
    """Ask about paths in settings to which a package may write. What the project has there is only read."""
    for name in (name for name in settings.values if WRITTEN.fullmatch(name) and name not in REPLACED):
        path = _path(settings.values[name], settings, settings.module_of(name))
        if path and not path.exists():
            app.account.declare("volume", name, settings.source(name)).ask(shared_questions.FOLDER, Risk.FAILURE)


def _has_static_route(module: Module) -> bool:
    """Return whether the patterns that the module always has include a route for `static/`."""
    nodes = (
        node for statement in module.tree.body if isinstance(statement, ast.Assign) for node in ast.walk(statement)
    )
    calls = (node for node in nodes if isinstance(node, ast.Call) and name_of(node.func) in ("path", "re_path", "url"))
    return any(re.match(r"\^?static/", text_of(argument(call, 0, "route")) or "") for call in calls)


def _review_static_folders(app: FoundApp, settings: Settings) -> None:
    folders = settings.values.get("STATICFILES_DIRS")
    for node in folders.elts if isinstance(folders, ast.List | ast.Tuple) else ():
        folder = _path(node, settings, settings.module_of("STATICFILES_DIRS"))
        if folder and not folder.resolve().is_relative_to((settings.root / app.path).resolve()):
            question = f'it is outside of path = "{app.path}", so it is not shipped. Can it move there?'
            name = f"STATICFILES_DIRS {folder.name}"
            app.account.declare("setting", name, settings.source("STATICFILES_DIRS")).ask(question, Risk.FAILURE)


def _review_static_root(app: FoundApp, settings: Settings) -> None:
    """Ask about files in STATIC_ROOT.

    Some projects commit what collectstatic wrote, and not the files that it was built from.
    """
    node = settings.values.get("STATIC_ROOT")
    folder = node and _path(node, settings, settings.module_of("STATIC_ROOT"))
    if folder and folder.name != app.keys["static"] and any(folder.glob("[!.]*")):
        question = (
            f"{folder.name} has files, and the site collects into a new folder. Are some only there? "
            "Then name it in static, and delete collect and the STATIC_ROOT of colonnade_settings.py"
        )
        app.account.declare("setting", "STATIC_ROOT", settings.source("STATIC_ROOT")).ask(question, Risk.FAILURE)


def _path(node: ast.expr, settings: Settings, module: Module, depth: int = 0) -> Path | None:
    """Evaluate an expression of pathlib or os.path. Returns None for any other expression."""

    def inner(part: ast.expr, home: Module = module) -> Path | None:
        return _path(part, settings, home, depth + 1) if depth < 20 else None

    match node:
        case ast.Name(id="__file__"):
            return module.path
        case ast.Name(id=name) if name in settings.values:
            return inner(settings.values[name], settings.module_of(name))
        case ast.BinOp(left, ast.Div(), ast.Constant(str(part))):
            return (base := inner(left)) and base / part
        case ast.BinOp(left, ast.Add(), ast.Constant(str(part))) if part.startswith("/"):
            return (base := inner(left)) and base / part.lstrip("/")
        case ast.Attribute(value, "parent") | ast.Call(ast.Attribute(attr="dirname"), [value]):
            return (base := inner(value)) and base.parent
        case ast.Call(ast.Attribute(value, "resolve" | "absolute")):
            return inner(value)
        case ast.Call(function, [first, *parts]) if re.search(r"(Path|str|join|abspath|realpath)$", name_of(function)):
            return (base := inner(first)) and base.joinpath(*(text_of(part) or "" for part in parts))
    return None
