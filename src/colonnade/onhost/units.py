"""Starts, reloads and stops units of systemd, and waits until they are ready."""

from __future__ import annotations

import os
import time
from collections.abc import Iterable
from contextlib import suppress
from itertools import takewhile

from colonnade.onhost.shared import Failed, reply, require, run, shell, unit_states
from colonnade.onhost.waiting import operator_is_gone

DAEMON_RELOAD = ["systemctl", "daemon-reload"]
# Seconds between two looks at the progress of long work.
PROGRESS_EVERY = 2
CGROUPS = "/sys/fs/cgroup"
RESOURCES = {"cpu": "a processor", "io": "the disk", "memory": "memory"}
# A unit that waits for one of them for this share of its time, in percent, is slow and not broken.
STARVED = 50
# Its wait has an end all the same, after so many seconds: a broken unit on a busy server looks alike.
STARVED_SECONDS = 900


class NotReady(Failed):
    """A unit does not serve in time."""


class Systemd:
    """Reads its files anew once for all that is changed before the next unit starts: to read them is most of what a
    first apply costs a server."""

    def __init__(self) -> None:
        self._unread = False
        self._enabled: set[str] = set()

    def before(self, steps: list[dict]) -> None:
        """The first of these comes next: a unit is enabled, those that follow it too, and known as it is now."""
        if steps[0]["op"] != "files":
            self._enable(takewhile(lambda step: step["op"] == "unit", steps))
            self._read()

    def after(self, steps: list[dict]) -> None:
        """The first of these is done."""
        if steps[0]["op"] == "files":
            self._unread = self._unread or any(f["path"].startswith("/etc/systemd/system/") for f in steps[0]["files"])
        if len(steps) == 1:
            self._read()

    def end(self) -> None:
        """After a failed step too: systemd reads the files of the steps before it."""
        if self._unread:
            run(DAEMON_RELOAD)

    def _enable(self, steps: Iterable[dict]) -> None:
        names = {step["name"] for step in steps if step["action"] != "stop" and step["enable"]} - self._enabled
        missing = sorted(name for name, state in unit_states(sorted(names)).items() if state[1] != "enabled")
        if missing:
            # Debian's units need no init script brought in line with them, which takes perl a third of a second.
            quick = {**os.environ, "SYSTEMCTL_SKIP_SYSV": "1"}
            require(["systemctl", "-q", "--no-reload", "enable", *missing], env=quick)
            self._unread = True
        self._enabled |= names

    def _read(self) -> None:
        if self._unread:
            require(DAEMON_RELOAD)
            self._unread = False


def unit(step: dict, manifest: dict) -> None:
    name = step["name"]
    if step["action"] == "stop":
        stop(name, manifest, step["forget"], step["component"])
        return
    _ask_systemd(step)
    await_ready(step)
    manifest["units"][name] = {"component": step["component"], "running": True, "stamps": step["stamps"]}


def restart(step: dict, manifest: dict) -> None:
    """With the files that it has: nothing changes in the manifest."""
    _ask_systemd({**step, "action": "restart"})
    await_ready(step)


def _ask_systemd(step: dict) -> None:
    name, action = step["name"], step["action"]
    if action == "restart" and step["conditional"] and is_ending(name):
        return
    if action == "restart" and progress(step):
        # A restart would throw that work away. Once it has stalled, a restart may be what helps.
        with suppress(NotReady):
            await_ready(step)
    run(["systemctl", "reset-failed", name])
    words = ["systemctl", "reload-or-restart" if action == "reload" else action]
    # A unit with a readiness of its own may wait for other servers: asking is enough, then it is watched.
    done = run([*words, *(["--no-block"] if step["ready"] else []), name])
    if done.returncode:
        raise Failed(f"{name} could not {action}", done.stdout + journal(name))


def is_ending(name: str) -> bool:
    """It runs, but would not start any more: its place is taken, and a restart would cut off what it has begun."""
    active = unit_states([name])[name][0] == "active"
    return active and "Conditions failed" in run(["systemd-analyze", "condition", f"--unit={name}"]).stdout


def stop(name: str, manifest: dict, forget: bool, component: str) -> None:
    # A unit whose file has gone already is as stopped as one can be.
    run(["systemctl", "-q", "disable", "--now", name])
    if unit_states([name])[name][0] in ("active", "activating", "reloading"):
        raise Failed(f"{name} does not stop", journal(name))
    manifest["units"].pop(name, None)
    if not forget:
        manifest["units"][name] = {"component": component, "running": False, "stamps": []}


def await_ready(step: dict) -> None:
    name, deadline, pause = step["name"], time.monotonic() + step["within"], 0.05
    activity, next_look, began = "", time.monotonic() + PROGRESS_EVERY, time.monotonic()
    while not operator_is_gone():
        state, _, condition = unit_states([name])[name]
        waited = time.monotonic() - began
        # On a busy server the check is slow too.
        if state == "active" and (not step["ready"] or shell(step["ready"], min(30, 5 + waited / 4))[0] == 0):
            return
        if step["conditional"] and condition == "no":
            return
        now = time.monotonic()
        if now > next_look:
            next_look = time.monotonic() + PROGRESS_EVERY
            line = progress(step) or (starvation(name) if waited < STARVED_SECONDS else "")
            if line and line != activity:
                activity, deadline = line, time.monotonic() + step["within"]
                reply({"activity": line})
        if now > deadline or (state == "failed" and not step["ready"]):
            raise NotReady(f"{name} is {state}, not ready within {step['within']} s", journal(name))
        time.sleep(pause)
        pause = min(0.5, pause * 1.5)
    raise Failed("the operator has disconnected")


def progress(step: dict) -> str:
    """An error message is none: a unit that does not run yet must not be waited for."""
    code, output = shell(f"exec 2>/dev/null; {step['progress']}", 10) if step.get("progress") else (0, "")
    return "" if code else output.strip()


def starvation(name: str) -> str:
    """What holds the unit back, by the kernel's pressure stall information. Empty if nothing does."""
    group = run(["systemctl", "show", "-P", "ControlGroup", name]).stdout.strip()
    for resource, words in RESOURCES.items() if group else ():
        with suppress(OSError), open(f"{CGROUPS}{group}/{resource}.pressure") as file:
            stalls = dict(word.split("=") for word in file.readline().split()[1:])
            if float(stalls["avg10"]) >= STARVED:
                return f"the server is busy: {name} has waited {int(stalls['total']) // 10**6} s for {words}"
    return ""


def journal(name: str) -> str:
    return str(run(["journalctl", "-u", name, "-n", "15", "--no-pager", "-o", "cat"]).stdout)
