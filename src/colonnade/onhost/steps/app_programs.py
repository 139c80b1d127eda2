"""Lists the workers, processes and jobs that a server has of its apps. Changes nothing."""

from __future__ import annotations

import json
import os
import re
import time
from collections.abc import Iterator, Mapping, Sequence
from typing import Literal, TypedDict

from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.metrics import path_of
from colonnade.onhost.lib.systemd import shown_by_systemd
from colonnade.onhost.lib.unit_names import first_name, parse_unit, supervised_unit
from colonnade.onhost.steps.app_units import written_units
from colonnade.onhost.steps.background import pause_mark, processes_of
from colonnade.onhost.steps.release_state import text

PROPERTIES = "ActiveState,SubState,StatusText,ExecMainStartTimestampMonotonic,NRestarts,MemoryCurrent"
STATES = {"active": "running", "activating": "starting", "deactivating": "stopping", "inactive": "stopped"}
# What measure-jobs has read of the runs of all servers.
LAST_RUN = re.compile(r'(?m)^colonnade_job_(success|failure)_timestamp_seconds\{.*\bname="([^"]+)".*\} (\S+)$')


class Program(TypedDict):
    """One worker, one copy of a process, or a job. Times are seconds since 1970."""

    app: str
    kind: Literal["worker", "process", "job"]
    name: str
    """Empty for a worker."""
    unit: str
    state: str
    since: float | None
    restarts: int
    memory: int | None
    """Bytes."""
    succeeded: float | None
    """The last good run of a job, on any server."""
    failed: float | None
    next_run: float | None


def list_programs(apps: Sequence[str]) -> list[Program]:
    """Returns the programs of these apps."""
    services = [unit for app in apps for unit in written_units(app) if unit.endswith(".service")]
    supervised = [supervised_unit(unit) for unit in services if parse_unit(unit).is_process]
    shown = shown_by_systemd([*services, *supervised], PROPERTIES)
    # The unit of a process that was asked to end stays until the app's next change.
    wanted = {unit for app in apps for unit in processes_of(app)}
    services = [it for it in services if it in wanted or not (parse_unit(it).is_process and _has_ended(shown[it]))]
    timers = json.loads(run(["systemctl", "list-timers", "--all", "--output=json", "colonnade-*"]).stdout or "[]")
    next_runs = {timer["unit"].removesuffix(".timer"): timer["next"] / 1e6 for timer in timers if timer["next"]}
    metrics = "\n".join(text(path_of(f"jobs-{app}")) for app in apps)
    paused = [app for app in apps if os.path.exists(pause_mark(app))]
    return list(describe_units(services, shown, next_runs, metrics, paused, time.time() - time.monotonic()))


def describe_units(
    services: Sequence[str],
    shown: Mapping[str, Mapping[str, str]],
    next_runs: Mapping[str, float],
    metrics: str,
    paused: Sequence[str],
    boot: float,
) -> Iterator[Program]:
    """Yields a program for each service, except for an instance that has ended and has a successor."""
    last_runs = {(stem, result): float(moment) or None for result, stem, moment in LAST_RUN.findall(metrics)}
    at_work = {first_name(unit) for unit in services if not _has_ended(shown[unit])}
    for unit in services:
        parts, own = parse_unit(unit), shown[unit]
        if _has_ended(own) and first_name(unit) in at_work:
            continue
        state = _state(unit, own, is_paused=parts.app in paused)
        program = shown.get(supervised_unit(unit), {})
        # With `once`, the unit is only the supervisor of the program.
        values = program if program.get("ActiveState") == "active" else own
        runs = state in ("running", "starting", "stopping")
        yield Program(
            app=parts.app,
            kind="worker" if parts.is_worker else "process" if parts.is_process else "job",
            name=parts.name,
            unit=parts.stem,
            state=state,
            since=boot + int(values["ExecMainStartTimestampMonotonic"]) / 1e6 if runs else None,
            restarts=int(own["NRestarts"]),
            memory=int(values["MemoryCurrent"]) if runs and values["MemoryCurrent"].isdecimal() else None,
            succeeded=last_runs.get((parts.stem, "success")),
            failed=last_runs.get((parts.stem, "failure")),
            next_run=None if state == "paused" else next_runs.get(parts.stem),
        )


def _has_ended(values: Mapping[str, str]) -> bool:
    return values["ActiveState"] in ("inactive", "failed")


def _state(unit: str, values: Mapping[str, str], *, is_paused: bool) -> str:
    """Returns the unit's state in the words of `status`."""
    parts, state = parse_unit(unit), STATES.get(values["ActiveState"], values["ActiveState"])
    if is_paused and not parts.is_worker and state in ("stopped", "failed"):
        return "paused"
    if parts.instance is None:
        return "waiting" if state in ("stopped", "failed") else "running"
    if values["SubState"].startswith("auto-restart"):
        return "restarting"
    return "standing by" if state == "running" and parts.is_process and values["StatusText"] == "standby" else state
