"""The scripts and stylesheets that well-known bundlers write. nginx keeps them for an app that has no `static`."""

from __future__ import annotations

import re

from colonnade.model.app import App

FOLDER = "-"
"""Has these files in a release's static layer, each under the end of its URL."""
URL = r"/(?P<bundled>(?:_next/static|_app/immutable|_nuxt|_astro|assets)/.+\.(?:m?js|css))$"
"""A regular expression whose group is that end. An app may have any base path before it."""
# Vite's hash has eight characters, and Rails has hexadecimal digests.
HASH = r"(?:[\w-]{8}|[0-9a-f]{9,64})"
OUTPUTS = (
    (re.compile(r"(?:^|/)\.next/static/(.+)"), "_next/static/"),
    (re.compile(r"(?:^|/)(?:build|dist|out|client|public)/((?:_next/static|_app/immutable|_nuxt|_astro)/.+)"), ""),
    (re.compile(rf"(?:^|/)(?:build|dist|client|public)/(assets/.+-{HASH}\.\w+)$"), ""),
)
"""A path of the release, whose group follows the text in the file's URL."""
PACKAGES = re.compile(r"(?:^|/)(?:node_modules|vendor|site-packages|gems)/")


def keeps_bundled_files(app: App) -> bool:
    return not (app.static or app.private)


def kept_name(path: str) -> str | None:
    """Returns the name in the static layer of a file of the release, or None if no bundler wrote it for browsers."""
    for pattern, start in OUTPUTS:
        match = pattern.search(path)
        if match and not PACKAGES.search(path[: match.start(1)]) and re.match(URL, f"/{start}{match[1]}"):
            return f"{FOLDER}/{start}{match[1]}"
    return None
