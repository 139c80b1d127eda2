"""The folder of uploaded files in a release: a link to where the app servers have them."""

from __future__ import annotations

import os
from collections.abc import Callable
from hashlib import sha256
from pathlib import Path, PurePosixPath

from colonnade.components.uploads.api import uploads_mount
from colonnade.model.app import App
from colonnade.operations.deploy.build.archive import Member


def linked(app: App, source: tuple[Member, ...]) -> tuple[Member, ...]:
    """Returns the app's tree with a link to the shared uploads in place of their folder on this computer."""
    if not app.uploads:
        return source
    return (*source, Member(app.uploads.path, b"", target=uploads_mount(app)))


def report_local_files(app: App, cache: Path, log: Callable[[str], None], workdir: str = "/") -> None:
    """Names the command that copies what the folder has on this computer. One deploy in a month does so.

    In an image, `workdir` is where the app's folder is.
    """
    top = PurePosixPath("/", workdir)
    if not app.uploads or not (top / app.uploads.path).is_relative_to(top):
        return
    path = (top / app.uploads.path).relative_to(top)
    folder = app.path / path
    reported = cache / f"reported-{sha256(str(folder).encode()).hexdigest()[:16]}"
    if has_files(folder) and not reported.exists():
        command = f"colonnade uploads import {os.path.relpath(folder)}"
        log(f"{app.name}: not shipped, since they are uploads: files in {path} (to copy them: {command})")
        cache.mkdir(parents=True, exist_ok=True)
        reported.touch()


def has_files(folder: Path) -> bool:
    """Besides those that keep the folder in a git checkout."""
    return any(name[0] != "." for _, _, names in os.walk(folder) for name in names)
