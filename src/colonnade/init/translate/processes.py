"""What becomes of each command: the web server, the migration, a process, a job or a question. It stays whole."""

from __future__ import annotations

import math
import re
from dataclasses import replace
from functools import partial
from typing import get_args

from colonnade.init import questions
from colonnade.init.account import Entry
from colonnade.init.declarations import Command
from colonnade.init.formats.start_commands import DESTRUCTIVE, MIGRATION
from colonnade.init.translate.draft import Draft
from colonnade.init.translate.foreign_values import LOSES_TASKS, REMAP_SIGTERM, REMAPS_SIGTERM
from colonnade.model.app import StopSignal
from colonnade.model.shell_commands import steps_of
from colonnade.spec.known_commands import BEAT, CELERY_WORKER, has_embedded_beat, is_periodic_huey, runs_schedule

TESTS = re.compile(r"(?<![a-z])(?:tests?|pytest|rspec|jest|phpunit|e2e|cypress|lint)(?![a-z])")
ONE_OFF = re.compile(r"(?<![a-z])(?:init|setup|install|bootstrap|import|createsuperuser|collectstatic|build)(?![a-z])")
WITHOUT_END = re.compile(
    r"\b(rails s(erver)?|puma|gunicorn|uvicorn|(npm|pnpm|yarn)( run)? start|worker|rqworker|sidekiq|qcluster|beat)\b"
)
SERVES = re.compile(r"\bflower\b|\$\{?PORT\b")
ONE_PASS = re.compile(r"(?!.*\b(?:while|until) ).*(schedule:run|\bruncrons\b|\bcron\.php\b|\bcron event run\b)")
"""Commands that do what is due, and end. Cron starts them each minute."""
SCHEDULE_FILE = re.compile(r""" (?:-s|--schedule(?:-filename)?)[ =][^\s'";]+""")
KEPT_SCHEDULE = " --schedule ${COLONNADE_STATE:-/tmp}/celerybeat"
BY_THE_CLOCK = re.compile(r"schedule:|crond|supercronic|periodiq|rq-?scheduler|sidekiq")
"""Schedulers that run tasks at times of day, so that a restart delays no task."""
SECONDS = {"h": 3600, "m": 60, "s": 1, "ms": 0.001, "": 1}
MOST_COPIES, LONGEST_DRAIN = 64, 86400


def add_command(draft: Draft, command: Command) -> None:
    """Puts a command into the spec, leaves it out, or asks about it."""
    entry = draft.account.declare("process", command.name, command.source)
    if REMAPS_SIGTERM.search(command.text):
        command = replace(command, text=re.sub(r"^env (?!\w+=)", "", REMAPS_SIGTERM.sub("", command.text)))
        draft.account.declare("variable", REMAP_SIGTERM, command.source).leave_out(LOSES_TASKS)
    key, text = _key_of(draft, command), command.text
    if reason := _reason_to_leave_out(key, command):
        entry.leave_out(reason)
    elif not text or (key == "migrate" and WITHOUT_END.search(text)):
        entry.ask(questions.not_started(key, "COMMAND"))
    elif key != "command" and _may_destroy(key, command):
        entry.ask(questions.destructive_command(key, text), partial(_use, draft, entry, key, command))
    elif command.runs == "unknown" and key.startswith("processes."):
        entry.ask(questions.not_started(key, text))
    else:
        _use(draft, entry, key, command)


def _reason_to_leave_out(key: str, command: Command) -> str | None:
    if command.is_for_development or TESTS.search(command.name.lower()):
        return f"`{command.text}` is for development"
    if key in ("command", "migrate"):
        return None
    if command.copies == "0":
        return f"the project runs 0 copies of `{command.text}`"
    if SERVES.search(command.text):
        return "it serves HTTP, and processes get no requests"
    if command.runs == "once":
        return f"it runs once. If the site needs it: colonnade exec -- {command.text}"
    return None


def _words(command: Command) -> str:
    """Returns a command's name and text without the names of queues, which say nothing about the command."""
    return re.sub(r"(?:-Q|-q|--queues?|--schedule)[ =]\S+", "", f"{command.name} {command.text}").lower()


def _may_destroy(key: str, command: Command) -> bool:
    """Returns whether the command looks like one that is not meant to run again and again."""
    words = _words(command)
    if key == "migrate":
        return bool(DESTRUCTIVE.search(f"{words}\n{command.script}") or TESTS.search(words))
    return bool(DESTRUCTIVE.search(words) or TESTS.search(words) or ONE_OFF.search(words))


def _key_of(draft: Draft, command: Command) -> str:
    """Returns the key that runs a command: `command`, `migrate`, `processes.NAME` or `jobs.NAME`."""
    if command.runs == "web":
        return "command"
    if command.name == "release" or MIGRATION.search(_words(command)):
        return "migrate"
    short = re.sub(r"^[^a-z]+", "", re.sub(r"[^a-z0-9_]", "_", command.name.lower())) or "process"
    # Long names often differ only at their end.
    short = f"{short[:10]}_{short[-10:]}" if short[21:] and f"processes.{short[:21]}" in draft.keys else short[:21]
    return f"{'jobs' if ONE_PASS.match(command.text) else 'processes'}.{short}"


def _use(draft: Draft, entry: Entry, key: str, command: Command) -> None:
    """Sets the key. A command that cannot work as it is gets a question too, which blocks the spec."""
    draft.put(entry, key, _with_kept_schedule(command.text))
    if entry.state != "used":
        return
    if key.startswith("jobs."):
        draft.options[key]["at"] = "minutely"
    elif key.startswith("processes."):
        _add_copies(draft, key, command)
        _add_stop(draft, key, command)
    steps = steps_of(command.text)
    has_background = any(step.operator == "&" for step in steps) and not re.search(r"\bwait\b", command.text)
    if command.lacks:
        entry.ask(questions.lacks(key, command.lacks))
    elif key == "migrate" and has_background:
        entry.ask(questions.BACKGROUND_STEP)


def _with_kept_schedule(command: str) -> str:
    """Returns the command of Celery's scheduler with its last runs in the folder that outlives a deploy."""
    beat = BEAT.search(command) or (CELERY_WORKER.search(command) if has_embedded_beat(command) else None)
    if not beat:
        return command
    return command[: beat.end()] + KEPT_SCHEDULE + SCHEDULE_FILE.sub("", command[beat.end() :])


def _add_copies(draft: Draft, key: str, command: Command) -> None:
    """Turns the declared number into `once` or `count`. The spec runs one copy of a scheduler by itself."""
    name = key.partition(".")[2]
    if runs_schedule(name, command.text):
        if not BY_THE_CLOCK.search(command.text) and not is_periodic_huey(command.text):
            draft.notes.append(f"{name} runs once, and may count intervals anew: give rare tasks a time of day")
        if command.copies not in ("", "1"):
            draft.notes.append(f"{key} has 1 copy, not {command.copies}: each copy would start the periodic tasks")
    elif command.copies == "1":
        draft.options[key]["once"] = True
    elif command.copies.isdecimal():
        count = draft.options[key]["count"] = min(math.ceil(int(command.copies[:9]) / draft.app_servers), MOST_COPIES)
        if str(total := count * draft.app_servers) != command.copies:
            draft.notes.append(f"{key} has {total} copies, not {command.copies}: each app server runs {count}")


def _add_stop(draft: Draft, key: str, command: Command) -> None:
    signal = "SIG" + command.stop_signal.upper().removeprefix("SIG")
    if signal in get_args(StopSignal):
        draft.options[key]["stop_signal"] = signal
    elif command.stop_signal:
        draft.notes.append(f"{key} is stopped with SIGTERM: stop_signal cannot be {command.stop_signal}")
    parts = re.findall(r"([0-9]{1,9}(?:\.[0-9]+)?)(ms|[hms]?)", command.stop_time)
    if seconds := sum(float(number) * SECONDS[unit] for number, unit in parts):
        draft.options[key]["drain"] = min(math.ceil(seconds), LONGEST_DRAIN)
