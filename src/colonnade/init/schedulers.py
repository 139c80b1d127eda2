"""Makes each scheduler run exactly once in the site, also a scheduler that is part of a queue's worker."""

from __future__ import annotations

import re

from colonnade.init.found_app import FoundApp
from colonnade.spec.known_commands import (
    BEAT,
    EMBEDDED_BEAT,
    HUEY,
    has_embedded_beat,
    is_periodic_huey,
    is_scheduler,
)

ONE_PASS = re.compile(r"schedule:run|\bruncrons\b|\bcron\.php\b|\bcron event run\b")
"""Commands that do what is due, and end. Cron starts them each minute."""
LOOP = re.compile(r"\b(?:while|until) ")
OF_BEAT = re.compile(r" (?:-[AbsSl]|--(?:app|broker|config|workdir|schedule|scheduler|loglevel))[ =]\S+")
SCHEDULE_FILE = re.compile(r""" (?:-s|--schedule(?:-filename)?)[ =][^\s'";]+""")
KEPT_SCHEDULE = " --schedule ${COLONNADE_STATE:-/tmp}/celerybeat"
BY_THE_CLOCK = re.compile(r"schedule:|crond|supercronic|periodiq|rq-?scheduler|celery.* worker|sidekiq")
"""Schedulers that run tasks at times of day, so that a restart delays no task."""


def is_one_pass(command: str) -> bool:
    return bool(ONE_PASS.search(command)) and not LOOP.search(command)


def with_kept_schedule(command: str) -> str:
    """Returns beat's command with its last runs in the folder that outlives a deploy."""
    beat = BEAT.search(command)
    if not beat:
        return command
    return command[: beat.end()] + KEPT_SCHEDULE + SCHEDULE_FILE.sub("", command[beat.end() :])


def place_schedulers(app: FoundApp) -> None:
    """Gives each scheduler a process with `once`. A second call changes nothing."""
    for name, command in tuple(app.processes.items()):
        if has_embedded_beat(command):
            _separate_beat(app, name)
        elif is_periodic_huey(command):
            _separate_huey(app, name)
    for name, command in app.processes.items():
        if is_scheduler(name, command):
            app.options[f"processes.{name}"]["once"] = True
            app.processes[name] = with_kept_schedule(command)
            _note_intervals(app, name, command)


def _note_intervals(app: FoundApp, name: str, command: str) -> None:
    """Adds a remark if the scheduler may start its intervals anew."""
    if BEAT.search(command):
        app.remarks.append(f"{name} counts intervals anew after a reboot or a move: give rare tasks a crontab()")
    elif not BY_THE_CLOCK.search(command) and not HUEY.search(command):
        app.remarks.append(f"{name} may count intervals anew at each deploy: give rare tasks a time of day, or a job")


def _separate_beat(app: FoundApp, name: str) -> None:
    """Takes -B off a worker, and starts beat with the worker's options instead."""
    command = app.processes[name]
    head, _, options = command.partition(" worker ")
    for other in tuple(app.processes):
        if BEAT.search(app.processes[other]):
            app.drop_suggested(other, f"{name} has the scheduler")
    if re.search(r"""[;&|]""", options) or re.search(r"""['"]""", head):
        app.options[f"processes.{name}"]["once"] = True
        app.remarks.append(f"{name} has beat, whose intervals begin anew at each deploy: give rare tasks a crontab()")
        return
    worker_options = EMBEDDED_BEAT.sub(lambda flag: " -E" if "E" in flag[0] else "", f" {options}")
    app.processes[name] = f"{head} worker{worker_options}"
    if not any(BEAT.search(other) for other in app.processes.values()):
        _add_beside(app, name, "beat", f"{head} beat{''.join(OF_BEAT.findall(worker_options))}")


def _separate_huey(app: FoundApp, name: str) -> None:
    """Leaves periodic tasks to one consumer. Huey has no scheduler that is not a consumer too."""
    command, key = app.processes[name], f"processes.{name}"
    has_plain_consumer = any(HUEY.search(other) and not is_periodic_huey(other) for other in app.processes.values())
    if has_plain_consumer or app.copies.get(key) == 1 or is_scheduler(name, command):
        app.options[key]["once"] = True
        return
    app.processes[name] = HUEY.sub(r"\g<0> --no-periodic", command, count=1)
    _add_beside(app, name, "periodic", command)


def _add_beside(app: FoundApp, worker: str, name: str, command: str) -> None:
    """Adds a worker's scheduler as a process of its own."""
    while name in app.processes or name in app.jobs:
        name += "_2"
    app.processes[name] = command
    app.options[f"processes.{name}"] = app.options[f"processes.{worker}"] | {"once": True}
    for entry in app.account.used_for(f"processes.{worker}"):
        app.account.declare("process", f"scheduler of {entry.name}", entry.source).use(f"processes.{name}")
