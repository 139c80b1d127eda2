"""Closes apps for a restore, and afterwards opens only what that restore has closed: docs/design/backups.md."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from typing import Literal, NamedTuple

from colonnade.components.haproxy.api import FILE, turn_off, turn_on
from colonnade.components.shared.haproxy_admin import BALANCER
from colonnade.model.app import App
from colonnade.model.progress import Log
from colonnade.model.site import Role
from colonnade.onhost.steps.background import pause_mark
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.operations.maintenance import pause_apps, resume
from colonnade.operations.opening.unfinished_restore import Switch, note_path
from colonnade.operations.session import Session
from colonnade.remote.fleet import Fleet
from colonnade.remote.marks import marked_servers, set_mark

Restore = Literal["site", "app"]
"""The restore of the whole site, or that of one app."""


class SwitchState(NamedTuple):
    """An app's maintenance page or pause on one server."""

    is_on: bool
    owner: str = ""
    """The restore that has turned it on. Empty if an operator has."""


def servers_to_claim(states: Mapping[str, SwitchState]) -> list[str]:
    """Returns the servers on which a restore becomes the owner. A switch that is on already keeps its owner."""
    return [server for server, state in states.items() if not state.is_on]


def servers_to_open(states: Mapping[str, SwitchState], restore: Restore) -> list[str]:
    """Returns the servers on which this restore, or an interrupted attempt at it, has turned the switch on."""
    return [server for server, state in states.items() if state.owner == restore]


def stays_on(states: Mapping[str, SwitchState], restore: Restore) -> bool:
    """Returns whether the switch is on somewhere after this restore has opened what it owns."""
    return any(state.is_on and state.owner != restore for state in states.values())


async def show_page(session: Session, fleet: Fleet, apps: Sequence[App], restore: Restore) -> None:
    """Turns the maintenance page on, and notes on which load balancers it was off."""
    balancers = fleet.reached(session.site.with_role(Role.LB))
    for app in apps:
        await _claim(fleet, balancers, "page", app, restore)
        await fleet.require(turn_on(app.name, BALANCER), "maintenance could not be switched on", balancers)


async def hide_page(session: Session, fleet: Fleet, apps: Collection[App], restore: Restore) -> None:
    """Lets visitors in again where this restore has shut them out, and names the apps that stay in maintenance."""
    balancers = fleet.reached(session.site.with_role(Role.LB))
    for app in apps:
        states = await _read_states(fleet, balancers, "page", app)
        owned, problem = servers_to_open(states, restore), "maintenance could not be switched off"
        await fleet.require(turn_off(app.name, BALANCER), problem, owned)
        await set_mark(fleet, note_path("page", app.name), None, problem, owned)
        if stays_on(states, restore):
            session.log(f"{app.spec_name} stays in maintenance: {_open_command(app)}")


async def pause_app(servers: AppServers, log: Log) -> None:
    """Pauses the app's processes and jobs, and notes on which servers they were not paused."""
    await _claim(servers.fleet, servers.fleet.reached(servers.apps), "pause", servers.app, "app")
    await pause_apps([servers], log)


async def resume_app(servers: AppServers, log: Log) -> None:
    """Ends the pause where `pause_app` has begun it. Raises UserError unless the processes stay up."""
    fleet, app = servers.fleet, servers.app
    states = await _read_states(fleet, fleet.reached(servers.apps), "pause", app)
    if stays_on(states, "app"):
        log(f"{app.spec_name} stays paused, as it was before: {_open_command(app)}")
    owned = Fleet({name: fleet.remotes[name] for name in servers_to_open(states, "app")})
    await resume([replace(servers, fleet=owned)], log)
    await set_mark(owned, note_path("pause", app.name), None, "the end of the pause cannot be recorded")


async def _claim(fleet: Fleet, names: list[str], switch: Switch, app: App, restore: Restore) -> None:
    """Records the restore as the owner of the app's switch, on the servers where the switch is off."""
    states = await _read_states(fleet, names, switch, app)
    problem = "the state of the restore cannot be recorded"
    await set_mark(fleet, note_path(switch, app.name), restore, problem, servers_to_claim(states))


async def _read_states(fleet: Fleet, names: list[str], switch: Switch, app: App) -> dict[str, SwitchState]:
    problem = f"does not say whether {app.spec_name} is in maintenance"
    if switch == "page":
        pages = await marked_servers(fleet, FILE, problem, names)
        closed = {name for name, apps in pages.items() if app.name in apps.splitlines()}
    else:
        closed = set(await marked_servers(fleet, pause_mark(app.name), problem, names))
    owners = await marked_servers(fleet, note_path(switch, app.name), problem, names)
    return {name: SwitchState(name in closed, owners.get(name, "")) for name in names}


def _open_command(app: App) -> str:
    return f"colonnade maintenance off --app {app.spec_name}"
