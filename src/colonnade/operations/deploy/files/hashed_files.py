"""Decides whether an app serves hashed files itself, and which lines of the spec would let nginx keep them. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass
from pathlib import PurePosixPath

from colonnade.build.image_checks import PACKAGES
from colonnade.model.app import App

SUFFIXES = (".js", ".mjs", ".css")
# Seconds. An app that lets browsers keep a script for so long changes the script's name with its content.
LONG_LIFETIME = 30 * 86400

PageFiles = Mapping[str, str]
"""The URL paths of a page's scripts and stylesheets. Some have the Cache-Control of their answer."""


@dataclass(frozen=True, slots=True)
class HashedFolder:
    """A folder of a release whose files the app serves under names that change."""

    path: PurePosixPath
    url: PurePosixPath
    example: str
    """The URL path of a file that only one release has."""
    is_immutable: bool


def own_files(paths: Iterable[str]) -> list[PurePosixPath]:
    """Returns a release's files without those of packages, or none if no script or stylesheet is among them."""
    own = [PurePosixPath(path) for path in paths if PACKAGES.isdisjoint(path.split("/"))]
    return own if any(file.suffix in SUFFIXES for file in own) else []


def hashed_folder(before: PageFiles, after: PageFiles, files: Collection[PurePosixPath]) -> HashedFolder | None:
    """Returns the folder with hashed files that the page names after a deploy of a release with these files.

    The evidence is a long lifetime, or a file that the page named before the deploy and that the release lacks.
    The status of that file's answer would be no evidence: many apps answer any path with their front page.
    """
    names = {file.name for file in files}
    lost = [PurePosixPath(path) for path in before if path not in after and PurePosixPath(path).name not in names]
    for path, cache_control in after.items():
        if not (file := _file_at(PurePosixPath(path), files)):
            continue
        is_immutable = has_long_lifetime(cache_control)
        lost_beside = [str(old) for old in lost if old.parent == PurePosixPath(path).parent]
        if lost_beside or is_immutable:
            folder, url = _bundler_folder(file.parent, PurePosixPath(path).parent, files)
            return HashedFolder(folder, url, (*lost_beside, path)[0], is_immutable)
    return None


def has_long_lifetime(cache_control: str) -> bool:
    seconds = re.search(r"\bmax-age=(\d+)", cache_control)
    return bool(seconds and int(seconds[1]) >= LONG_LIFETIME)


def warning_lines(app: App, folder: HashedFolder) -> Iterator[str]:
    """Yields the warning, and the lines to paste into the spec."""
    yield (
        f"warning: {app.spec_name} serves files such as {folder.example} itself, and a worker has only those of its "
        "own release: during a deploy, and in tabs that stay open, pages miss their scripts"
    )
    if str(folder.url) == app.prefix or not folder.url.is_relative_to(app.prefix) or not folder.path.name:
        url = PurePosixPath(app.prefix, "assets")
        yield f"  try: let the bundler write them to a folder at {url}/, and name it in static and static_url"
        return
    yield f"  try: add these lines to [apps.{app.spec_name}], then colonnade deploy --apply"
    yield f'    static = "{folder.path}"'
    yield f'    static_url = "{folder.url}/"'
    if folder.is_immutable:
        yield "    static_immutable = true"


def _file_at(url: PurePosixPath, files: Iterable[PurePosixPath]) -> PurePosixPath | None:
    """Returns the file whose path ends most like the URL. A build may leave copies, of which any will do."""

    def rank(file: PurePosixPath) -> tuple[int, int]:
        shared = max(count for count in range(1, len(url.parts)) if file.parts[-count:] == url.parts[-count:])
        return shared, -len(file.parts)

    return max((file for file in files if file.name == url.name), key=rank, default=None)


def _bundler_folder(
    folder: PurePosixPath, url: PurePosixPath, files: Iterable[PurePosixPath]
) -> tuple[PurePosixPath, PurePosixPath]:
    """Returns the highest folder, and its URL, that has nothing but folders above the given folder.

    That includes the fonts and pictures beside `chunks/`. A folder with a file such as `version.json` has more than a
    bundler's output, and the app may have routes there.
    """
    with_files = {file.parent for file in files}
    while folder.name == url.name and folder.parent.name == url.parent.name != "" and folder.parent not in with_files:
        folder, url = folder.parent, url.parent
    return folder, url
