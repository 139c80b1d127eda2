"""Finds an app's old copies: workers and processes that have been replaced, and still finish their work."""

from __future__ import annotations

import json
import re
from datetime import UTC, datetime
from functools import partial
from typing import NamedTuple

from colonnade.components.app.sandbox import root
from colonnade.model.app import App
from colonnade.model.probe import NO_FACTS, Output, Probe, ProbeFacts, Result, Status
from colonnade.model.scripts import shell_script
from colonnade.onhost.lib.unit_names import AppUnit, parse_unit

TIMED_OUT = "timeout 1 journalctl -q --since=-1d -o json --output-fields=UNIT _PID=1 UNIT_RESULT=timeout 2>/dev/null"
"""Prints the units that systemd has killed at a time limit. Only the journal outlasts an old copy's unit."""


class OldCopy(NamedTuple):
    unit: str
    since: int
    """Unix time at which it was replaced."""
    age: int
    """Seconds since then, by its server's clock."""


def old_copies_script(app: App) -> str:
    workers, processes = AppUnit(app.name, instance="").stem, AppUnit(app.name, "*", "[0-9]*").service
    return shell_script("components/app", "old-copies", ROOT=root(app), WORKER_PREFIX=workers, PROCESS_GLOB=processes)


def parse_old_copies(text: str) -> list[OldCopy]:
    """Reads the output of scripts/old-copies.sh, and returns the oldest copy first."""
    times = {name: int(seconds) for name, seconds in re.findall(r"(?m)^(\S+) (\d+)$", text)}
    copies = []
    for block in text.split("\n\n"):
        shown = dict(re.findall(r"(?m)^(\w+)=@?(.*)$", block))
        if shown.get("ActiveState") in ("active", "deactivating"):
            since = times.get(shown["Id"]) or int(shown["StateChangeTimestamp"])
            copies.append(OldCopy(shown["Id"], since, times["now"] - since))
    return sorted(copies, key=lambda copy: copy.since)


def describe_old_copy(server: str, unit: str, since: int) -> str:
    at = datetime.fromtimestamp(since, UTC).astimezone()
    return f"{unit} on {server} has been finishing its work since {at:%Y-%m-%d %H:%M}"


def old_copies_probe(app: App) -> Probe:
    script = old_copies_script(app)
    command = f"({script}\n) && {{ {TIMED_OUT} || true; }}" if app.processes else script
    return Probe("app", f"old copies of {app.spec_name}", command, partial(read_old_copies, app.name))


def read_old_copies(app: str, output: Output) -> Result:
    """Reads the probe of old copies. Old copies are a part of every deploy, so they leave the app healthy."""
    if output.code or not output.text.startswith("now "):
        return Status.UNKNOWN, "they cannot be listed", NO_FACTS
    copies = {copy.unit: copy.since for copy in parse_old_copies(output.text)}
    facts = ProbeFacts(old_copies=copies or None, killed_copies=_killed_copies(app, output.text) or None)
    return Status.OK, f"{len(copies)} still finishing" if copies else "none", facts


def _killed_copies(app: str, text: str) -> dict[str, int]:
    """Reads the output of TIMED_OUT, and returns the time of the last kill of each of the app's process units."""
    entries = map(json.loads, re.findall(r"(?m)^\{.*\}$", text))
    times = {entry["UNIT"]: int(entry["__REALTIME_TIMESTAMP"]) // 1_000_000 for entry in entries}
    return {unit: at for unit, at in times.items() if parse_unit(unit).app == app and parse_unit(unit).is_process}
