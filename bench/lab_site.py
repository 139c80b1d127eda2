"""What the command takes: alone, and on a site that runs on this computer."""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Iterable
from functools import partial
from pathlib import Path
from time import monotonic, sleep
from typing import Any

from bench.command import best, colonnade, run
from bench.row import Row, at_most, skipped
from bench.single_server import slowest_read
from colonnade.cli.common.session import Session
from colonnade.spec import load

PATIENCE = 300
# Requests a second under which a deploy and a scaling are measured by default.
RATE = 200


def start_up(spec: Path) -> Iterable[Row]:
    """What every verb pays before it does its work."""
    done = best(lambda: colonnade("check", "-f", str(spec)))
    yield at_most("`check`, no server asked (processor)", done.cpu, 0.4, "s")


def running(spec: Path) -> Iterable[Row]:
    """No-change plan and apply, and the memory of the idle site."""
    if why := why_not(spec):
        yield skipped("plan, apply, memory", why)
        return
    machines = _machines(spec)
    for verb, words in (("plan", ("--exit-code",)), ("apply", ())):
        done = best(partial(colonnade, verb, "-f", str(spec), "-e", "lab", *words))
        name = f"`{verb}` with nothing to do, {len(machines)} servers"
        if done.code:
            yield skipped(name, (done.errors or done.output).strip().split("\n")[0])
        else:
            yield at_most(name, done.seconds, 1, "s", remark=f"{done.cpu:.2f} s of processor")
    yield _bare_logins(spec, machines)
    yield Row("  the slowest server alone", f"{slowest_read(spec):.2f} s to log in and read")
    memory = sum(machine["memory"] or 0 for machine in machines) / 1e9
    yield at_most(f"memory of the idle site, {len(machines)} machines", memory, 2, "GB")


def _bare_logins(spec: Path, machines: list[dict[str, Any]]) -> Row:
    """In the lab the servers' part of each login takes this computer's processors, too."""
    words = (sys.executable, "-m", "bench.bare_logins", str(load(spec, "lab").state))
    done = best(partial(run, *words, *(machine["address"] for machine in machines)))
    name = "  only logging in and starting Python"
    if done.code:
        return skipped(name, done.errors.strip().split("\n")[-1])
    return Row(name, f"{done.seconds:.2f} s, {done.cpu:.2f} s of processor")


def coming_up(spec: Path) -> Iterable[Row]:
    """From nothing running, the image cached, to the verdict `serving`."""
    if os.geteuid() != 0:
        yield skipped("`lab up`, nothing running to serving", "needs root")
        return
    colonnade("lab", "down", "-f", str(spec))
    began = monotonic()
    done = colonnade("lab", "up", "-f", str(spec))
    up = monotonic() - began
    name = "`lab up`, nothing running to serving"
    if done.code or not await_serving(spec):
        yield skipped(name, done.errors.strip().split("\n")[-1])
    else:
        yield at_most(name, monotonic() - began, 60, "s", 0, remark=f"the command alone {up:.0f} s")


def await_serving(spec: Path) -> bool:
    """False when the time is over."""
    deadline = monotonic() + PATIENCE
    while _status(spec).get("verdict") != "serving":
        if monotonic() > deadline:
            return False
        sleep(0.5)
    return True


def primary_of(session: Session) -> str:
    return str(_status(session.loaded.path)["primary"]["patroni"])


def why_not(spec: Path) -> str:
    """Why nothing can be measured on the site, or nothing."""
    if os.geteuid() != 0:
        return "the lab needs root"
    stopped = [machine["name"] for machine in _machines(spec) if machine["state"] != "running"]
    return f"{', '.join(stopped)} not running: colonnade lab up -f {spec}" if stopped else ""


def _machines(spec: Path) -> list[dict[str, Any]]:
    found: list[dict[str, Any]] = json.loads(colonnade("lab", "ps", "-f", str(spec), "-o", "json").output)
    return found


def _status(spec: Path) -> dict[str, Any]:
    output = colonnade("status", "-f", str(spec), "-e", "lab", "-o", "json").output
    return dict(json.loads(output or "{}"))
