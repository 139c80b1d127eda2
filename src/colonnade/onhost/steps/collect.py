"""Runs a release's `collect` on an app server, in a unit that can write only to a copy of the app's folder.

The copy takes the place of the app's folder for that unit alone. Afterwards `collect/files` leads to the static folder
of the copy. `collect/beside` has a link to each other file that the command has written, and each new empty folder.
"""

from __future__ import annotations

import os
import pwd
import shutil
import time
from collections.abc import Iterator, Sequence
from typing import TypedDict

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.files import write_atomically
from colonnade.onhost.lib.opened_files import OpenedFiles
from colonnade.onhost.lib.unit_names import collection_unit
from colonnade.onhost.steps.app_units import is_at_work
from colonnade.onhost.steps.layers import is_inside
from colonnade.onhost.steps.release_state import root_of, text
from colonnade.onhost.steps.transient import start_logged
from colonnade.onhost.steps.waiting import operator_is_gone

PAUSE = 0.1
# The app's user reads the files from there; the others in it are root's alone.
READABLE = 0o755
# Seconds between two looks at how much there is.
MEASURE = 1.0
# Characters of its output: a hundred lines.
PRINTED = 10000


class CollectUnit(TypedDict):
    user: str
    static: str
    """Empty if the app has no static folder."""
    command: str
    variables: str
    properties: Sequence[str]


class Collected(TypedDict):
    done: bool
    bytes: int
    """Of the log, and of the files that are new or changed."""
    opened: list[str] | None
    """The app's files that the command has read; None if that is not known."""
    printed: str


def collect_static(app: str, release: str, unit: CollectUnit, limit: int, most: float) -> Collected:
    """Runs the command for at most `limit` seconds, and ends it when its files and its log have `most` bytes."""
    root, name = root_of(app), collection_unit(app)
    folder, source = f"{root}/collect", os.path.realpath(f"{root}/releases/{release}/app")
    try:
        run(["systemctl", "stop", name])
        copy_app(folder, source, unit)
        opened = OpenedFiles(f"{folder}/app")
        begin(name, folder, source, unit, limit)
        wait(name, folder, source, most, opened)
        done, made = os.path.exists(f"{folder}/done"), size(folder, source)
        link_output(folder, source, unit["static"])
    except OSError as error:
        raise Failed(str(error)) from error
    return {"done": done, "bytes": made, "opened": opened.paths(), "printed": text(f"{folder}/log")[-PRINTED:]}


def remove_collected(app: str) -> None:
    shutil.rmtree(f"{root_of(app)}/collect", ignore_errors=True)


def copy_app(folder: str, source: str, unit: CollectUnit) -> None:
    """Makes the copy that the app's user may change. Its files keep their times, so their bytecode stays valid."""
    copy = f"{folder}/app"
    shutil.rmtree(folder, ignore_errors=True)
    os.makedirs(folder)
    os.chmod(folder, READABLE)
    shutil.copytree(source, copy, symlinks=True)
    if not is_inside(f"{copy}/{unit['static']}", copy):
        raise Failed(f"{unit['static']!r} is a link that leads outside the release")
    os.makedirs(os.path.realpath(f"{copy}/{unit['static']}"), exist_ok=True)
    give(copy, unit["user"])


def give(folder: str, user: str) -> None:
    """Makes the user the owner of the folder and of everything in it."""
    account = pwd.getpwnam(user)
    for path, folders, files in os.walk(folder):
        for name in (path, *(f"{path}/{entry}" for entry in (*folders, *files))):
            os.lchown(name, account.pw_uid, account.pw_gid)


def begin(name: str, folder: str, source: str, unit: CollectUnit, limit: int) -> None:
    """Starts the `collect` command in a transient unit without a network."""
    write_atomically(f"{folder}/variables", unit["variables"], 0o600)
    properties = [
        *unit["properties"],
        f"EnvironmentFile={folder}/variables",
        f"BindPaths={folder}/app:{source}",
        # No database, no cache: it could change what the live release has there.
        "PrivateNetwork=true",
        f"TimeoutStartSec={limit}",
    ]
    start_logged(name, ("/bin/sh", "-c", unit["command"]), properties, f"{folder}/log", f"{folder}/done", "collect")


def wait(unit: str, folder: str, source: str, most: float, opened: OpenedFiles) -> None:
    """Waits for the unit's end. Kills it if it writes more than `most` bytes, and stops it if the operator is gone."""
    measured = time.monotonic()
    while is_at_work(unit):
        opened.read()
        if operator_is_gone():
            run(["systemctl", "stop", "--no-block", unit])
            raise Failed("the operator has disconnected")
        if time.monotonic() - measured > MEASURE:
            measured = time.monotonic()
            if size(folder, source) > most:
                run(["systemctl", "kill", "--signal=SIGKILL", unit])
        time.sleep(PAUSE)


def size(folder: str, source: str) -> int:
    """Returns the bytes that `collect` has written: its log and its files."""
    return os.path.getsize(f"{folder}/log") + sum(length for _, length in written_files(f"{folder}/app", source))


def written_files(copy: str, source: str) -> Iterator[tuple[str, int]]:
    """Yields the path and the size of each file and link of the copy that is new, or differs from the source's."""
    for parent, folders, files in os.walk(copy):
        links = (name for name in folders if os.path.islink(f"{parent}/{name}"))
        for path in (os.path.relpath(f"{parent}/{name}", copy) for name in (*files, *links)):
            if (state := _state(f"{copy}/{path}")) and state != _state(f"{source}/{path}"):
                yield path, state[0]


def _state(path: str) -> tuple[int, int, int] | None:
    """Returns a file's size, time of change and mode, or None if it does not exist."""
    try:
        status = os.lstat(path)
    except OSError:
        return None
    return status.st_size, status.st_mtime_ns, status.st_mode


def link_output(folder: str, source: str, static: str) -> None:
    """Makes the links `files` and `beside/…`. Only the app's user follows them, when it packs the output."""
    copy, beside = f"{folder}/app", f"{folder}/beside"
    served = os.path.realpath(f"{copy}/{static}")
    os.mkdir(beside)
    if static and os.path.isdir(served):
        os.symlink(served, f"{folder}/files")
    else:
        os.mkdir(f"{folder}/files")
        os.chmod(f"{folder}/files", READABLE)
    for path, _ in written_files(copy, source):
        target = f"{copy}/{path}"
        is_served = static and is_inside(os.path.dirname(target), served)
        # Not a socket, or a link that leads nowhere.
        if not is_served and (os.path.isfile(target) or os.path.isdir(target)):
            os.makedirs(os.path.dirname(f"{beside}/{path}"), exist_ok=True)
            os.symlink(target, f"{beside}/{path}")
    # Settings often make a folder when they are imported, which fails in a release that lacks it.
    for parent, folders, files in os.walk(copy):
        path = os.path.relpath(parent, copy)
        if not (folders or files or os.path.lexists(f"{source}/{path}") or (static and is_inside(parent, served))):
            os.makedirs(f"{beside}/{path}")
    for path, _, _ in os.walk(beside):
        os.chmod(path, READABLE)
