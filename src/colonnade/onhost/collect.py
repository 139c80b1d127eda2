"""Runs a release's `collect` on an app server, in a unit of its own that can write to one folder alone.

The folder takes the place of the static folder in the release: the command and the app see it there.
"""

from __future__ import annotations

import os
import shutil
import time
from collections.abc import Sequence
from typing import TypedDict

from colonnade.onhost.layers import is_inside
from colonnade.onhost.opened_files import OpenedFiles
from colonnade.onhost.release_state import active, root_of, text
from colonnade.onhost.shared import Failed, run, write_atomically
from colonnade.onhost.waiting import operator_is_gone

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
    command: str
    variables: str
    properties: Sequence[str]


class Collected(TypedDict):
    done: bool
    bytes: int
    opened: list[str] | None
    """The app's files that the command has read; None if that is not known."""
    printed: str


def collect_static(app: str, release: str, unit: CollectUnit, limit: int, most: float) -> Collected:
    """Runs the command for at most `limit` seconds, and ends it when its files and its log have `most` bytes."""
    root, name = root_of(app), f"colonnade-collect-{app}.service"
    folder = f"{root}/collect"
    try:
        run(["systemctl", "stop", name])
        shutil.rmtree(folder, ignore_errors=True)
        os.makedirs(folder)
        os.chmod(folder, READABLE)
        opened = OpenedFiles(os.path.realpath(f"{root}/releases/{release}/app"))
        begin(name, root, release, unit, limit)
        wait(name, folder, most, opened)
        done, made = os.path.exists(f"{folder}/done"), size(folder)
    except OSError as error:
        raise Failed(str(error)) from error
    return {"done": done, "bytes": made, "opened": opened.paths(), "printed": text(f"{folder}/log")[-PRINTED:]}


def remove_collected(app: str) -> None:
    shutil.rmtree(f"{root_of(app)}/collect", ignore_errors=True)


def begin(name: str, root: str, release: str, unit: CollectUnit, limit: int) -> None:
    folder, output_folder = f"{root}/collect", f"{root}/collect/files"
    app = f"{root}/releases/{release}/app"
    place = f"{app}/{unit['static']}"

    def refuse_links_out(parent: str, entries: list[str]) -> tuple[()]:
        for entry in entries:
            if not is_inside(f"{parent}/{entry}", app):
                raise Failed(f"{os.path.relpath(f'{parent}/{entry}', app)!r} is a link that leads outside the release")
        return ()

    refuse_links_out(app, [unit["static"]])
    # What the release itself has there stays there.
    if os.path.isdir(place):
        shutil.copytree(place, output_folder, ignore=refuse_links_out)
    else:
        os.makedirs(place)
        os.mkdir(output_folder)
    give(output_folder, unit["user"])
    write_atomically(f"{folder}/variables", unit["variables"].encode(), 0o600)
    os.close(os.open(f"{folder}/log", os.O_WRONLY | os.O_CREAT, 0o600))
    properties = [
        *unit["properties"],
        f"EnvironmentFile={folder}/variables",
        f"BindPaths={output_folder}:{place}",
        # No database, no cache: it could change what the live release has there.
        "PrivateNetwork=true",
        f"TimeoutStartSec={limit}",
        "Nice=10",
        f"StandardOutput=append:{folder}/log",
        f"StandardError=append:{folder}/log",
        f"ExecStartPost=+/usr/bin/touch {folder}/done",
    ]
    run(["systemctl", "reset-failed", name])
    words = ["systemd-run", "--quiet", "--no-block", "--service-type=oneshot", f"--unit={name}"]
    flags = [f"--property={value}" for value in properties]
    done = run([*words, "--expand-environment=no", *flags, "/bin/sh", "-c", unit["command"]])
    if done.returncode:
        raise Failed("collect could not be started", done.stdout)


def give(folder: str, user: str) -> None:
    for path, _, files in os.walk(folder):
        for name in (path, *(f"{path}/{file}" for file in files)):
            shutil.chown(name, user, user)


def wait(unit: str, folder: str, most: float, opened: OpenedFiles) -> None:
    measured = time.monotonic()
    while active(unit):
        opened.read()
        if operator_is_gone():
            run(["systemctl", "stop", "--no-block", unit])
            raise Failed("the operator has disconnected")
        if time.monotonic() - measured > MEASURE:
            measured = time.monotonic()
            if size(folder) > most:
                run(["systemctl", "kill", "--signal=SIGKILL", unit])
        time.sleep(PAUSE)


def size(folder: str) -> int:
    paths = (f"{path}/{name}" for path, _, names in os.walk(folder) for name in names)
    return sum(os.lstat(path).st_size for path in paths if os.path.lexists(path))
