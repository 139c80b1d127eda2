"""`build`: what needs Node or the internet is made on the operator's computer, in a copy of the app's folder."""

from __future__ import annotations

import hashlib
import json
import os
import shutil
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.operations.deploy.build import ignore
from colonnade.operations.deploy.build.archive import Member, unpack
from colonnade.operations.deploy.build.cache import digests, link_or_copy, new_folder
from colonnade.operations.deploy.build.failed_output import shown
from colonnade.operations.deploy.build.private_files import VARIABLES
from colonnade.operations.deploy.build.source_tree import Source, read_source
from colonnade.operations.deploy.build.uploads import kept_folders

LIMIT = 1800
"""Seconds; to install the packages of a large front end takes minutes."""
NODE = "node_modules"


def built(app: App, source: Source, cache: Path, log: Callable[[str], None]) -> tuple[Path, tuple[Member, ...]]:
    """Runs `build`, and returns the app's folder and files with its output.

    The result is kept until the files or the command change.
    """
    if app.build is None:
        return app.path, source.members
    # Front ends read what they publish from .env.production and the like. The files themselves are not shipped.
    variables = tuple(
        Member(name, app.path / name) for name in source.private if VARIABLES.match(name.rpartition("/")[2])
    )
    path = cache / f"built-{_key(app, (*source.members, *variables))}"
    if not path.is_dir():
        log(f"{app.name}: {app.build}")
        _fill(app, source.members, variables, path)
    os.utime(path)
    return path, read_source(path, *kept_folders(app)).members


def _key(app: App, source: tuple[Member, ...]) -> str:
    return hashlib.sha256(json.dumps((digests(source), app.build)).encode()).hexdigest()[:16]


def _fill(app: App, source: tuple[Member, ...], variables: tuple[Member, ...], path: Path) -> None:
    """Runs `build` in a copy, so that the user's folder stays as it is."""
    with new_folder(path) as copy:
        unpack((*source, *variables), copy)
        if (rules := app.path / ignore.FILE).is_file():
            shutil.copy(rules, copy)
        # Not shipped, but needed here: `npm run build` alone is enough where they are installed.
        for packages in _package_folders(app.path, copy, source):
            # `npm ci` deletes them first: those of the copy, and not the user's.
            shutil.copytree(app.path / packages, copy / packages, symlinks=True, copy_function=link_or_copy)
        _run(app, copy)
        for packages in tuple(_package_folders(copy, copy, source)):
            shutil.rmtree(copy / packages)
        for member in variables:
            (copy / member.name).unlink(missing_ok=True)


def _package_folders(root: Path, copy: Path, source: tuple[Member, ...]) -> Iterator[Path]:
    """Yields each node_modules below `root` that is not shipped and whose parent the copy has too."""
    for folder, folders, _ in os.walk(root):
        directory = Path(folder).relative_to(root)
        if NODE in folders and not any(
            member.name.startswith(f"{(directory / NODE).as_posix()}/") for member in source
        ):
            yield directory / NODE
        folders[:] = [name for name in folders if name != NODE and (copy / directory / name).is_dir()]


def _run(app: App, folder: Path) -> None:
    """Runs `build` with the operator's own variables: front ends have registries and settings that only they know."""
    try:
        done = subprocess.run(
            ("/bin/sh", "-c", str(app.build)),
            cwd=folder,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            timeout=LIMIT,
            check=False,
        )
    except subprocess.TimeoutExpired as error:
        raise UserError(f"apps.{app.spec_name}.build", f"did not end within {LIMIT} s: {app.build}") from error
    if done.returncode:
        raise UserError(
            f"apps.{app.spec_name}.build",
            f"failed with status {done.returncode}: {app.build}",
            f"it runs in a copy of {app.path}: run it there yourself first",
            detail=shown(done.stdout.decode(errors="replace").splitlines()),
        )
