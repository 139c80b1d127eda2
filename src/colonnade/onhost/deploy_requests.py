"""Turns a deploy key's request into one for the on-host code. Changes nothing.

Each request is built anew: a field comes from the grant that `apply` wrote, or is checked here. Others are dropped.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable

from colonnade.onhost.layers import FOLDER, KEY
from colonnade.onhost.shared import Failed

# In a grant: the places of what the request brings.
RELEASE, ARGUMENT = "@RELEASE@", "@ARGUMENT@"
KINDS = "app|site|root|static"
TIME = r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ"
# Seconds and bytes that a `collect` may ask for.
LONGEST_COLLECT, LARGEST_COLLECT = 3600, 1 << 30


def checked(grant: dict, request: dict) -> dict:
    """Failed if the key may not ask for it."""
    verb, app = request["verb"], grant["app"]
    if request.get("app", app) != app:
        raise Failed(f"this key is for {app}, not for {request['app']!r}")
    if request.get("modules"):
        raise Failed("this key cannot send code")
    if verb not in VERBS or not grant[verb]:
        raise Failed(f"this key cannot ask this server for {verb!r}")
    return {**VERBS[verb](grant[verb], request), "app": app}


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
    """Operators' terminals show it."""
    return "".join(letter if letter.isprintable() else " " for letter in str(value)[:500])


def moment(value: object) -> str:
    return matching(TIME, value, "a time")


FIELDS: dict[str, Callable] = {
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
    "result": printable,
    "migrating_on": printable,
    "migrating_until": lambda value: number(value, 1e10),
    "irreversible": bool,
}


def document(values: dict, required: str, optional: str = "") -> dict:
    names = (*required.split(), *(name for name in optional.split() if name in values))
    return {name: FIELDS[name](values[name]) for name in names}


def generation(granted: dict, field: str, request: dict) -> dict:
    for workers in granted["generations"]:
        if workers[field] == request[field]:
            return dict(workers)
    raise Failed(f"{request[field]!r:.80} are not this app's workers")


def entry(values: list) -> list:
    """layers.py checks where the path leads."""
    path, key, executable, time, link, size = values
    text = r"[^\x00]{1,4096}"
    return [
        matching(text, path, "a path"),
        matching(f"{FOLDER}|{KEY}", key, "the key of a file"),
        bool(executable),
        int(time),
        None if link is None else matching(text, link, "a path"),
        number(size, 1e12),
    ]


def release(granted: dict, request: dict) -> dict:
    return {"op": request["op"], **release_fields(granted, request)}


def release_fields(granted: dict, request: dict) -> dict:
    match request["op"]:
        case "survey":
            names = [workers["names"] for workers in granted["generations"]]
            return {"generations": names, "processes": granted["processes"]}
        case "look":
            return generation(granted, "units", request)
        case "why":
            return {**generation(granted, "units", request), "since": number(request["since"], 1e10)}
        case "unknown" | "lacking":
            sent = request.get("groups", {})
            return {
                "layers": {digest(name): [*map(digest, groups)] for name, groups in request["layers"].items()},
                "groups": {digest(name): [*map(entry, entries)] for name, entries in sent.items()},
            }
        case "fill":
            kind = matching(KINDS, request["kind"], "a part of a release")
            group = None if kind == "static" else granted["group"]
            return {"name": digest(request["name"]), "kind": kind, "group": group}
        case "place":
            parts = request["layers"].items()
            return {
                "release": release_id(request["release"]),
                "layers": {matching(KINDS, kind, "a part of a release"): digest(name) for kind, name in parts},
                "record": {**document(request["record"], "release revision who at"), "runtime": granted["runtime"]},
            }
        case "point":
            links = request["links"].items()
            return {"links": {matching("current|next|last", name, "a link"): release_or_none(to) for name, to in links}}
        case "intend":
            intent = request["intent"]
            return {
                "intent": document(intent, "target base who since migrating_on migrating_until") if intent else None
            }
        case "begin" | "turn":
            start = {"release": release_or_none(request["release"]), "fresh": bool(request.get("fresh"))}
            return {**generation(granted, "names", request), **start, "processes": granted["processes"]}
        case "retire":
            return {**generation(granted, "names", request), "kill": bool(request["kill"])}
        case "migrated":
            return document(request, "release irreversible")
        case "forget_migration":
            return document(request, "release")
        case "note":
            return {
                "line": document(request["line"], "release at who verb from result", "revision runtime irreversible")
            }
        case "prune":
            return {"spared": [*map(release_id, request["spared"][:100])]}
    raise Failed(f"this key cannot ask for {request['op']!r:.80}")


def in_release(granted: dict, request: dict) -> dict:
    name = release_id(request["release"])
    return {**granted, "release": name, "properties": [line.replace(RELEASE, name) for line in granted["properties"]]}


def migrate(granted: dict, request: dict) -> dict:
    # To systemd 0 is no limit.
    limit = max(1, int(number(request["limit"], granted["limit"])))
    progress = {"start": bool(request["start"]), "seen": number(request["seen"], 1e9)}
    return {**in_release(granted, request), "limit": limit, **progress}


def collect(granted: dict, request: dict) -> dict:
    if request["op"] == "clear":
        return {"op": "clear"}
    limit, most = max(1, int(number(request["limit"], LONGEST_COLLECT))), number(request["most"], LARGEST_COLLECT)
    return {**in_release(granted, request), "op": "collect", "limit": limit, "most": most}


def step(granted: dict, request: dict) -> dict:
    if request["name"] not in granted:
        raise Failed(f"this key cannot ask this server for {request['name']!r:.80}")
    script, pattern = granted[request["name"]]
    argument = matching(pattern, request["argument"], f"an argument of {request['name']}")
    return {"script": script.replace(ARGUMENT, shlex.quote(argument))}


VERBS = {
    "hello": lambda granted, request: granted,
    "lock": lambda granted, request: {"holder": f"a deploy key: {printable(request['holder'])}", "wait": 0},
    "release": release,
    "migrate": migrate,
    "collect": collect,
    "step": step,
}
