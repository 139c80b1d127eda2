"""Runs a release's migration, once: a unit of systemd that ends by itself, whether or not a deploy waits for it.

In the release's folder: `migrate.log`, what it printed; `migrated`, when it has succeeded. A second runner finds the
unit at work and waits for it instead of starting another. The answer comes early when the guard of the migration has
reported more than the caller has seen, or when the migration takes long and has printed more.
"""

from __future__ import annotations

import json
import os
import time
from collections.abc import Sequence
from contextlib import suppress
from typing import NotRequired, TypedDict

from colonnade.onhost.lib.answers import Document, Failed
from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.files import flush, remove
from colonnade.onhost.lib.systemd import shown_by_systemd
from colonnade.onhost.lib.transient_units import unit_command
from colonnade.onhost.lib.unit_names import migration_unit
from colonnade.onhost.steps.app_settings import choose_settings, pinned
from colonnade.onhost.steps.app_units import is_at_work
from colonnade.onhost.steps.release_state import IRREVERSIBLE, root_of, said_irreversible, text
from colonnade.onhost.steps.transient import start_logged
from colonnade.onhost.steps.waiting import operator_is_gone

PAUSE = 0.1
# Seconds before an answer with new output, and the most bytes in that answer.
OUTPUT_EVERY, MOST_OUTPUT = 2.0, 4000
# While the unit $1 runs, a log $2 of more than 64 MB loses all but its last MB and its word on a way back.
# It runs in a unit of its own, which outlives the agent, and the agent brings no files besides its modules.
SHORTEN = f"""
while sleep 1; [ -n "$(systemctl show -P Job "$1")" ]; do
    [ "$(stat -c %s "$2")" -gt {64 << 20} ] || continue
    kept=$(grep -am 1 '^{IRREVERSIBLE}' "$2"; tail -c 1M "$2")
    printf '%s\\n' "$kept" >"$2"
done
"""


class MigrateUnit(TypedDict):
    command: Sequence[str]
    properties: Sequence[str]
    guard: str
    """The unit that watches the migration's locks."""
    reports: str
    """The file that the guard writes."""


class NewOutput(TypedDict):
    text: str
    left_out: int
    """Bytes between what the caller has and this text."""
    end: int
    """The caller's next `shown`."""


class MigrationState(TypedDict):
    """While the migration runs, the state has only the guard's reports and the new output."""

    running: bool
    reports: list[Document]
    started: NotRequired[bool]
    done: NotRequired[bool]
    timed_out: NotRequired[bool]
    irreversible: NotRequired[bool]
    printed: NotRequired[str]
    output: NotRequired[NewOutput]


def run_migration(
    app: str,
    release: str,
    unit: MigrateUnit,
    start: bool,
    limit: int,
    seen: int,
    settings: str = "",
    shown: int = 0,
) -> MigrationState:
    """Starts the migration if asked to. Waits for its end, more than `seen` reports, or more than `shown` bytes."""
    name, folder = migration_unit(app), f"{root_of(app)}/releases/{release}"
    if not is_at_work(name) and start and not os.path.exists(f"{folder}/migrated"):
        chosen = choose_settings(app, release, settings)
        unit = {**unit, "properties": [pinned(app, line, release, chosen) for line in unit["properties"]]}
        begin(name, folder, unit, limit)
    log, waited = f"{folder}/migrate.log", 0.0
    while is_at_work(name):
        if waited >= OUTPUT_EVERY and (output := new_output(log, shown))["text"]:
            return {"running": True, "reports": reports(unit), "output": output}
        if len(events := reports(unit)) > seen:
            return {"running": True, "reports": events}
        if operator_is_gone():
            raise Failed("the operator has disconnected")
        time.sleep(PAUSE)
        waited += PAUSE
    ended = outcome(name, folder, unit)
    return {**ended, "output": new_output(log, shown)} if shown else ended


def new_output(log: str, shown: int) -> NewOutput:
    """Returns the end of what the log has after `shown` bytes."""
    with suppress(FileNotFoundError), open(log, "rb") as file:
        size = file.seek(0, os.SEEK_END)
        # SHORTEN may have cut the log.
        known = shown if shown <= size else 0
        begin = file.seek(max(known, size - MOST_OUTPUT))
        return {"text": file.read(size - begin).decode(errors="replace"), "left_out": begin - known, "end": size}
    return {"text": "", "left_out": 0, "end": shown}


def begin(name: str, folder: str, unit: MigrateUnit, limit: int) -> None:
    """Starts the migration in a transient unit, with its guard and an empty log."""
    log = f"{folder}/migrate.log"
    run(["systemctl", "stop", unit["guard"]])
    remove(unit["reports"])
    properties = [
        *unit["properties"],
        f"TimeoutStartSec={limit}",
        f"Wants={unit['guard']}",
        # Waits until the guard listens.
        f"ExecStartPre=+/usr/bin/systemctl start {unit['guard']}",
    ]
    start_logged(name, unit["command"], properties, log, f"{folder}/migrated", "the migration")
    run(unit_command("--expand-environment=no", "/bin/sh", "-c", SHORTEN, "sh", name, log))


def reports(unit: MigrateUnit) -> list[Document]:
    """Returns the events that the migration's guard has reported."""
    return [json.loads(line) for line in text(unit["reports"]).splitlines() if line.endswith("}")]


def outcome(name: str, folder: str, unit: MigrateUnit) -> MigrationState:
    """Stops the guard, and returns how the migration ended, with the end of its output."""
    # As it stops, the guard ends the migration's processes in PostgreSQL and writes its last report.
    run(["systemctl", "stop", unit["guard"]])
    events, log, mark = reports(unit), f"{folder}/migrate.log", f"{folder}/migrated"
    has_started = os.path.exists(log)
    # A command may ignore the error that a cancel causes, and exit with 0.
    if has_started and any(event["event"] == "cancelled" for event in events):
        remove(mark)
    flush(folder)
    done = os.path.exists(mark)
    return {
        "running": False,
        "started": has_started,
        "done": done,
        "timed_out": shown_by_systemd([name], "Result")[name].get("Result") == "timeout",
        "irreversible": done and said_irreversible(folder),
        "reports": events,
        "printed": text(log)[-4000:],
    }
