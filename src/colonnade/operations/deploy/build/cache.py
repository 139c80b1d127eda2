"""Folders that are made once and kept: packages, front ends, collected files."""

from __future__ import annotations

import hashlib
import os
import shutil
import tempfile
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path

from platformdirs import user_cache_path

from colonnade.operations.deploy.build.archive import Member


def default_cache() -> Path:
    return user_cache_path("colonnade") / "bundles"


@contextmanager
def new_folder(path: Path) -> Iterator[Path]:
    """An empty folder to fill. It gets its place at the end: an interruption never leaves half of one there."""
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
    """A second name takes no room and no time. Between two disks there is none."""
    try:
        os.link(source, target)
    except OSError:
        shutil.copy2(source, target)


def digests(members: Iterable[Member]) -> list[tuple[str, bool, str]]:
    """Name, whether it can be executed, and SHA-256 of each file."""
    return [(m.name, m.executable, hashlib.sha256(m.read()).hexdigest()) for m in members]
