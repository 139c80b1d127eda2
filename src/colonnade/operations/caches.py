"""Takes out of the apps' Valkeys what a change of the database's history has made wrong."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.progress import Log, server_lines
from colonnade.model.recovery import STALE_CACHE
from colonnade.model.site import Role, Site
from colonnade.onhost.steps.cached_keys import delete_keys
from colonnade.onhost.steps.unfinished import read_mark
from colonnade.operations.maintenance import switch_maintenance
from colonnade.remote.agent import ask
from colonnade.remote.fleet import Fleet
from colonnade.remote.marks import set_mark
from colonnade.remote.waiting import Wait, waiting_for

# Seconds in which Sentinel replaces a primary that has just been lost.
FAILOVER = 30.0
UNRECORDED = "the state of Valkey cannot be recorded"
CLEARED = "Valkey keeps only queues and counters: sessions and cached values are deleted."
EMPTIED = "The app's Valkey is emptied: its sessions and tasks would refer to other rows."
STAYS_CLOSED = "stays in maintenance, because its Valkey has outdated values and no primary"


async def empty_cache(site: Site, fleet: Fleet, app: App) -> None:
    """Deletes all keys of the app's Valkey. Raises UserError if it has no primary that does so."""
    if not await _delete(site, fleet, app, keep_queues=False):
        raise UserError(app.spec_name, "its Valkey has no primary that takes writes", "colonnade status")


async def mark_stale(site: Site, fleet: Fleet, apps: Iterable[App]) -> None:
    """Notes on the database servers that these apps' Valkeys must be cleared."""
    for app in apps:
        await set_mark(fleet, _mark(app), "", UNRECORDED, fleet.reached(site.with_role(Role.DB)))


async def try_clear_stale(site: Site, fleet: Fleet) -> list[App]:
    """Deletes sessions and cached values of the marked apps. Returns the apps whose Valkey has not done so."""
    databases, stale = fleet.reached(site.with_role(Role.DB)), []
    for app in site.apps:
        if not await _is_marked(fleet, databases, app):
            continue
        if await _delete(site, fleet, app, keep_queues=True):
            await set_mark(fleet, _mark(app), None, UNRECORDED, databases)
        else:
            stale.append(app)
    return stale


async def clear_stale(site: Site, fleet: Fleet, log: Log) -> list[App]:
    """Like `try_clear_stale`, but waits for a failover. The apps that it returns are in maintenance."""
    wait = Wait(FAILOVER, 1.0)
    with waiting_for(server_lines(log), site.name, "Valkey to delete sessions and cached values"):
        while (stale := await try_clear_stale(site, fleet)) and await wait.pause():
            pass
    for app in stale:
        await switch_maintenance(site, fleet, "on", [app.name])
        log(f"warning: {app.spec_name} {STAYS_CLOSED}")
    return stale


def require_none_stale(stale: Sequence[App]) -> None:
    """Raises UserError for the apps that `clear_stale` has returned. A command calls this when all else is done."""
    if stale:
        hint = "colonnade recover, and then for each app: colonnade maintenance off --app APP"
        raise UserError(" and ".join(app.spec_name for app in stale), f"{STAYS_CLOSED}; all else is done", hint)


async def _delete(site: Site, fleet: Fleet, app: App, *, keep_queues: bool) -> bool:
    names = fleet.reached(site.with_role(Role.CACHE))
    answers, _ = await fleet.run_on(lambda remote: ask(remote, delete_keys, app.name, keep_queues=keep_queues), names)
    return any(answers.values())


async def _is_marked(fleet: Fleet, databases: list[str], app: App) -> bool:
    """Passes over a server that does not answer: each database server has the mark."""
    texts, _ = await fleet.run_on(lambda remote: ask(remote, read_mark, _mark(app), UNRECORDED), databases)
    return any(text is not None for text in texts.values())


def _mark(app: App) -> str:
    return f"{STALE_CACHE}-of-{app.name}"
