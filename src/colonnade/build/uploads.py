"""The folders that outlive a release, for uploaded files and the disk: links to where the app servers have them."""

from __future__ import annotations

import os
from collections.abc import Callable
from hashlib import sha256
from pathlib import Path, PurePosixPath

from colonnade.build.archive import Member
from colonnade.components.uploads.api import uploads_mount
from colonnade.model.app import App
from colonnade.model.app_disks import disk_files


def kept_folders(app: App) -> dict[str, str]:
    """Returns where each of these folders leads, by its path in the app."""
    uploads = {app.uploads.path: uploads_mount(app)} if app.uploads else {}
    return uploads | ({app.disk.path: disk_files(app)} if app.disk else {})


def linked(app: App, source: tuple[Member, ...]) -> tuple[Member, ...]:
    """Returns the app's tree with links in place of these folders on this computer."""
    return (*source, *(Member(path, b"", target=target) for path, target in kept_folders(app).items()))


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
    """Returns whether the folder has files. Hidden files do not count, since they keep the folder in a git checkout."""
    return any(name[0] != "." for _, _, names in os.walk(folder) for name in names)
