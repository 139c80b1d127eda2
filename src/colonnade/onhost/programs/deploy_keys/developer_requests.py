"""Turns a developer's request into a call. Changes nothing.

A developer may ask for all that a deploy key may, and for what is listed here. As in deploy_requests.py each call is
built anew, and the developer's name comes from the grant.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Sequence
from functools import partial
from typing import Any

from colonnade.onhost.lib.answers import Document, Failed, not_granted
from colonnade.onhost.lib.developer_keys import EXEC, LOGS
from colonnade.onhost.lib.unit_names import detached_unit, parse_unit
from colonnade.onhost.programs.deploy_keys import deploy_requests
from colonnade.onhost.programs.deploy_keys.developer_commands import (
    Command,
    list_detached_commands,
    run_attached_command,
    start_detached_command,
)
from colonnade.onhost.programs.deploy_keys.developer_logs import ACCESS, checked_read, print_own_lines
from colonnade.onhost.programs.deploy_keys.grant import DEVELOPER, DeveloperGrant, Grant, Person
from colonnade.onhost.programs.deploy_keys.request_values import matching, number, printable
from colonnade.onhost.steps import (
    app_programs,
    detached,
    generations,
    lock,
    old_copies,
    sum_paths,
    unfinished,
    visitor_results,
)

PROCESS = "[a-z][a-z0-9_]{0,20}"
RUN = "[0-9a-f]{16}"
RECORDED = "deploy|rollback|restart|exec|run-once"
MOST_UNITS = 1000
# The documents of a deploy that say who has made the change.
SIGNED = ("record", "intent", "line")


def checked(grant: Grant, more: DeveloperGrant, person: Person, request: Document) -> partial[Any]:
    """Returns the call that a request on standard input asks for. Raises Failed if the developer may not ask for it."""
    app = grant["app"]
    deploy_requests.require_own_app(app, request)
    match request["verb"]:
        # Only an app server has a unit for `exec`.
        case "restart" if more["exec"]:
            return restart_call(app, request)
        case "detached":
            return detached_call(app, more, person, request)
        case "status":
            return status_call(app, more, request)
        case "event":
            return deploy_requests.event_call(app, True, request, RECORDED, person.name)
        case "lock" if grant["lock"]:
            return partial(lock.hold_lock, f"the developer {person.name}: {printable(request['holder'])}", 0)
    signed = {field: {**request[field], "who": person.name} for field in SIGNED if request.get(field)}
    scripts = {name: (script, own.replace(DEVELOPER, person.name)) for name, (script, own) in more["step"].items()}
    return deploy_requests.checked({**grant, "step": {**grant["step"], **scripts}}, {**request, **signed})


def checked_command_line(app: str, more: DeveloperGrant, person: Person, line: str) -> partial[Any]:
    """Returns the call for a command line of SSH, whose input and output are no requests. No shell sees the line."""
    match shlex.split(line):
        case [name, *words] if name == LOGS and words:
            return partial(print_own_lines, checked_read(app, more["logs"], words))
        case [name, run, "--pty" | "--pipe" as streams, "--", *words] if name == EXEC:
            return partial(run_attached_command, _command(app, more, person, words, run), terminal=streams == "--pty")
        case [name, run, "--pty" | "--pipe" as streams, "--job", job] if name == EXEC:
            if job not in more["jobs"]:
                raise Failed(f"{app} has no job {job!r:.80} here; an operator's apply adds a job")
            command = Command(app, more["jobs"][job], person, (), matching(RUN, run, "a run"), job)
            return partial(run_attached_command, command, terminal=streams == "--pty")
    raise Failed(f"this key opens no shell: the developer {person.name} works on {app} with colonnade")


def restart_call(app: str, request: Document) -> partial[Any]:
    """Validates a request of `restart` that no deploy makes, and returns the call that carries it out."""
    match request["op"]:
        case "mark" | "unmark" as op:
            change = matching(f"restart(-{PROCESS})?", request["change"], "a restart")
            return partial(unfinished.mark_unfinished if op == "mark" else unfinished.mark_finished, app, change)
        case "process":
            process = matching(PROCESS, request["process"], "a process")
            command = matching(f"({RUN})?", request["command"], "a command")
            return partial(generations.start_process, app, process, command)
        case "kill":
            return partial(old_copies.kill_units, app, [_instance(app, unit) for unit in request["units"][:MOST_UNITS]])
    raise Failed(f"this key cannot ask for {request['op']!r:.80}")


def status_call(app: str, more: DeveloperGrant, request: Document) -> partial[Any]:
    """Returns the call for a question of `status` or `top`. Whatever the request names, it is about this app alone."""
    reader = more["logs"]["readers"].get(ACCESS)
    match request["op"]:
        case "programs":
            return partial(app_programs.list_programs, [app])
        case "results" if reader:
            health_path = printable(request["health_paths"][app])
            return partial(visitor_results.read_results, int(number(request["seconds"], 86400)), {app: health_path})
        case "paths" if reader:
            since = number(request["since"], 1e10)
            return partial(sum_paths.sum_access_log, [*reader, f'--grep="app":"{app}"'], since)
    raise Failed(f"this key cannot ask for {request['op']!r:.80}")


def detached_call(app: str, more: DeveloperGrant, person: Person, request: Document) -> partial[Any]:
    """Validates a request about the app's detached commands, and returns the call that carries it out."""
    if request["op"] == "list":
        return partial(list_detached_commands, app)
    name = matching(detached_unit(app, "[0-9a-f]{6}").stem, request["name"], f"a detached command of {app}")
    match request["op"]:
        case "start":
            return partial(start_detached_command, _command(app, more, person, request["words"], request["run"]), name)
        case "stop":
            return partial(detached.stop_detached, name, person.name)
    raise Failed(f"this key cannot ask for {request['op']!r:.80}")


def _command(app: str, more: DeveloperGrant, person: Person, words: Sequence[object], run: object) -> Command:
    """Validates the words of a command, and returns the command with the granted unit."""
    if not more["exec"]:
        raise Failed(not_granted("exec"))
    if not (isinstance(words, list) and words):
        raise Failed("expected a command")
    texts = [matching(r"[^\x00]*", word, "a word of a command") for word in words]
    return Command(app, more["exec"], person, texts, matching(RUN, run, "a run"))


def _instance(app: str, unit: object) -> str:
    """Returns the unit if it is a worker of the app, or an instance of one of its processes."""
    name = matching(r"[\w@-]+\.service", unit, "a unit")
    parts = parse_unit(name)
    if parts.app != app or not re.fullmatch("[0-9]+[a-z]?", parts.instance or ""):
        raise Failed(f"{name!r:.80} is not a worker or a process of {app}")
    return name
