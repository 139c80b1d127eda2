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
from colonnade.onhost.shared import Failed, flush, reply, run
from colonnade.onhost.waiting import operator_is_gone

PAUSE = 0.1


def main(request: dict) -> None:
    unit = f"colonnade-migrate-{request['app']}.service"
    folder = f"{ROOT}/{request['app']}/releases/{request['release']}"
    try:
        if not active(unit) and request["start"] and not os.path.exists(f"{folder}/migrated"):
            begin(unit, folder, request)
        is_running = wait(unit, request)
        reply({"answer": {"running": is_running, "reports": reports(request), **outcome(folder)}})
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


def outcome(folder: str) -> dict:
    printed = text(f"{folder}/migrate.log")
    if done := os.path.exists(f"{folder}/migrated"):
        flush(folder)
    return {"done": done, "irreversible": done and said_irreversible(folder), "printed": printed[-4000:]}
