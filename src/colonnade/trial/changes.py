"""Notices that the spec or a file of an app has changed."""

from __future__ import annotations

import asyncio
import os
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path
from time import monotonic

from colonnade.build.front_end import copied_folder
from colonnade.build.ignore import is_environment
from colonnade.model.app import App
from colonnade.spec import Loaded

EVERY = 0.25
"""Seconds between two looks. In a large folder they take at most a fifth of the time."""
SKIPPED = (".colonnade", ".git", ".hg", ".jj", "__pycache__", "node_modules")
# What editors and tools write beside the files. A log may be that of `try` itself.
SCRATCH = ("~", ".swp", ".swx", "_cache", ".log", ".out")
BESIDE_SPEC = ("*.toml", "*.lock", "requirements*.txt")
"""The spec, its overlay, and the packages of an app in a folder below."""

Stamps = dict[str, tuple[int, int]]
"""The time of the last change and the size, by path."""


def own_files(app: App) -> list[str]:
    """Returns the relative paths of the files in the app's folder."""
    return [os.path.relpath(path, app.path) for path in _files(app, app.path)]


def stamps(spec: Loaded) -> Stamps:
    """Returns the stamps of the spec, the lab's secrets and the apps' files, but for those that get our own output."""
    beside = (str(path) for pattern in (spec.path.name, *BESIDE_SPEC) for path in spec.path.parent.glob(pattern))
    outputs, found = [os.fstat(descriptor) for descriptor in (1, 2)], {}
    of_apps = (path for app in spec.site.apps for path in _files(app, copied_folder(app)))
    for path in (*beside, str(spec.secrets_path), *of_apps):
        with suppress(OSError):
            status = os.stat(path)  # noqa: PTH116 - three times as fast, for thousands of files
            if not any(os.path.samestat(status, output) for output in outputs):
                found[path] = (status.st_mtime_ns, status.st_size)
    return found


async def wait_for_change(spec: Callable[[], Loaded], before: Stamps) -> None:
    """Returns once the stamps differ from `before` and stay the same: a checkout changes one file after the other.

    `spec` returns the spec as the round has read it, which may be after this call.
    """
    last, pause = before, EVERY
    while True:
        await asyncio.sleep(pause)
        began = monotonic()
        now = await asyncio.to_thread(stamps, spec())
        if now == last != before:
            return
        last, pause = now, max(EVERY, 4 * (monotonic() - began)) if now == before else EVERY / 2


def _files(app: App, root: Path) -> Iterator[str]:
    """Yields the files below `root`, without uploads, environments, skipped folders and scratch files."""
    uploads = app.path / app.uploads.path if app.uploads else None
    for folder, folders, names in os.walk(root):
        below = (Path(folder, name) for name in folders if name not in SKIPPED and not name.endswith(SCRATCH))
        folders[:] = [path.name for path in below if path != uploads and not is_environment(path)]
        yield from (f"{folder}/{name}" for name in names if not name.endswith(SCRATCH))
