"""Paths on the server, as the app's author knows them."""

from __future__ import annotations

import re

from colonnade.components.app.api import WRITABLE
from colonnade.model.app import App

IN_RELEASE = re.compile(r"/srv/colonnade/[^/]+/releases/[^/]+/app(?:/|$)")
IN_PACKAGES = re.compile(r"/srv/colonnade/[^/]+/releases/[^/]+/site/")
IN_UPLOADS = re.compile(r"/srv/colonnade/[^/]+/uploads/files(?=/|$)")
HOME = re.compile(r"/run/colonnade-home(?=/|$)")


def own_path(app: App, path: str, folder: str) -> str:
    """Returns the path as the spec would have it: relative to the app's folder, if it is in that folder.

    `folder` is the working directory, which stands for the app's folder in an image.
    """
    if app.uploads and (match := IN_UPLOADS.match(path)):
        return app.uploads.path + path[match.end() :]
    if match := HOME.match(path):
        return "$HOME" + path[match.end() :]
    if not app.image:
        path = path.removeprefix(f"{WRITABLE}/")
        if match := IN_PACKAGES.match(path):
            return "site-packages/" + path[match.end() :]
        return path[match.end() :] or "." if (match := IN_RELEASE.match(path)) else path
    path = path.removeprefix(WRITABLE)
    if app.uploads and is_below(path, app.uploads.path):
        return path
    return path.removeprefix(f"{folder}/")


def with_own_paths(line: str) -> str:
    """Returns a line of output without the release's folder, which differs from round to round."""
    return IN_PACKAGES.sub("site-packages/", IN_RELEASE.sub("", line))


def is_upload(app: App, path: str) -> bool:
    """Returns whether a result of `own_path` is in the app's uploads."""
    return app.uploads is not None and is_below(path, app.uploads.path)


def is_below(path: str, folder: str) -> bool:
    return path == folder or path.startswith(f"{folder}/")
