"""Reads the servers' marks, and finds each deploy, rollback, restart and apply that has left an app unfinished."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from colonnade.model.app import App
from colonnade.model.recovery import UNFINISHED_PATCH, UNFINISHED_RECOVERY, UNFINISHED_RESTORE
from colonnade.model.site import Role, Site
from colonnade.model.unfinished_change import UnfinishedChange
from colonnade.onhost.lib.answers import Document
from colonnade.onhost.lib.standby_paths import UNFINISHED_TAKEOVER
from colonnade.onhost.steps.unfinished import AppMarks, Marks, read_marks
from colonnade.remote.agent import ask
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet

KINDS = {
    UNFINISHED_RESTORE: "restore",
    f"{UNFINISHED_RESTORE}-of-*": "restore",
    UNFINISHED_RECOVERY: "recovery",
    UNFINISHED_TAKEOVER: "takeover",
    UNFINISHED_PATCH: "patch",
}


async def read_site_marks(site: Site, fleet: Fleet, ending_leases: str = "") -> dict[str, Marks]:
    """Returns the marks of each server that answers, in one round trip."""
    with_apps = servers_with_apps(site, fleet).remotes

    async def read_server(remote: Remote) -> Marks:
        apps = [app.name for app in site.apps if remote.server.name in with_apps]
        return await ask(remote, read_marks, KINDS, apps, ending_leases)

    marks, _ = await fleet.run_on(read_server)
    return marks


def servers_with_apps(site: Site, fleet: Fleet) -> Fleet:
    """Returns the app servers and web servers, which alone have marks of apps."""
    names = fleet.reached((*site.with_role(Role.APP), *site.with_role(Role.WEB)))
    return Fleet({name: fleet.remotes[name] for name in names})


async def read_unfinished_changes(site: Site, fleet: Fleet) -> list[UnfinishedChange]:
    return changes_of_site(site, await read_site_marks(site, servers_with_apps(site, fleet)))


def changes_of_site(site: Site, marks: Mapping[str, Marks]) -> list[UnfinishedChange]:
    changes = list[UnfinishedChange]()
    for app in site.apps:
        of_app = {server: own["apps"][app.name] for server, own in marks.items() if app.name in own["apps"]}
        changes += unfinished_changes(app, of_app)
    return changes


def unfinished_changes(app: App, marks: Mapping[str, AppMarks]) -> Iterator[UnfinishedChange]:
    """Yields what no command is at work on. Pure."""
    if any(of_server["is_attended"] for of_server in marks.values()):
        return
    name, option = app.spec_name, f"--app {app.spec_name}"
    if intents := _current_intents(marks):
        intent = max(intents.values(), key=lambda intent: (intent.get("number", 0), intent.get("since", "")))
        verb = "rollback" if intent.get("verb") == "rollback" else "deploy"
        command = f"colonnade rollback {intent['target']}" if verb == "rollback" else "colonnade deploy"
        yield UnfinishedChange(app.name, verb, f"a {verb} of {name}", f"{command} {option}", tuple(intents))
    changes = {server: of_server["changes"] for server, of_server in marks.items() if of_server["changes"]}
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


def _current_intents(marks: Mapping[str, AppMarks]) -> dict[str, Document]:
    """Returns the servers' intents.

    It leaves out one that a server has kept while it was away, and the others finished a later change.
    """
    latest = max((of_server["live_number"] for of_server in marks.values()), default=0)
    return {
        server: of_server["intent"]
        for server, of_server in marks.items()
        if of_server["intent"] and latest <= max(of_server["live_number"], of_server["intent"].get("number", 0))
    }
