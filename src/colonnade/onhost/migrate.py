"""Runs a release's migration, once: a unit of systemd that ends by itself, whether or not a deploy waits for it.

In the release's folder: `migrate.log`, what it printed; `migrated`, when it has succeeded. A second runner finds the
unit at work and waits for it instead of starting another. The answer comes early when the guard of the migration has
reported more than the caller has seen.
"""

from __future__ import annotations

import json
import os
import time
from contextlib import suppress

from colonnade.onhost.release_state import ROOT, active, said_irreversible, text
from colonnade.onhost.shared import Failed, flush, reply, run, shown_by_systemd
from colonnade.onhost.waiting import operator_is_gone

PAUSE = 0.1


def main(request: dict) -> None:
    unit = f"colonnade-migrate-{request['app']}.service"
    folder = f"{ROOT}/{request['app']}/releases/{request['release']}"
    try:
        if not active(unit) and request["start"] and not os.path.exists(f"{folder}/migrated"):
            begin(unit, folder, request)
        if wait(unit, request):
            reply({"answer": {"running": True, "reports": reports(request)}})
        else:
            reply({"answer": {"running": False, **outcome(unit, folder, request)}})
    except Failed as failed:
        reply({"problem": failed.problem, "detail": failed.detail[-4000:]})


def begin(unit: str, folder: str, request: dict) -> None:
    log = f"{folder}/migrate.log"
    # It may hold whatever the app prints.
    os.close(os.open(log, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600))
    run(["systemctl", "reset-failed", unit])
    run(["systemctl", "stop", request["guard"]])
    with suppress(FileNotFoundError):
        os.unlink(request["reports"])
    properties = [
        *request["properties"],
        f"TimeoutStartSec={request['limit']}",
        f"Wants={request['guard']}",
        # Waits until the guard listens. With After= the unit would count as inactive meanwhile.
        f"ExecStartPre=+/usr/bin/systemctl start {request['guard']}",
        # The old release's workers serve here meanwhile.
        "Nice=10",
        f"StandardOutput=append:{log}",
        f"StandardError=append:{log}",
        # By the unit itself: the caller may have gone when it ends.
        f"ExecStartPost=+/usr/bin/touch {folder}/migrated",
    ]
    words = ["systemd-run", "--quiet", "--no-block", "--service-type=oneshot", f"--unit={unit}"]
    flags = [f"--property={value}" for value in properties]
    done = run([*words, "--expand-environment=no", *flags, *request["command"]])
    if done.returncode:
        raise Failed("the migration could not be started", done.stdout)


def reports(request: dict) -> list:
    return [json.loads(line) for line in text(request["reports"]).splitlines() if line.endswith("}")]


def wait(unit: str, request: dict) -> bool:
    """Whether it still runs."""
    while active(unit):
        if len(reports(request)) > request["seen"]:
            return True
        if operator_is_gone():
            raise Failed("the operator has disconnected")
        time.sleep(PAUSE)
    return False


def outcome(unit: str, folder: str, request: dict) -> dict:
    # As it stops, the guard ends the migration's processes in PostgreSQL and writes its last report.
    run(["systemctl", "stop", request["guard"]])
    events, log, mark = reports(request), f"{folder}/migrate.log", f"{folder}/migrated"
    has_started = os.path.exists(log)
    # A command may ignore the error that a cancel causes, and exit with 0.
    if has_started and any(event["event"] == "cancelled" for event in events):
        with suppress(FileNotFoundError):
            os.unlink(mark)
    flush(folder)
    done = os.path.exists(mark)
    return {
        "started": has_started,
        "done": done,
        "timed_out": shown_by_systemd([unit], "Result")[unit].get("Result") == "timeout",
        "irreversible": done and said_irreversible(folder),
        "reports": events,
        "printed": text(log)[-4000:],
    }
