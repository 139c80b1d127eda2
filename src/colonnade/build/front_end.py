"""`build`: what needs Node or the internet is made on the operator's computer, in a copy of the app's folder."""

from __future__ import annotations

import hashlib
import json
import os
import re
import shutil
import signal
import subprocess
from collections.abc import Callable, Iterator
from contextlib import suppress
from contextvars import ContextVar
from dataclasses import dataclass, replace
from pathlib import Path, PurePosixPath
from time import monotonic

from colonnade.build import ignore
from colonnade.build.archive import Member, unpack
from colonnade.build.cache import digests, link_or_copy, new_folder
from colonnade.build.failed_output import shown
from colonnade.build.private_files import VARIABLES
from colonnade.build.project import project_folders
from colonnade.build.source_tree import Source, read_source
from colonnade.build.uploads import kept_folders
from colonnade.errors import UserError
from colonnade.model.app import App

LIMIT = 1800
"""Seconds; to install the packages of a large front end takes minutes."""
EVERY = 0.2
"""Seconds between two looks at whether a build is still wanted."""
NODE = "node_modules"
LEAVES_FOLDER = re.compile(r"\s*cd \.\.(?![^\s/;&])")
NOT_FOUND = 127
"""The shell's status for a program that is not installed."""

Built = tuple[Path, tuple[Member, ...]]
"""The app's folder and files, with the output of `build`."""
Builder = Callable[[App, Source, Path, Callable[[str], None]], Built]
builder: ContextVar[Builder] = ContextVar("builder")
"""Takes the place of `run_build`. `try` sets it, since a round may do with the output of an earlier round."""


def built(app: App, source: Source, cache: Path, log: Callable[[str], None]) -> Built:
    """Returns the app's folder and files with the output of `build`, if the app has that key."""
    if app.build is None:
        return app.path, source.members
    return builder.get(run_build)(app, source, cache, log)


def copied_folder(app: App) -> Path:
    """Returns the folder that `build` gets a copy of: the spec's if the command begins with `cd ..`, else the app's."""
    return [*project_folders(app.path)][-1] if LEAVES_FOLDER.match(app.build or "") else app.path


@dataclass(frozen=True)
class Workspace:
    """The files that `build` runs on, named from `root`."""

    root: Path
    inside: PurePosixPath
    """The way from there to the app's folder."""
    files: tuple[Member, ...]
    variables: tuple[Member, ...]
    """.env.production and the like. Front ends read what they publish from them, but they are not shipped."""

    @classmethod
    def of(cls, app: App, source: Source) -> Workspace:
        root = copied_folder(app)
        inside = PurePosixPath(app.path.relative_to(root).as_posix())
        beside = read_source(root, str(inside)) if inside.parts else Source((), ())
        files = (*beside.members, *(replace(member, name=str(inside / member.name)) for member in source.members))
        private = (*beside.private, *(str(inside / name) for name in source.private if not name.endswith("/")))
        variables = (Member(name, root / name) for name in private if VARIABLES.match(name.rpartition("/")[2]))
        return cls(root, inside, files, tuple(variables))


def run_build(
    app: App, source: Source, cache: Path, log: Callable[[str], None], is_wanted: Callable[[], bool] | None = None
) -> Built:
    """Runs `build`, unless its result is kept for these files and this command.

    Once `is_wanted` returns False, the command is killed with all that it has started.
    """
    workspace = Workspace.of(app, source)
    path = cache / f"built-{_key(app, workspace)}"
    if not path.is_dir():
        log(f"{app.name}: {app.build}")
        _fill(app, workspace, path, is_wanted)
    os.utime(path)
    return path / workspace.inside, read_source(path / workspace.inside, *kept_folders(app)).members


def _key(app: App, workspace: Workspace) -> str:
    parts = (digests((*workspace.files, *workspace.variables)), app.build, *workspace.inside.parts)
    return hashlib.sha256(json.dumps(parts).encode()).hexdigest()[:16]


def _fill(app: App, workspace: Workspace, path: Path, is_wanted: Callable[[], bool] | None) -> None:
    """Runs `build` in a copy, so that the user's folder stays as it is."""
    root, files = workspace.root, workspace.files
    with new_folder(path) as copy:
        unpack((*files, *workspace.variables), copy)
        (folder := copy / workspace.inside).mkdir(parents=True, exist_ok=True)
        if (rules := app.path / ignore.FILE).is_file():
            shutil.copy(rules, folder)
        # Not shipped, but needed here: `npm run build` alone is enough where they are installed.
        for packages in _package_folders(root, copy, files):
            # `npm ci` deletes them first: those of the copy, and not the user's.
            shutil.copytree(root / packages, copy / packages, symlinks=True, copy_function=link_or_copy)
        _run(app, folder, is_wanted)
        for packages in tuple(_package_folders(copy, copy, files)):
            shutil.rmtree(copy / packages)
        for member in workspace.variables:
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


def _run(app: App, folder: Path, is_wanted: Callable[[], bool] | None) -> None:
    """Runs `build` with the operator's own variables: front ends have registries and settings that only they know."""
    where, deadline = f"apps.{app.spec_name}.build", monotonic() + LIMIT
    with subprocess.Popen(
        ("/bin/sh", "-c", str(app.build)),
        cwd=folder,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        # Otherwise it stays with the terminal, whose Ctrl-C ends it.
        start_new_session=bool(is_wanted),
    ) as process:
        try:
            output = _output(process, lambda: monotonic() < deadline and (not is_wanted or is_wanted()))
        finally:
            if is_wanted and process.returncode is None:
                os.killpg(process.pid, signal.SIGKILL)
            process.kill()
    if output is None:
        how = "was cancelled" if monotonic() < deadline else f"did not end within {LIMIT} s"
        raise UserError(where, f"{how}: {app.build}")
    if process.returncode:
        hint = f"it runs in a copy of {app.path}: run it there yourself first"
        if process.returncode == NOT_FOUND:
            hint = "it runs on this computer, which lacks a program: install it, or let build begin with npm ci &&"
        detail = shown(output.decode(errors="replace").splitlines())
        raise UserError(where, f"failed with status {process.returncode}: {app.build}", hint, detail=detail)


def _output(process: subprocess.Popen[bytes], goes_on: Callable[[], bool]) -> bytes | None:
    """Waits for the process, and returns what it has printed. Returns None as soon as `goes_on` returns False."""
    while goes_on():
        with suppress(subprocess.TimeoutExpired):
            return process.communicate(timeout=EVERY)[0]
    return None
