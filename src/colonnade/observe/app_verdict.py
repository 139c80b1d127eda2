"""Judges one app by what its developer may see: its programs, and what its visitors get. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from colonnade.model.app import App
from colonnade.observe.programs import Programs
from colonnade.observe.status import DEGRADED, DOWN, SERVING, UNKNOWN
from colonnade.observe.visitors.status_verdict import NEARLY_ALL, Visitors

UNHEALTHY = ("failed", "restarting", "stopped", "paused")


def judge_app(app: App, programs: Programs, visitors: Visitors | None, unseen: Sequence[str]) -> tuple[str, list[str]]:
    """Returns the verdict and its reasons. `unseen` has a line for each server that gave no answer."""
    failing = visitors.failing if visitors else None
    reasons = [f"{failing}, most of them {failing.paths[0]}"] if failing else []
    reasons += [*dict.fromkeys(_problems(app, programs)), *unseen]
    if failing and failing.share >= NEARLY_ALL:
        return DOWN, reasons
    if any(program["kind"] == "worker" and program["state"] == "running" for _, program in programs.listed):
        return DEGRADED if reasons else SERVING, reasons
    return (UNKNOWN, reasons) if unseen else (DOWN, ["no worker runs", *reasons])


def _problems(app: App, programs: Programs) -> Iterator[str]:
    """Yields a line for each program that does not run, and for each job whose last run has failed."""
    may_exit = {process.name for process in app.processes if not process.settle}
    for server, program in programs.listed:
        if program["state"] in UNHEALTHY and not (program["state"] == "restarting" and program["name"] in may_exit):
            yield f"{server}: {program['unit']}: {program['state']}"
        elif (program["failed"] or 0) > (program["succeeded"] or 0):
            yield f"the last run of {program['name']} has failed: colonnade logs --unit {program['unit']}"
