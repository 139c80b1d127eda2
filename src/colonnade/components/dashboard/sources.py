"""What the dashboard on a monitor is made of: its program, every module that this imports, and its page."""

from __future__ import annotations

from collections.abc import Mapping
from functools import cache

from colonnade.components.shared.programs import launched
from colonnade.model.resources import Archive, File
from colonnade.model.sources import ROOT, source_files

PROGRAM = "colonnade.observe.dashboard.monitor"
# Folders with the page's templates, styles and shapes.
PAGE = ("colonnade/observe/dashboard", "colonnade/observe/html")


@cache
def dashboard_program(path: str) -> tuple[Archive, File]:
    return launched(path, PROGRAM, sources())


def sources() -> Mapping[str, str]:
    """Returns the text of each file by its path, such as `colonnade/errors.py`."""
    page = (path for folder in PAGE for path in (ROOT / folder).rglob("*") if path.suffix not in (".py", ".pyc", ""))
    return source_files(PROGRAM) | {path.relative_to(ROOT).as_posix(): path.read_text() for path in page}
