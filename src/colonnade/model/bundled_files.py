"""The scripts and stylesheets that a bundler writes for browsers. nginx keeps them for an app that has no `static`."""

from __future__ import annotations

import re
from collections.abc import Collection
from posixpath import basename, dirname

from colonnade.model.app import App

FOLDER = "-"
"""Has these files in a release's static layer, each under the end of its URL."""
SUFFIX = r"\.(?:m?js|css)"
# A hash is hexadecimal, or has eight characters of which two or more are capitals or digits.
HASHED_NAME = (
    r"(?:(?:[^/]*[.-])?[0-9a-f]{8,64}|[^/]*[.-](?=(?:[a-z_-]*[A-Z0-9]){2})[\w-]{8})(?:\.(?:chunk|bundle|min))?" + SUFFIX
)
"""Such a name identifies the file, in whichever folder and at whichever URL."""
ONLY_HASHED = "(?:_next/static|_app/immutable|_nuxt|_astro)/"
"""Folders in URLs whose files never change, whatever their names."""
URL = rf"/(?P<bundled>{HASHED_NAME}|(?:{ONLY_HASHED}|assets/)(?!(?:.*/)?{HASHED_NAME}$).+{SUFFIX})$"
"""A regular expression whose group is that end. An app may have any base path before it."""

OUTPUTS = (
    (re.compile(r"(?:^|/)\.next/static/(.+)"), "_next/static/"),
    (re.compile(rf"(?:^|/)(?:build|dist|out|client|public)/({ONLY_HASHED}.+)"), ""),
    (re.compile(r"(?:^|/)(?:build|dist|client|public)/(assets/.+-(?:[\w-]{8}|[0-9a-f]{9,64})\.\w+)$"), ""),
)
"""Where well-known bundlers write: a path of the release, whose group follows the text in the file's URL."""
PACKAGES = re.compile(r"(?:^|/)(?:node_modules|vendor|site-packages|dist-packages|gems)/")
FOR_BROWSERS = frozenset(("public", "static", "staticfiles", "client", "browser", "www", "wwwroot"))
FOR_SERVERS = frozenset(("server", "ssr"))
OF_PAGES = re.compile(r"(?:\.html|\.css|manifest[^/]*\.json|/js/[^/]+)$")
"""A file that shows that its folder is for browsers."""


def keeps_bundled_files(app: App) -> bool:
    return not (app.static or app.private)


def kept_names(paths: Collection[str]) -> dict[str, str]:
    """Returns the name in the static layer of each file of the release that a bundler has written for browsers."""
    folders_of_pages = {dirname(path) for path in paths if OF_PAGES.search(path)}
    scripts = (path for path in paths if path.endswith((".js", ".mjs", ".css")))
    urls = {path: _known_url(path) or _public_name(path, folders_of_pages) for path in scripts}
    return {path: f"{FOLDER}/{match['bundled']}" for path, url in urls.items() if (match := re.search(URL, f"/{url}"))}


def _known_url(path: str) -> str:
    """Returns the end of the URL of a well-known bundler's file, or nothing."""
    for pattern, start in OUTPUTS:
        if (match := pattern.search(path)) and not PACKAGES.search(path[: match.start(1)]):
            return start + match[1]
    return ""


def _public_name(path: str, folders_of_pages: Collection[str]) -> str:
    """Returns the file's name if its folder is for browsers, or nothing. The innermost known folder name decides."""
    known = [name for name in path.split("/") if name in FOR_BROWSERS or name in FOR_SERVERS]
    is_public = known[-1] in FOR_BROWSERS if known else dirname(path) in folders_of_pages
    return basename(path) if is_public and not PACKAGES.search(path) else ""
