"""What the dashboard on a monitor is made of: its program, every module that this imports, and its page."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from functools import cache
from pathlib import Path

import colonnade

PROGRAM = "colonnade.observe.dashboard.monitor"
# Folders with the page's templates, styles and shapes.
PAGE = ("observe/dashboard", "observe/html")
IMPORT = re.compile(r"^ *from (colonnade[\w.]*) import (?:\(([^)]*)\)|(.*))$", re.MULTILINE)


@cache
def sources() -> Mapping[str, str]:
    """Text by path, `colonnade/errors.py`."""
    root = Path(colonnade.__file__).parent
    page = (path for folder in PAGE for path in (root / folder).rglob("*") if path.suffix not in (".py", ".pyc", ""))
    paths = {*_modules(root.parent), *page}
    return {path.relative_to(root.parent).as_posix(): path.read_text() for path in sorted(paths)}


def _modules(root: Path) -> Iterable[Path]:
    """Files below `root`. Far faster than parsing them; a monitor's program that lacks one fails in the tests."""
    names, paths = [PROGRAM], dict[str, Path]()
    while names:
        name = names.pop()
        path = _path(root, name)
        if name in paths or path is None:
            continue
        paths[name] = path
        names += [name.rpartition(".")[0] or name]
        for module, several, single in IMPORT.findall(path.read_text()):
            names += [module, *(f"{module}.{item.strip()}" for item in (several or single).split(","))]
    return paths.values()


def _path(root: Path, module: str) -> Path | None:
    base = root.joinpath(*module.split("."))
    return next((path for path in (base.with_suffix(".py"), base / "__init__.py") if path.is_file()), None)
