"""Notices that the spec or a file of an app has changed."""

from __future__ import annotations

import asyncio
import os
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path
from time import monotonic

from colonnade.model.app import App
from colonnade.operations.deploy.build.ignore import is_environment

EVERY = 0.25
"""Seconds between two looks. In a large folder they take at most a fifth of the time."""
SKIPPED = (".colonnade", ".git", ".hg", ".jj", "__pycache__", "node_modules")
# What editors and tools write beside the files.
SCRATCH = ("~", ".swp", ".swx", "_cache")

Stamps = dict[str, tuple[int, int]]
"""The time of the last change and the size, by path."""


def own_files(app: App) -> list[str]:
    """Returns the relative paths of the files in the app's folder."""
    return [os.path.relpath(path, app.path) for path in _files(app)]


def stamps(files: Iterable[Path], apps: Iterable[App]) -> Stamps:
    """Returns the stamps of these files, and of the files of the apps."""
    found = {}
    for path in (*map(str, files), *(path for app in apps for path in _files(app))):
        with suppress(OSError):
            status = os.stat(path)  # noqa: PTH116 - three times as fast, for thousands of files
            found[path] = (status.st_mtime_ns, status.st_size)
    return found


async def wait_for_change(files: Iterable[Path], apps: Iterable[App], before: Stamps) -> None:
    """Returns once the stamps differ from `before` and stay the same: a checkout changes one file after the other."""
    last, pause = before, EVERY
    while True:
        await asyncio.sleep(pause)
        began = monotonic()
        now = await asyncio.to_thread(stamps, files, apps)
        if now == last != before:
            return
        last, pause = now, max(EVERY, 4 * (monotonic() - began)) if now == before else EVERY / 2


def _files(app: App) -> Iterator[str]:
    uploads = app.path / app.uploads.path if app.uploads else None
    for folder, folders, names in os.walk(app.path):
        below = (Path(folder, name) for name in folders if name not in SKIPPED and not name.endswith(SCRATCH))
        folders[:] = [path.name for path in below if path != uploads and not is_environment(path)]
        yield from (f"{folder}/{name}" for name in names if not name.endswith(SCRATCH))
