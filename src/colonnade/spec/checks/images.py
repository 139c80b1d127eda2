"""What is wrong with an app that runs in an image, and with keys of images elsewhere."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path, PurePosixPath

from colonnade.spec.checks.problems import Problem
from colonnade.spec.paths import resolve
from colonnade.spec.tables.apps import AppTable
from colonnade.spec.toml.positions import Keys

SOURCES = ("dockerfile", "image")
OF_BUILD = ("target", "build_args", "build_secrets")
OF_IMAGE = ("entrypoint", "env_files", "writable")
REASONS = {
    "asgi": ("the image says how its program starts", "remove it, or replace the image's CMD with command"),
    "wsgi": ("the image says how its program starts", "remove it, or replace the image's CMD with command"),
    "server": ("the image says how its program starts", "remove it, or replace the image's CMD with command"),
    "python": ("an image has its own Python", "choose it with FROM in the Dockerfile"),
    "packages": ("an image does not see the server's packages", "write RUN apt-get install … in the Dockerfile"),
    "build": ("an image is built by its Dockerfile", "write RUN … there"),
    "collect": ("an image has its static files when it is built", "write RUN … in the Dockerfile"),
}
"""Keys that have no place beside an image: why, and what to do instead."""
SERVE_IT_YOURSELF = "nginx would not see the changes: remove static, so that the app serves these files"


def in_image(app: AppTable) -> bool:
    return any(getattr(app, source) is not None for source in SOURCES)


def problems(app: AppTable, keys: Keys, folder: Path) -> Iterator[Problem]:
    """Yields problems with the app's image, and with keys for images in an app that has none."""
    given = app.model_fields_set
    if app.port and (app.asgi or app.wsgi):
        text = f"has no effect with {'asgi' if app.asgi else 'wsgi'}: {app.server} gets its port from colonnade"
        yield Problem((*keys, "port"), text, "remove it", at_key=True)
    if not in_image(app):
        for key in (*OF_BUILD, "entrypoint", "env_files"):
            if key in given:
                yield Problem((*keys, key), "has no effect without an image", 'add dockerfile = "…"', at_key=True)
        yield from _absolute_folders(app, keys)
        yield from _writable_beside_code(app, keys)
        return
    if app.dockerfile is not None and app.image is not None:
        text = "both dockerfile and image: expected only one of them"
        yield Problem((*keys, "image"), text, "keep dockerfile to build the image here", at_key=True)
    for key, (reason, hint) in REASONS.items():
        if key in given:
            yield Problem((*keys, key), f"has no effect with an image: {reason}", hint, at_key=True)
    if app.dockerfile is None:
        for key in OF_BUILD:
            if key in given:
                text = "has no effect with image, which is built already"
                yield Problem((*keys, key), text, "remove it, or set dockerfile instead of image", at_key=True)
    elif not (resolve(app.path, folder) / app.dockerfile).is_file():
        hint = "the path is relative to the app's folder"
        yield Problem((*keys, "dockerfile"), f'there is no file "{app.dockerfile}"', hint)
    for i, path in enumerate(app.writable):
        if ".." in path.split("/"):
            yield Problem((*keys, "writable", i), "leads out of its folder", "write the path without ..")


def _named_folders(app: AppTable) -> dict[str, str]:
    """Returns the app's folders for static files, uploads and its disk, by key."""
    folders = {"static": app.static, "uploads": app.uploads.path if app.uploads else None}
    folders["disk"] = app.disk.path if app.disk else None
    return {key: path for key, path in folders.items() if path}


def _writable_beside_code(app: AppTable, keys: Keys) -> Iterator[Problem]:
    """Yields a problem for each writable folder that is outside the app's folder or overlaps another folder."""
    taken = [(key, PurePosixPath(path)) for key, path in _named_folders(app).items()]
    for i, path in enumerate(map(PurePosixPath, app.writable)):
        where = (*keys, "writable", i)
        if path.is_absolute() or ".." in path.parts or not path.parts:
            yield Problem(where, f"{path} is not below the app's folder", 'name a folder inside it, like "tmp"')
            continue
        for key, other in taken:
            if path.is_relative_to(other) or other.is_relative_to(path):
                hint = SERVE_IT_YOURSELF if key == "static" else "name a folder beside it"
                yield Problem(where, f'{path} overlaps "{other}" of {key}', hint)
        taken.append(("writable", path))


def _absolute_folders(app: AppTable, keys: Keys) -> Iterator[Problem]:
    """Yields a problem for each folder with an absolute path. Only an image has folders outside the app's."""
    for key, path in _named_folders(app).items():
        if PurePosixPath(path).is_absolute():
            hint = f'write it as it is inside the app, like "{PurePosixPath(path).name}"'
            yield Problem((*keys, key), f"{path} is outside of the app", hint)
