"""Starts, lists and stops the commands of `exec --detach`. Each is a transient unit, with a record that outlives it."""

from __future__ import annotations

import glob
import json
import os
import re
import shutil
import time
from collections.abc import Sequence
from itertools import takewhile
from typing import Literal, TypedDict

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.files import write_atomically
from colonnade.onhost.lib.polling import wait_until
from colonnade.onhost.lib.transient_units import unit_command
from colonnade.onhost.lib.unit_names import detached_unit
from colonnade.onhost.steps.app_units import ask_to_stop, at_work
from colonnade.onhost.steps.release_state import loaded, text
from colonnade.onhost.steps.transient import property_flags

FOLDER = "/var/lib/colonnade-detached"
"""Has a folder for each unit, with the files `start.json`, `end` and `stopped_by`."""
BOOT_ID = "/proc/sys/kernel/random/boot_id"
TRANSIENT = "/run/systemd/transient"
# Seconds for which an ended command is listed, and for which a new command is watched: a wrong command fails at once.
LISTED_FOR, WATCHED_FOR = 3 * 86400, 2.0
PAUSE = 0.1
MOST_WORDS = 3
# Root runs this with the app's variables, so it has only the shell's own commands. systemd sets these three.
NOTE_END = (
    'echo $EXIT_CODE $EXIT_STATUS $SERVICE_RESULT >"$0"; '
    '[ "$EXIT_CODE" = exited ] && echo "ended with exit status $EXIT_STATUS" || echo "ended by signal $EXIT_STATUS"'
)


class Start(TypedDict):
    app: str
    release: str
    command: str
    """Without what may be secret."""
    who: str


class Detached(Start):
    name: str
    state: Literal["running", "exited", "killed", "out of memory", "interrupted", "unknown"]
    """`interrupted` if the server has crashed meanwhile; `unknown` if the end was not recorded, as on a full disk."""
    exit_status: int | None
    signal: str | None
    stopped_by: str | None
    started: float
    ended: float | None
    seconds: float | None
    """For which it runs, or ran."""


def public_words(command: Sequence[str]) -> str:
    """Returns the first words of the command, up to its first option or value: those may hold a password."""
    words = list(takewhile(re.compile(r"-m|[\w./][\w./-]{0,59}").fullmatch, command))[:MOST_WORDS]
    return " ".join([*words, "…"] if len(words) < len(command) else words)


def unit_files(app: str) -> list[str]:
    """Returns the files of the app's detached commands that run. Each file names a release and its settings."""
    return glob.glob(f"{TRANSIENT}/{detached_unit(app, '*').service}")


def start_detached(name: str, start: Start, command: Sequence[str], properties: Sequence[str]) -> Detached:
    """Starts the command, and returns its state after the first seconds."""
    for old in set(_names()) - {listed["name"] for listed in list_detached()}:
        if time.time() - os.stat(f"{FOLDER}/{old}").st_mtime > LISTED_FOR:
            shutil.rmtree(f"{FOLDER}/{old}", ignore_errors=True)
    folder = f"{FOLDER}/{name}"
    os.makedirs(folder, 0o700)
    write_atomically(f"{folder}/start.json", json.dumps({**start, "boot": text(BOOT_ID)}), 0o600)
    end_properties = (
        f"ExecStopPost=+/bin/sh -c '{NOTE_END}' {folder}/end",
        # A restart of the unit would run the command a second time.
        f"ConditionPathExists=!{folder}/end",
    )
    words = unit_command("--service-type=exec", f"--unit={name}", "--expand-environment=no")
    flags = [f"--description={start['command']}", *property_flags((*properties, *end_properties))]
    done = run([*words, *flags, "--", *command])
    if done.returncode and not os.path.exists(f"{folder}/end"):
        shutil.rmtree(folder)
        raise Failed("the command could not be started", done.stdout)
    has_ended = wait_until(lambda: not at_work([f"{name}.service"]), WATCHED_FOR, PAUSE)
    return _described(name, not has_ended)


def list_detached() -> list[Detached]:
    """Returns the commands that run or have ended lately, the oldest first."""
    names = [name for name in _names() if os.path.exists(f"{FOLDER}/{name}/start.json")]
    running = at_work([f"{name}.service" for name in names])
    commands = [_described(name, f"{name}.service" in running) for name in names]
    since = time.time() - LISTED_FOR
    recent = (
        command
        for command in commands
        if command["state"] == "running" or (command["ended"] or command["started"]) > since
    )
    return sorted(recent, key=lambda command: command["started"])


def stop_detached(name: str, who: str) -> None:
    """Sends the command SIGTERM. systemd kills what is left after the app's `drain`."""
    if name in _names() and at_work([f"{name}.service"]):
        write_atomically(f"{FOLDER}/{name}/stopped_by", who, 0o600)
        ask_to_stop([f"{name}.service"])


def _names() -> list[str]:
    """Returns the names of all recorded commands."""
    return [os.path.basename(path) for path in glob.glob(f"{FOLDER}/*")]


def _described(name: str, is_running: bool) -> Detached:
    """Returns a command's record, with its state and how it ended."""
    folder = f"{FOLDER}/{name}"
    start, end = loaded(f"{folder}/start.json") or {}, text(f"{folder}/end").split()
    code, status, result = end if len(end) == 3 and not is_running else ("", "", "")
    started = os.stat(f"{folder}/start.json").st_mtime
    ended = os.stat(f"{folder}/end").st_mtime if code else None
    described: Detached = {
        "name": name,
        "app": start["app"],
        "release": start["release"],
        "command": start["command"],
        "who": start["who"],
        "state": "running" if is_running else "unknown",
        "exit_status": int(status) if code == "exited" else None,
        "signal": status if code in ("killed", "dumped") else None,
        "stopped_by": text(f"{folder}/stopped_by") or None,
        "started": started,
        "ended": ended,
        "seconds": time.time() - started if is_running else ended and ended - started,
    }
    if result == "oom-kill":
        described["state"] = "out of memory"
    elif code:
        described["state"] = "exited" if code == "exited" else "killed"
    elif start.get("boot") != text(BOOT_ID):
        described["state"] = "interrupted"
    return described
