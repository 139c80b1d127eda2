"""Finds where a project keeps the files that its visitors upload."""

from __future__ import annotations

import ast
from collections.abc import Iterable, Iterator
from pathlib import Path
from posixpath import join, normpath

from colonnade.init.python.sources import (
    Module,
    argument,
    name_of,
    python_files,
    read_file,
    read_module,
    text_of,
)
from colonnade.spec.sqlite_files import sqlite_url

NAMES = ("UPLOAD_FOLDER", "UPLOAD_DIR", "MEDIA_ROOT")
BASE = "."
"""In place of what is computed, which is the project's folder in most projects."""


def uploads_folder(modules: Iterable[Module]) -> str | None:
    """Returns the folder for uploaded files below the app's; None if no setting names one, or it is outside."""
    folders = (path_of(value) for module in modules for value in _settings(module))
    return next((folder for path in folders if (folder := normpath(path)) != BASE and folder[0] not in "./"), None)


def unshared_uploads(root: Path) -> str | None:
    """Returns `uploads_folder` of the app in `root`, parsing only the files that may name it."""
    paths = [path for path in python_files(root) if any(name.encode() in read_file(path) for name in NAMES)]
    modules = [module for path in paths if (module := read_module(root, path))]
    is_elsewhere = any(text.startswith("storages.") for module in modules for text in module.texts)
    return None if is_elsewhere else uploads_folder(modules)


def sqlite_url_in_uploads(root: Path, folder: str) -> str | None:
    """Returns the URL of a SQLite database that the app's source keeps in this folder."""
    urls = (sqlite_url(read_file(path).decode(errors="replace"), folder) for path in python_files(root))
    return next((url for url in urls if url), None)


def _settings(module: Module) -> Iterator[ast.expr]:
    """Yields the values of the settings for uploads: `NAME = …`, `app.config["NAME"] = …`, `update(NAME=…)`."""
    yield from (value for name, value in module.values.items() if name in NAMES)
    for node in module.nodes:
        if isinstance(node, ast.Assign):
            for target in node.targets:
                if isinstance(target, ast.Subscript) and text_of(target.slice) in NAMES:
                    yield node.value
    yield from (keyword.value for call in module.calls for keyword in call.keywords if keyword.arg in NAMES)


def path_of(node: ast.expr | None) -> str:
    """Returns `./media` for `BASE_DIR / "media"`, `os.path.join(BASE_DIR, "media")`, `str(…)` and the like."""
    if (text := text_of(node)) is not None:
        return text
    if isinstance(node, ast.BinOp) and isinstance(node.op, ast.Div):
        return join(path_of(node.left), path_of(node.right))
    if isinstance(node, ast.BinOp) and isinstance(node.op, ast.Add):
        return path_of(node.left) + (text_of(node.right) or "")
    if isinstance(node, ast.Call) and name_of(node.func) in ("env", "env.str", "env.path", "config"):
        return path_of(argument(node, 1, "default"))
    if isinstance(node, ast.Call) and name_of(node.func).rpartition(".")[2] in ("join", "Path", "str", "joinpath"):
        return join(BASE, *(path_of(part) for part in node.args))
    if isinstance(node, ast.Call) and name_of(node.func).rpartition(".")[2] in ("get", "getenv"):
        return path_of(argument(node, 1, "default"))
    return BASE
