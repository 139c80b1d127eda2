"""What a process's command reveals: that it is a scheduler, and which signal lets it finish its task."""

from __future__ import annotations

import re

from colonnade.model.app import StopSignal

SCHEDULER = re.compile(
    r"(?<![a-z])(?:(?:celery)?beat|(?:rq|(?:run)?ap|run)?sched(?:uler?)?|(?:rq)?crond?|clock(?:work)?|periodiq"
    r"|supercronic)(?![a-z])"
)
BEAT = re.compile(r"\bcelery\b(?:(?! worker -)[^;&|])*? beat(?![\w.-])")
CELERY_WORKER = re.compile(r"\bcelery\b[^;&|]*? worker(?![\w.-])")
EMBEDDED_BEAT = re.compile(r" (?:--beat|-(E?)B(E?))(?![\w-])")
HUEY = re.compile(r"\b(?:run_huey|djangohuey|huey_consumer(?:\.py)?)(?![\w.-])")
NOT_PERIODIC = re.compile(r" (?:-n|--no-periodic)(?![\w-])")
GRACEFUL_TERM = re.compile(r"(?i) (?:-g|--graceful-signal)[ =](?:SIG)?TERM\b")


def runs_schedule(name: str, command: str) -> bool:
    """Returns whether each copy of the process would start the same periodic tasks."""
    return is_scheduler(name, command) or is_periodic_huey(command)


def is_scheduler(name: str, command: str) -> bool:
    """Returns whether a process's name or command says that it schedules. Options and names of queues do not count."""
    if CELERY_WORKER.search(command) and not BEAT.search(command):
        return has_embedded_beat(command)
    words = re.sub(r" (?:-Q|-q|--queues?|--schedule)[ =]\S+| --\S+", "", f"{name} {command}")
    return bool(SCHEDULER.search(words.lower()))


def has_embedded_beat(command: str) -> bool:
    """Returns whether the command is a Celery worker that also runs the scheduler."""
    worker = CELERY_WORKER.search(command)
    return bool(worker and EMBEDDED_BEAT.search(command, worker.end()))


def is_periodic_huey(command: str) -> bool:
    """Returns whether the command is a Huey consumer that also starts the periodic tasks."""
    consumer = HUEY.search(command)
    return bool(consumer and not NOT_PERIODIC.search(command, consumer.end()))


def stop_signal_of(command: str) -> StopSignal:
    """Returns the signal at which the command finishes its task. Huey's consumer drops its task at SIGTERM."""
    return "SIGINT" if HUEY.search(command) and not GRACEFUL_TERM.search(command) else "SIGTERM"
