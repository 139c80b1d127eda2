"""Turns a deploy key's request into the call of a step. Changes nothing.

Each call is built anew: an argument comes from the grant that `apply` wrote, or is checked here. Others are dropped.
"""

from __future__ import annotations

import re
import shlex
import shutil
import subprocess
import sys
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial
from typing import Any, Literal, NotRequired, TypedDict

from colonnade.onhost.lib.answers import Document, Failed
from colonnade.onhost.steps import (
    app_survey,
    collect,
    events,
    generations,
    https,
    in_use,
    lock,
    migrate,
    receive_layers,
    release,
    release_state,
)
from colonnade.onhost.steps.layers import FOLDER, KEY, Entry

# A key and a server may have different versions of colonnade, so a request names a step by a verb and an `op` that
# never change. The names of the step's parameters are part of that protocol too.
NAMES: dict[Callable[..., object], tuple[str, str]] = {
    lock.hold_lock: ("lock", ""),
    events.write_event: ("event", ""),
    app_survey.survey: ("release", "survey"),
    receive_layers.find_unknown_groups: ("release", "unknown"),
    receive_layers.find_missing_files: ("release", "lacking"),
    receive_layers.fill_layer: ("release", "fill"),
    release.add_release: ("release", "place"),
    release.set_links: ("release", "point"),
    release.write_intent: ("release", "intend"),
    release.mark_migrated: ("release", "migrated"),
    release.forget_migration: ("release", "forget_migration"),
    release.add_to_history: ("release", "note"),
    in_use.prune_releases: ("release", "prune"),
    generations.start_workers: ("release", "begin"),
    generations.start_release: ("release", "turn"),
    generations.retire_workers: ("release", "retire"),
    generations.renew_candidate: ("release", "renew"),
    generations.withdraw_candidate: ("release", "withdraw"),
    app_survey.read_states: ("release", "look"),
    app_survey.read_logs: ("release", "why"),
    migrate.run_migration: ("migrate", ""),
    collect.collect_static: ("collect", "collect"),
    collect.remove_collected: ("collect", "clear"),
    https.request_pages: ("pages", ""),
}
# In a grant: the places of what the request brings.
RELEASE, ARGUMENT = "@RELEASE@", "@ARGUMENT@"
KINDS = "app|site|python|root|static"
TIME = r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ"
# Seconds and bytes that a `collect` may ask for.
LONGEST_COLLECT, LARGEST_COLLECT = 3600, 1 << 30

# Requests that the health gate may send at once, and the seconds that they may take.
MOST_PAGES, LONGEST_PAGE = 1000, 86400


class Hello(TypedDict):
    """What a server tells a key first. Only app servers send `ca_certs` and `passwords`."""

    protocol: int
    terms: Document
    python: str
    machine: str
    runtime: str | None
    candidates: NotRequired[bool]
    """Whether the server withdraws a generation that nobody approves. Servers of 0.4.0 do not."""
    ca_certs: NotRequired[str]
    passwords: NotRequired[dict[str, str]]


class Workers(TypedDict):
    """The workers of one slot."""

    names: Sequence[str]
    units: Sequence[str]
    end: Sequence[str]


class ReleaseGrant(TypedDict):
    generations: Sequence[Workers]
    processes: Sequence[str]
    group: str
    runtime: str


class MigrateGrant(migrate.MigrateUnit):
    limit: int


class PagesGrant(TypedDict):
    host: str
    paths: Sequence[str]
    headers: Sequence[str]


Scripts = dict[str, tuple[str, str]]
"""By name: a script, and the pattern of its argument."""


class Grant(TypedDict):
    """What a key may ask of one server, by verb. `apply` writes it. None and False refuse the verb."""

    app: str
    hello: Document
    event: bool
    lock: bool
    release: ReleaseGrant | None
    migrate: MigrateGrant | None
    collect: collect.CollectUnit | None
    pages: PagesGrant | None
    step: Scripts


def checked(grant: Grant, request: Document) -> partial[Any]:
    """Returns the call that the request asks for. Raises Failed if the key may not ask for it."""
    verb, app = request["verb"], grant["app"]
    if request.get("app", app) != app:
        raise Failed(f"this key is for {app}, not for {request['app']!r}")
    if request.get("modules"):
        raise Failed("this key cannot send code")
    if verb not in VERBS or not (granted := grant.get(verb)):
        raise Failed(f"this key cannot ask this server for {verb!r}")
    return VERBS[verb](app, granted, request)


def matching(pattern: str, value: object, what: str) -> str:
    if not (isinstance(value, str) and re.fullmatch(pattern, value, re.ASCII)):
        raise Failed(f"{value!r:.80} is not {what}")
    return value


def release_id(value: object) -> str:
    return matching("[0-9a-f]{12}", value, "a release")


def release_or_none(value: object) -> str:
    return "" if value == "" else release_id(value)


def digest(value: object) -> str:
    return matching("[0-9a-f]{16}", value, "a layer")


def number(value: object, most: float) -> float:
    if not (isinstance(value, int | float) and not isinstance(value, bool) and 0 <= value <= most):
        raise Failed(f"{value!r:.80} is not a number from 0 to {most:.0f}")
    return value


def printable(value: object) -> str:
    """Returns the value as text that is safe in an operator's terminal."""
    return "".join(letter if letter.isprintable() else " " for letter in str(value)[:500])


def moment(value: object) -> str:
    return matching(TIME, value, "a time")


FIELDS: dict[str, Callable[[Any], object]] = {
    "release": release_id,
    "target": release_id,
    "from": release_or_none,
    "base": release_or_none,
    "revision": lambda value: None if value is None else printable(value),
    "runtime": lambda value: matching("python|command|image", value, "a runtime"),
    "verb": lambda value: matching("deploy|rollback", value, "deploy or rollback"),
    "at": moment,
    "since": moment,
    "who": printable,
    "disk": printable,
    "result": printable,
    "migrating_on": printable,
    "migrating_until": lambda value: number(value, 1e10),
    "irreversible": bool,
    "number": lambda value: int(number(value, 1e15)),
}


def document(values: Document, required: str, optional: str = "") -> Document:
    names = (*required.split(), *(name for name in optional.split() if name in values))
    return {name: FIELDS[name](values[name]) for name in names}


def granted_workers(granted: ReleaseGrant, field: Literal["names", "units"], request: Document) -> Workers:
    """Returns the granted workers whose `names` or `units` the request has."""
    for own in granted["generations"]:
        if own[field] == request[field]:
            return own
    raise Failed(f"{request[field]!r:.80} are not this app's workers")


def entry(values: list[Any]) -> Entry:
    """Checks the form of an entry. layers.py checks where its path leads."""
    path, key, executable, time, link, size = values
    text = r"[^\x00]{1,4096}"
    return (
        matching(text, path, "a path"),
        matching(f"{FOLDER}|{KEY}", key, "the key of a file"),
        bool(executable),
        int(time),
        None if link is None else matching(text, link, "a path"),
        int(number(size, 1e12)),
    )


def group_names(request: Document) -> dict[str, list[str]]:
    return {digest(name): [*map(digest, groups)] for name, groups in request["layers"].items()}


def layer_kind(value: object) -> str:
    return matching(KINDS, value, "a part of a release")


def release_call(app: str, granted: ReleaseGrant, request: Document) -> partial[Any]:
    match request["op"]:
        case "unknown":
            return partial(receive_layers.find_unknown_groups, app, group_names(request))
        case "lacking":
            groups = {digest(name): [*map(entry, entries)] for name, entries in request["groups"].items()}
            return partial(receive_layers.find_missing_files, app, group_names(request), groups)
        case "fill":
            kind = layer_kind(request["kind"])
            group = None if kind == "static" else granted["group"]
            python = digest(request["python"]) if request.get("python") else ""
            return partial(receive_layers.fill_layer, app, digest(request["name"]), kind, group, python)
        case "place":
            name = release_id(request["release"])
            layers = {layer_kind(kind): digest(layer) for kind, layer in request["layers"].items()}
            record = {**document(request["record"], "release revision who at", "disk"), "runtime": granted["runtime"]}
            return partial(release.add_release, app, name, layers, record)
        case "point":
            sent = request["links"].items()
            links = {matching("current|next|last", name, "a link"): release_or_none(to) for name, to in sent}
            return partial(release.set_links, app, links)
        case "intend":
            fields = "target base who since migrating_on migrating_until"
            intent = document(request["intent"], fields, "verb number") if request["intent"] else None
            return partial(release.write_intent, app, intent)
        case "migrated":
            return partial(release.mark_migrated, app, release_id(request["release"]), bool(request["irreversible"]))
        case "forget_migration":
            return partial(release.forget_migration, app, release_id(request["release"]))
        case "note":
            line = document(request["line"], "release at who verb from result", "revision runtime irreversible number")
            return partial(release.add_to_history, app, line)
        case "prune":
            return partial(in_use.prune_releases, app, [*map(release_id, request["spared"][:100])])
    return workers_call(app, granted, request)


def workers_call(app: str, granted: ReleaseGrant, request: Document) -> partial[Any]:
    """Drops the settings that a request names: the server chooses them, and prefers the live settings."""
    command = matching("([0-9a-f]{16})?", request.get("command", ""), "a command")
    match request["op"]:
        case "survey":
            slots = [own["names"] for own in granted["generations"]]
            return partial(app_survey.survey, app, slots, granted["processes"])
        case "look":
            return partial(app_survey.read_states, app, granted_workers(granted, "units", request)["units"])
        case "why":
            units = granted_workers(granted, "units", request)["units"]
            age = None if request.get("age") is None else number(request["age"], 1e10)
            return partial(app_survey.read_logs, app, units, number(request["since"], 1e10), age)
        case "begin":
            names = granted_workers(granted, "names", request)["names"]
            return partial(generations.start_workers, app, release_or_none(request["release"]), names, "", command)
        case "turn":
            names, name = granted_workers(granted, "names", request)["names"], release_or_none(request["release"])
            fresh = bool(request.get("fresh"))
            return partial(generations.start_release, app, name, names, granted["processes"], fresh, "", command)
        case "retire":
            own = granted_workers(granted, "names", request)
            return partial(generations.retire_workers, app, own["names"], own["end"], bool(request["kill"]), command)
        case "renew":
            return partial(generations.renew_candidate, app, command)
        case "withdraw":
            return partial(generations.withdraw_candidate, app)
    raise Failed(f"this key cannot ask for {request['op']!r:.80}")


def granted_unit(granted: MigrateGrant | collect.CollectUnit, name: str) -> Any:
    """Returns the unit that `apply` has granted, for this release."""
    return {**granted, "properties": [line.replace(RELEASE, name) for line in granted["properties"]]}


def migrate_call(app: str, granted: MigrateGrant, request: Document) -> partial[Any]:
    # To systemd 0 is no limit.
    limit = max(1, int(number(request["limit"], granted["limit"])))
    name, seen = release_id(request["release"]), int(number(request["seen"], 1e9))
    # An older colonnade does not send `shown`, and expects no answer for new output.
    shown = None if request.get("shown") is None else int(number(request["shown"], 1e12))
    unit = granted_unit(granted, name)
    return partial(migrate.run_migration, app, name, unit, bool(request["start"]), limit, seen, shown=shown)


def collect_call(app: str, granted: collect.CollectUnit, request: Document) -> partial[Any]:
    if request["op"] == "clear":
        return partial(collect.remove_collected, app)
    limit, most = max(1, int(number(request["limit"], LONGEST_COLLECT))), number(request["most"], LARGEST_COLLECT)
    name = release_id(request["release"])
    return partial(collect.collect_static, app, name, granted_unit(granted, name), limit, most)


def pages_call(app: str, granted: PagesGrant, request: Document) -> partial[Any]:
    number(len(request["requests"]), MOST_PAGES)
    requests = []
    for path, sent in request["requests"]:
        if path not in granted["paths"]:
            raise Failed(f"{path!r:.80} is not a page of this app's health gate")
        names = (name for name in granted["headers"] if name in sent)
        requests.append((path, {name: matching("[!-~]{1,300}", sent[name], "a header") for name in names}))
    return partial(https.request_pages, granted["host"], requests, number(request["seconds"], LONGEST_PAGE))


def script_call(app: str, granted: Scripts, request: Document) -> partial[Any]:
    if request["name"] not in granted:
        raise Failed(f"this key cannot ask this server for {request['name']!r:.80}")
    script, pattern = granted[request["name"]]
    argument = matching(pattern, request["argument"], f"an argument of {request['name']}")
    return partial(run_script, script.replace(ARGUMENT, shlex.quote(argument)))


def event_call(app: str, granted: bool, request: Document) -> partial[Any]:
    run = matching("[0-9a-f]{16}", request["run"], "a run")
    command = matching("(deploy|rollback)( .*)?", printable(request["command"]), "a deploy or a rollback")
    status = None if request["status"] is None else int(number(request["status"], 255))
    client, detail = printable(request["client"]), printable(request["detail"])
    return partial(events.write_event, run, command, client, status, detail, app)


def run_script(script: str) -> int:
    """Runs a granted script with the rest of standard input, of which a part may be in Python's buffer."""
    process = subprocess.Popen(["/bin/sh", "-c", script], stdin=subprocess.PIPE)
    if process.stdin:
        with suppress(BrokenPipeError), process.stdin:
            shutil.copyfileobj(sys.stdin.buffer, process.stdin)
    return process.wait()


def say_hello(app: str, granted: Document) -> Document:
    live = release_state.loaded(f"{release_state.root_of(app)}/current/release.json") or {}
    return {**granted, "python": release_state.PYTHON, "machine": release_state.MACHINE, "runtime": live.get("runtime")}


VERBS: dict[str, Callable[[str, Any, Document], partial[Any]]] = {
    "hello": lambda app, granted, request: partial(say_hello, app, granted),
    "lock": lambda app, granted, request: partial(lock.hold_lock, f"a deploy key: {printable(request['holder'])}", 0),
    "event": event_call,
    "release": release_call,
    "migrate": migrate_call,
    "collect": collect_call,
    "pages": pages_call,
    "step": script_call,
}
