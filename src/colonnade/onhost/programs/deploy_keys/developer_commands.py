"""Runs a developer's `exec` and `run-once`. Only the words of `exec` come from the developer, and run in a sandbox."""

from __future__ import annotations

import os
import re
import signal
import sys
from collections.abc import Sequence
from contextlib import suppress
from typing import NamedTuple

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.developer_keys import unit_mark
from colonnade.onhost.lib.unit_names import attached_unit
from colonnade.onhost.programs.deploy_keys.grant import Person
from colonnade.onhost.steps import detached
from colonnade.onhost.steps.detached import Detached, public_words
from colonnade.onhost.steps.events import write_event
from colonnade.onhost.steps.live_command import CommandUnit, LiveCommand, bind_to_live
from colonnade.onhost.steps.run_attached import attached_words, run_attached


class Command(NamedTuple):
    """A developer's command that has passed the checks."""

    app: str
    granted: CommandUnit
    person: Person
    words: Sequence[str]
    run: str
    """Joins the server's record of the command with the records that the developer's colonnade sends."""
    job: str = ""
    """For `run-once`. The granted unit then has the whole command."""


def run_attached_command(command: Command, *, terminal: bool) -> None:
    """Runs the command with this program's input and output, and exits with its status. The unit ends with it."""
    live, unit = _prepare(command), attached_unit(command.app, os.urandom(4).hex()).stem
    # systemd-run passes the client's terminal type on to the unit.
    if not re.fullmatch(r"[\w.+-]{1,64}", os.environ.get("TERM", ""), re.ASCII):
        os.environ["TERM"] = "dumb"
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGQUIT, signal.SIGTERM):
        signal.signal(number, lambda received, frame: sys.exit(128 + received))
    description = f"--description={command.job or public_words(command.words)}"
    try:
        run_attached(unit, *attached_words(unit, live["command"], live["properties"], description, terminal=terminal))
    finally:
        run(["systemctl", "stop", "--no-block", unit])


def start_detached_command(command: Command, name: str) -> Detached:
    """Starts the command as the unit `name`, and returns its state after the first seconds."""
    live = _prepare(command)
    start = detached.Start(
        app=command.app, release=live["release"], command=public_words(command.words), who=command.person.name
    )
    return detached.start_detached(name, start, live["command"], live["properties"])


def list_detached_commands(app: str) -> list[Detached]:
    return [command for command in detached.list_detached() if command["app"] == app]


def _prepare(command: Command) -> LiveCommand:
    """Records the command, whether or not the client does that too, and binds it to the live generation."""
    app, granted, person = command.app, command.granted, command.person
    # On a full disk the journal still has the event, and the command may be the repair.
    with suppress(Failed):
        text = f"run-once {command.job}" if command.job else f"exec -- {public_words(command.words)}"
        write_event(command.run, text, "", None, "", app, person.name)
    properties = (*granted["properties"], unit_mark(person.key))
    return bind_to_live(app, (*granted["start"], *command.words), properties, granted["reserve"])
