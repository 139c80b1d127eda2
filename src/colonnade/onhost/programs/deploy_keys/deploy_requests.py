"""Turns a deploy key's request into the call of a step. Changes nothing.

Each call is built anew: an argument comes from the grant that `apply` wrote, or is checked here. Others are dropped.
"""

from __future__ import annotations

import shlex
from collections.abc import Callable
from functools import partial
from typing import Any, Literal

from colonnade.onhost.lib.answers import Document, Failed, not_granted
from colonnade.onhost.programs.deploy_keys.grant import (
    ARGUMENT,
    RELEASE,
    Grant,
    MigrateGrant,
    PagesGrant,
    ReleaseGrant,
    Scripts,
    Workers,
)
from colonnade.onhost.programs.deploy_keys.key_steps import run_script, say_hello
from colonnade.onhost.programs.deploy_keys.request_values import (
    digest,
    document,
    entry,
    group_names,
    layer_kind,
    matching,
    number,
    printable,
    release_id,
    release_or_none,
)
from colonnade.onhost.steps import (
    app_survey,
    change_number,
    collect,
    events,
    generations,
    https,
    in_use,
    lock,
    migrate,
    receive_layers,
    release,
    visitor_results,
)

# Seconds and bytes that a `collect` may ask for.
LONGEST_COLLECT, LARGEST_COLLECT = 3600, 1 << 30

# Requests that the health gate may send at once, and the seconds that they may take.
MOST_PAGES, LONGEST_PAGE = 1000, 86400


def checked(grant: Grant, request: Document) -> partial[Any]:
    """Returns the call that the request asks for. Raises Failed if the key may not ask for it."""
    verb, app = request["verb"], grant["app"]
    require_own_app(app, request)
    if verb not in VERBS or not (granted := grant.get(verb)):
        raise Failed(not_granted(verb))
    return VERBS[verb](app, granted, request)


def require_own_app(app: str, request: Document) -> None:
    """Raises Failed if the request names another app, or brings code."""
    if request.get("app", app) != app:
        raise Failed(f"this key is for {app}, not for {request['app']!r}")
    if request.get("modules"):
        raise Failed("this key cannot send code")


def granted_workers(granted: ReleaseGrant, field: Literal["names", "units"], request: Document) -> Workers:
    """Returns the granted workers whose `names` or `units` the request has."""
    for workers in granted["generations"]:
        if workers[field] == request[field]:
            return workers
    raise Failed(f"{request[field]!r:.80} are not this app's workers")


def release_call(app: str, granted: ReleaseGrant, request: Document) -> partial[Any]:
    """Validates a request about releases or workers, and returns the call that carries it out."""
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
            slots = [workers["names"] for workers in granted["generations"]]
            return partial(app_survey.survey, app, slots)
        case "look":
            return partial(app_survey.read_states, app, granted_workers(granted, "units", request)["units"])
        case "why":
            units = granted_workers(granted, "units", request)["units"]
            return partial(app_survey.read_logs, app, units, number(request["age"], 1e10))
        case "answers":
            health_path = printable(request["health_path"])
            return partial(visitor_results.count_answers, app, number(request["since"], 1e10), health_path)
        case "begin":
            names = granted_workers(granted, "names", request)["names"]
            return partial(generations.start_workers, app, release_or_none(request["release"]), names, "", command)
        case "turn":
            names, name = granted_workers(granted, "names", request)["names"], release_or_none(request["release"])
            fresh = bool(request.get("fresh"))
            return partial(generations.start_release, app, name, names, fresh, "", command)
        case "retire":
            workers = granted_workers(granted, "names", request)
            return partial(
                generations.retire_workers, app, workers["names"], workers["end"], bool(request["kill"]), command
            )
        case "renew":
            return partial(generations.renew_candidate, app, command)
        case "withdraw":
            return partial(generations.withdraw_candidate, app)
    raise Failed(f"this key cannot ask for {request['op']!r:.80}")


def granted_unit(granted: MigrateGrant | collect.CollectUnit, name: str) -> Any:
    """Returns the unit that `apply` has granted, for this release."""
    return {**granted, "properties": [line.replace(RELEASE, name) for line in granted["properties"]]}


def migrate_call(app: str, granted: MigrateGrant, request: Document) -> partial[Any]:
    """Validates a request for a migration, and returns the call that carries it out."""
    # To systemd 0 is no limit.
    limit = max(1, int(number(request["limit"], granted["limit"])))
    name, seen = release_id(request["release"]), int(number(request["seen"], 1e9))
    shown = int(number(request["shown"], 1e12))
    unit = granted_unit(granted, name)
    return partial(migrate.run_migration, app, name, unit, bool(request["start"]), limit, seen, shown=shown)


def collect_call(app: str, granted: collect.CollectUnit, request: Document) -> partial[Any]:
    """Validates a request to collect static files or to remove them, and returns the call that carries it out."""
    if request["op"] == "clear":
        return partial(collect.remove_collected, app)
    limit, most = max(1, int(number(request["limit"], LONGEST_COLLECT))), number(request["most"], LARGEST_COLLECT)
    name = release_id(request["release"])
    return partial(collect.collect_static, app, name, granted_unit(granted, name), limit, most)


def pages_call(app: str, granted: PagesGrant, request: Document) -> partial[Any]:
    """Validates a request for pages of the health gate, and returns the call that fetches them."""
    number(len(request["requests"]), MOST_PAGES)
    requests = [granted_page(granted, path, sent) for path, sent in request["requests"]]
    return partial(https.request_pages, granted["host"], requests, number(request["seconds"], LONGEST_PAGE))


def granted_page(granted: PagesGrant, path: str, sent: Document) -> tuple[str, dict[str, str]]:
    """Returns the path with its granted headers, each behind its password. Raises Failed for another path."""
    if path not in granted["paths"]:
        raise Failed(f"{path!r:.80} is not a page of this app's health gate")
    return path, {
        name: password + matching("[!-~]{0,300}", sent[name], "a header")
        for name, password in granted["passwords"].items()
        if name in sent
    }


def script_call(app: str, granted: Scripts, request: Document) -> partial[Any]:
    """Validates a request for a granted script and its argument, and returns the call that runs the script."""
    if request["name"] not in granted:
        raise Failed(not_granted(request["name"]))
    script, pattern = granted[request["name"]]
    argument = matching(pattern, request["argument"], f"an argument of {request['name']}")
    return partial(run_script, script.replace(ARGUMENT, shlex.quote(argument)))


def number_call(app: str, granted: bool, request: Document) -> partial[Any]:
    return partial(change_number.raise_number, app, int(number(request["number"], 1e9)))


def event_call(
    app: str, granted: bool, request: Document, verbs: str = "deploy|rollback", developer: str = ""
) -> partial[Any]:
    """Validates the event of a command with one of these verbs, and returns the call that records it."""
    run = matching("[0-9a-f]{16}", request["run"], "a run")
    command = matching(f"({verbs})( .*)?", printable(request["command"]), "a deploy or a rollback")
    status = None if request["status"] is None else int(number(request["status"], 255))
    client, detail = printable(request["client"]), printable(request["detail"])
    return partial(events.write_event, run, command, client, status, detail, app, developer)


VERBS: dict[str, Callable[[str, Any, Document], partial[Any]]] = {
    "hello": lambda app, granted, request: partial(say_hello, app, granted),
    "lock": lambda app, granted, request: partial(lock.hold_lock, f"a deploy key: {printable(request['holder'])}", 0),
    "number": number_call,
    "event": event_call,
    "release": release_call,
    "migrate": migrate_call,
    "collect": collect_call,
    "pages": pages_call,
    "step": script_call,
}
