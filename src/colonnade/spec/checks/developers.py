"""Checks that each developer's key means one person, with one set of rights, and that no such key leads to root."""

from __future__ import annotations

import re
from collections.abc import Iterator

from colonnade.model.app import App
from colonnade.model.site import Site
from colonnade.spec.checks.problems import Problem

SYSTEM_PATH = r"/(usr|lib|lib64)(/[\w+-][\w.+-]*)*/?"
LIBRARY = rf"{SYSTEM_PATH}|[\w.+-]+"
SAFE_VALUES = {
    "LD_LIBRARY_PATH": re.compile(rf"({SYSTEM_PATH})(:({SYSTEM_PATH}))*"),
    "LD_PRELOAD": re.compile(rf"({LIBRARY})([: ]({LIBRARY}))*"),
    "LD_AUDIT": re.compile(rf"({LIBRARY})(:({LIBRARY}))*"),
}
"""The variables with which any program loads code. An empty or relative path leads into the release."""


def problems(site: Site) -> Iterator[Problem]:
    """Yields the problems of developers and deploy keys."""
    yield from _shared_keys(site)
    for app in site.apps:
        if app.has_deploy_account:
            yield from _libraries_for_root(app)


def _libraries_for_root(app: App) -> Iterator[Problem]:
    """Yields the variables with which a release could choose code for the programs that a unit starts as root."""
    for name, value in app.env:
        if value and name in SAFE_VALUES and not SAFE_VALUES[name].fullmatch(value):
            text = "would let a developer or a deploy key run code as root: expected only paths below /usr or /lib"
            hint = f"set {name} in the app's command, or with ENV in its Dockerfile"
            yield Problem(("apps", app.spec_name, "env", name), text, hint)


def _shared_keys(site: Site) -> Iterator[Problem]:
    """Yields a problem for each key that has two names, or that is a deploy key of the same app too."""
    names: dict[str, str] = {}
    for app in site.apps:
        for developer in app.developers:
            keys = ("apps", app.spec_name, "developers", developer.name)
            first_name = names.setdefault(developer.ssh_key, developer.name)
            if first_name != developer.name:
                hint = "give each developer a key of their own, and the same name in all apps"
                yield Problem(keys, f"has the key of {first_name}", hint)
            if developer.ssh_key in app.deploy_keys:
                yield Problem(keys, "this key is among the app's deploy_keys too", "make another key for CI")
