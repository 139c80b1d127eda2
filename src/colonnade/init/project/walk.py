"""Walks through the folders of a project that may have the app's own files."""

from __future__ import annotations

import os
from collections.abc import Collection, Iterator
from itertools import islice
from pathlib import Path

from colonnade.build.ignore import is_environment
from colonnade.init.project.private_files import is_private

SKIPPED = frozenset(
    {"node_modules", "site-packages", "tests", "test", "e2e", "docs", "examples", "migrations", "__pycache__"}
)
MOST_FILES = 3000
"""The most source files that init reads. A folder with more holds several projects."""
MOST_FOLDERS = 20_000


def walk(root: Path, skipped: Collection[str]) -> Iterator[tuple[Path, list[str], list[str]]]:
    """Walks like `os.walk`, without the `skipped` folders, hidden or private folders and virtual environments."""
    for name, folders, files in islice(os.walk(root), MOST_FOLDERS):
        folder = Path(name)
        visible = [folder / inner for inner in folders if inner not in skipped and inner[0] != "."]
        folders[:] = [path.name for path in visible if not (is_environment(path) or is_private(path))]
        yield folder, folders, files


def nearest(paths: Iterator[Path]) -> list[Path]:
    """Returns as many paths as init reads, those nearest to the root first."""
    return sorted(paths, key=lambda path: (len(path.parts), path))[:MOST_FILES]
