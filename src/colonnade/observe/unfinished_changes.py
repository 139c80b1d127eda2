"""Finds each deploy, rollback, restart and apply that has left an app's servers unfinished."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from colonnade.components.app.api import RELEASES
from colonnade.model.app import App
from colonnade.model.scripts import shell_script
from colonnade.model.site import Role, Site
from colonnade.model.unfinished_change import UnfinishedChange
from colonnade.onhost.steps.release_state import LOCK
from colonnade.remote.fleet import Fleet
from colonnade.remote.texts import read_texts

READ = shell_script("observe", "unfinished-changes", APPS=RELEASES, LOCK=LOCK)


@dataclass
class Marks:
    """What one server has of one app."""

    is_attended: bool = False
    """A command is at work on the app."""
    intent: Mapping[str, Any] | None = None
    live_number: int = 0
    """The number of the last change that went live."""
    changes: list[str] = field(default_factory=list)


async def read_unfinished_changes(site: Site, fleet: Fleet) -> tuple[UnfinishedChange, ...]:
    """Reads the unfinished changes of each app, in one round trip to each app server and web server that answers."""
    return parse_unfinished_changes(site, await read_texts(fleet, mark_scripts(site)))


def mark_scripts(site: Site) -> dict[str, str]:
    """Returns the script that prints the marks of changes, for each server that can have any."""
    return {server.name: READ for server in (*site.with_role(Role.APP), *site.with_role(Role.WEB))}


def parse_unfinished_changes(site: Site, texts: Mapping[str, str]) -> tuple[UnfinishedChange, ...]:
    """Reads what that script has printed on each server."""
    marks = ((app, {name: parse_marks(app.name, text) for name, text in texts.items()}) for app in site.apps)
    return tuple(change for app, by_server in marks for change in unfinished_changes(app, by_server))


def parse_marks(app: str, text: str) -> Marks:
    marks = Marks()
    for line in text.splitlines():
        match line.split(" ", 2):
            case [name, *_] if name != app:
                pass
            case [_, "attended"]:
                marks.is_attended = True
            case [_, "intent", document]:
                marks.intent = _document(document)
            case [_, "live", document]:
                marks.live_number = (_document(document) or {}).get("number", 0)
            case [_, "change", change]:
                marks.changes.append(change)
    return marks


def _document(text: str) -> Mapping[str, Any] | None:
    """Returns None for a damaged file, which a deploy ignores too."""
    try:
        return dict(json.loads(text))
    except ValueError:
        return None


def unfinished_changes(app: App, marks: Mapping[str, Marks]) -> Iterator[UnfinishedChange]:
    """Yields what no command is at work on. Pure."""
    if any(of_server.is_attended for of_server in marks.values()):
        return
    name, option = app.spec_name, f"--app {app.spec_name}"
    if intents := _current_intents(marks):
        intent = max(intents.values(), key=lambda intent: (intent.get("number", 0), intent.get("since", "")))
        verb = "rollback" if intent.get("verb") == "rollback" else "deploy"
        command = f"colonnade rollback {intent['target']}" if verb == "rollback" else "colonnade deploy"
        yield UnfinishedChange(app.name, verb, f"a {verb} of {name}", f"{command} {option}", tuple(intents))
    changes = {server: of_server.changes for server, of_server in marks.items() if of_server.changes}
    for change in sorted({change for of_server in changes.values() for change in of_server}):
        servers = tuple(server for server, of_server in changes.items() if change in of_server)
        verb, _, process = change.partition("-")
        if verb == "apply":
            yield UnfinishedChange(app.name, verb, f"an apply of the settings of {name}", "colonnade apply", servers)
        elif process:
            command = f"colonnade restart {process} --app {name}"
            yield UnfinishedChange(app.name, verb, f"a restart of {process} of {name}", command, servers)
        else:
            yield UnfinishedChange(app.name, verb, f"a restart of {name}", f"colonnade restart {option}", servers)


def _current_intents(marks: Mapping[str, Marks]) -> dict[str, Mapping[str, Any]]:
    """Returns the servers' intents.

    It leaves out one that a server has kept while it was away, and the others finished a later change.
    """
    latest = max((of_server.live_number for of_server in marks.values()), default=0)
    return {
        server: of_server.intent
        for server, of_server in marks.items()
        if of_server.intent and latest <= max(of_server.live_number, of_server.intent.get("number", 0))
    }
