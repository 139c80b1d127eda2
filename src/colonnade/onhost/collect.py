"""Runs a release's `collect` on an app server, in a unit of its own that can write to one folder alone.

The folder takes the place of the static folder in the release: the command and the app see it there.
"""

from __future__ import annotations

import os
import shutil
import time

from colonnade.onhost.layers import is_inside
from colonnade.onhost.opened_files import OpenedFiles
from colonnade.onhost.release_state import ROOT, active, text
from colonnade.onhost.shared import Failed, reply, run, write_atomically
from colonnade.onhost.waiting import operator_is_gone

PAUSE = 0.1
# The app's user reads the files from there; the others in it are root's alone.
READABLE = 0o755
# Seconds between two looks at how much there is.
MEASURE = 1.0
# Characters of its output: a hundred lines.
PRINTED = 10000


def main(request: dict) -> None:
    root = f"{ROOT}/{request['app']}"
    try:
        reply({"answer": DO[request["op"]](root, request)})
    except Failed as failed:
        reply({"problem": failed.problem, "detail": failed.detail[-4000:]})
    except OSError as error:
        reply({"problem": str(error), "detail": ""})


def collect(root: str, request: dict) -> dict:
    unit = f"colonnade-collect-{request['app']}.service"
    folder, output_folder = f"{root}/collect", f"{root}/collect/files"
    run(["systemctl", "stop", unit])
    shutil.rmtree(folder, ignore_errors=True)
    os.makedirs(folder)
    os.chmod(folder, READABLE)
    opened = OpenedFiles(os.path.realpath(f"{root}/releases/{request['release']}/app"))
    begin(unit, root, request)
    finished = wait(unit, output_folder, request["most"], opened)
    return {**finished, "opened": opened.paths(), "printed": text(f"{folder}/log")[-PRINTED:]}


def begin(unit: str, root: str, request: dict) -> None:
    folder, output_folder = f"{root}/collect", f"{root}/collect/files"
    app = f"{root}/releases/{request['release']}/app"
    place = f"{app}/{request['static']}"

    def refuse_links_out(parent: str, names: list) -> tuple:
        for name in names:
            if not is_inside(f"{parent}/{name}", app):
                raise Failed(f"{os.path.relpath(f'{parent}/{name}', app)!r} is a link that leads outside the release")
        return ()

    refuse_links_out(app, [request["static"]])
    # What the release itself has there stays there.
    if os.path.isdir(place):
        shutil.copytree(place, output_folder, ignore=refuse_links_out)
    else:
        os.makedirs(place)
        os.mkdir(output_folder)
    give(output_folder, request["user"])
    write_atomically(f"{folder}/variables", request["variables"].encode(), 0o600)
    os.close(os.open(f"{folder}/log", os.O_WRONLY | os.O_CREAT, 0o600))
    properties = [
        *request["properties"],
        f"EnvironmentFile={folder}/variables",
        f"BindPaths={output_folder}:{place}",
        # No database, no cache: it could change what the live release has there.
        "PrivateNetwork=true",
        f"TimeoutStartSec={request['limit']}",
        "Nice=10",
        f"StandardOutput=append:{folder}/log",
        f"StandardError=append:{folder}/log",
        f"ExecStartPost=+/usr/bin/touch {folder}/done",
    ]
    run(["systemctl", "reset-failed", unit])
    words = ["systemd-run", "--quiet", "--no-block", "--service-type=oneshot", f"--unit={unit}"]
    flags = [f"--property={value}" for value in properties]
    done = run([*words, "--expand-environment=no", *flags, "/bin/sh", "-c", request["command"]])
    if done.returncode:
        raise Failed("collect could not be started", done.stdout)


def give(folder: str, user: str) -> None:
    for path, _, files in os.walk(folder):
        for name in (path, *(f"{path}/{file}" for file in files)):
            shutil.chown(name, user, user)


def wait(unit: str, output_folder: str, most: int, opened: OpenedFiles) -> dict:
    """Whether it succeeded, and how many bytes it made. It is ended when these are more than a release may have."""
    measured = time.monotonic()
    while active(unit):
        opened.read()
        if operator_is_gone():
            run(["systemctl", "stop", "--no-block", unit])
            raise Failed("the operator has disconnected")
        if time.monotonic() - measured > MEASURE:
            measured = time.monotonic()
            if size(output_folder) > most:
                run(["systemctl", "kill", "--signal=SIGKILL", unit])
        time.sleep(PAUSE)
    return {"done": os.path.exists(f"{os.path.dirname(output_folder)}/done"), "bytes": size(output_folder)}


def size(folder: str) -> int:
    paths = (f"{path}/{name}" for path, _, names in os.walk(folder) for name in names)
    return sum(os.lstat(path).st_size for path in paths if os.path.lexists(path))


def clear(root: str, request: dict) -> None:
    shutil.rmtree(f"{root}/collect", ignore_errors=True)


DO = {"collect": collect, "clear": clear}
