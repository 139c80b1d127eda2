"""Folders that are made once and kept: packages, front ends, collected files."""

from __future__ import annotations

import os
import shutil
import tempfile
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path

from platformdirs import user_cache_path

from colonnade.build.archive import Member, digest


def default_cache() -> Path:
    return user_cache_path("colonnade") / "bundles"


@contextmanager
def new_folder(path: Path) -> Iterator[Path]:
    """Gives an empty folder to fill, and moves it to `path` at the end. An interruption leaves nothing there."""
    path.parent.mkdir(parents=True, exist_ok=True)
    half = Path(tempfile.mkdtemp(dir=path.parent, prefix="half-"))
    try:
        yield half
        # Another command may have been faster.
        if not path.is_dir():
            half.replace(path)
    finally:
        shutil.rmtree(half, ignore_errors=True)


def link_or_copy(source: str, target: str) -> None:
    """Gives a file a second name, which takes no room and no time. Between two disks it copies the file."""
    try:
        os.link(source, target)
    except OSError:
        shutil.copy2(source, target)


def digests(members: Iterable[Member]) -> list[tuple[str, bool, str]]:
    """Returns for each file its name, whether it is executable, and its SHA-256."""
    return [(m.name, m.executable, digest(m.read())) for m in members]
