"""An app's release: its files and everything they import, in layers whose names follow from their content."""

from __future__ import annotations

import hashlib
import json
import shutil
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path

from colonnade.build import (
    front_end,
    ignore,
    interpreter,
    own_package,
    requirements,
    uploads,
    virtual_environment,
)
from colonnade.build import packages as dependencies
from colonnade.build import source_tree as tree
from colonnade.build import static_files as static
from colonnade.build.archive import Member
from colonnade.build.cache import default_cache, digests
from colonnade.build.image import build_image
from colonnade.build.layer import Layer, layer
from colonnade.build.pth_files import site_directory
from colonnade.build.pythons import Python, blaming_python, pythons_for
from colonnade.build.wheels import DEBIAN_13, Target
from colonnade.build.writable import with_writable
from colonnade.components.app.api import ROOT
from colonnade.model.app import App
from colonnade.model.plurals import first_few

KEPT = 30 * 86400
"""Seconds that an unused site (20 to 200 MB) stays in the cache."""
SHOWN = 5
"""Private files that the build names; `colonnade deploy -o json` names all."""


@dataclass(frozen=True, slots=True)
class Bundle:
    """What is sent to the servers: `app`, the source tree; `site`, the packages; `static`, what nginx serves.

    In place of the first two an app with an image has `root`, all files of the image. An app that has chosen its
    Python also has `python`. Each kind of app server has its own `site`, `python` or `root`.
    """

    release: str
    layers: tuple[Layer, ...]
    revision: str | None
    """The commit that was built, when the app's folder belongs to a git checkout."""
    requirements: tuple[str, ...]
    private: tuple[str, ...] = ()
    """Files of the app's folder that were left out because they look private."""

    def of(self, *kinds: str) -> tuple[Layer, ...]:
        return tuple(layer for layer in self.layers if layer.kind in kinds)


def build(
    app: App,
    log: Callable[[str], None],
    targets: tuple[Target, ...] = (DEBIAN_13,),
    *,
    cache: Path | None = None,
    secret: Callable[[str], str | None] = lambda name: None,
) -> Bundle:
    """Builds the app for each kind of app server, or finds it built: one release, whichever server it runs on.

    `secret` has values for the build of an image.
    """
    cache = cache or default_cache()
    if app.image:
        secrets = {name: secret(name) or "" for name in app.image.build_secrets}
        machines = dict.fromkeys(target.machine for target in targets)
        images = {machine: build_image(app, app.image, machine, cache, secrets, log) for machine in machines}
        return _in_image(app, images, cache)
    pythons = pythons_for(app, targets, cache, log)
    app_source = tree.read_source(app.path, *uploads.kept_folders(app))
    folder, source = front_end.built(app, app_source, cache, log)
    if app_source.private:
        log(f"{app.name}: {private_files_note(app_source.private)}")
    uploads.report_local_files(app, cache, log)
    assets = static.collect(app, folder, source) if app.collect is None else ()
    with blaming_python(app, pythons[0]):
        required = requirements.find(app.path, cache, pythons[0].target.python)
        if required.file is None:
            tree.check_entry(app, source, None)
        packages = [_packages(app, python, source, cache, log) for python in pythons]
    if required.loose:
        log(f"{required.origin} leaves versions open ({', '.join(required.loose[:5])}): a later build may differ")
    shipped = uploads.linked(app, source)
    versions = tuple(version for built in packages for version in built.versions)
    release = identity(app, shipped, versions, " ".join(built.python for built in packages))
    if app.collect is None:
        shipped = with_writable(app, shipped)
    _prune(cache)
    imported = (layer for built in packages for layer in built.layers)
    layers = (layer("app", shipped, own=app.python), *imported, layer("static", static.served(assets)))
    installed = tuple(dict.fromkeys(version for built in packages for version in built.installed))
    filled = tuple(layer for layer in layers if layer.parts)
    return Bundle(release, filled, _revision(app.path), installed, app_source.private)


@dataclass(frozen=True, slots=True)
class _Packages:
    """What the app imports, for one kind of app server."""

    layers: tuple[Layer, ...]
    """The packages, and the app's own interpreter if it has one."""
    python: str
    """The version of Debian's Python, or the name of that interpreter's layer."""
    installed: tuple[str, ...]
    versions: tuple[str, ...]
    """With the app's own, where it is a package."""


def _packages(
    app: App, python: Python, source: tuple[Member, ...], cache: Path, log: Callable[[str], None]
) -> _Packages:
    """Installs the app's packages, and returns their layers, with the interpreter's if the app brings its own."""
    target = python.target
    required = requirements.find(app.path, cache, target.python)
    path, installed = dependencies.Site(app, required, target, cache).install(log)
    project_package = own_package.install(app, required, target.python, source, cache, log)
    tree.check_entry(app, (*source, *project_package.members), path)
    members = own_package.with_packages(dependencies.members(path, app), project_package)
    members += site_directory(members, app.python or target.python)
    versions = (*installed, *project_package.versions)
    if python.build is None:
        return _Packages((layer("site", members, target.python, target.machine),), target.python, installed, versions)
    own = interpreter.interpreter_layer(app, python.build, cache, log)
    members, name = (*members, *interpreter.commands(app, own)), own.name
    if virtual_environment.is_used(app):
        members, name = (*members, *virtual_environment.files(app, own)), f"{name} venv"
    return _Packages((layer("site", members, machine=target.machine), own), name, installed, versions)


def _in_image(app: App, images: dict[str, tuple[Layer, ...]], cache: Path) -> Bundle:
    """Makes the bundle of an app with an image. Web servers get the static files of the first image."""
    _prune(cache)
    static = (layer for layer in next(iter(images.values())) if layer.kind != ROOT)
    roots = (replace(layer, machine=machine) for machine in images for layer in images[machine] if layer.kind == ROOT)
    layers = (*static, *roots)
    release = hashlib.sha256(" ".join(layer.name for layer in layers).encode()).hexdigest()[:12]
    return Bundle(release, layers, _revision(app.path), ())


def private_files_note(private: tuple[str, ...]) -> str:
    """Names the files that were left out in one line, however many there are."""
    return (
        f"not shipped, since they look private: {first_few(private, SHOWN)} (to ship one, add !NAME to {ignore.FILE})"
    )


def identity(app: App, source: tuple[Member, ...], installed: tuple[str, ...], python: str) -> str:
    """Returns 12 hexadecimal digits that change with any file of the app, any package, Python, or the runtime."""
    # What `collect` makes follows from these and, on the servers, from the same Python and packages.
    collects = (app.collect, app.env) if app.collect else ()
    parts = (digests(source), app.static, installed, python, collects, app.runtime, *app.writable)
    return hashlib.sha256(json.dumps(parts).encode()).hexdigest()[:12]


def _prune(cache: Path) -> None:
    """Deletes the cache's entries that were last modified more than KEPT seconds ago."""
    if not cache.is_dir():
        return
    for old in (path for path in cache.iterdir() if time.time() - path.stat().st_mtime > KEPT):
        shutil.rmtree(old) if old.is_dir() else old.unlink()


def _revision(folder: Path) -> str | None:
    """Returns what `git describe` calls the folder's commit, or None if git cannot say."""
    try:
        done = subprocess.run(
            ("git", "-C", str(folder), "describe", "--always", "--dirty", "--tags"),
            capture_output=True,
            text=True,
            check=True,
            timeout=20,
        )
    except (OSError, subprocess.SubprocessError):
        return None
    return done.stdout.strip() or None
