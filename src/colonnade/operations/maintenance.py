"""Turns the maintenance page of apps on and off, on every load balancer."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Literal

from colonnade.components.haproxy.api import turn_off, turn_on
from colonnade.components.shared.haproxy_admin import BALANCER
from colonnade.model.site import Role, Site
from colonnade.operations.opening.opening import open_operation
from colonnade.operations.session import Session
from colonnade.remote.fleet import Fleet


async def maintenance(session: Session, state: Literal["on", "off"], apps: Iterable[str]) -> None:
    async with open_operation(session, "maintenance") as fleet:
        away = await switch_maintenance(session.site, fleet, state, apps)
    for name in away:
        session.log(f"{name} cannot be reached: run the command again when it is reachable")


async def switch_maintenance(site: Site, fleet: Fleet, state: Literal["on", "off"], apps: Iterable[str]) -> list[str]:
    """Names of the load balancers that cannot be reached. Raises UserError when one of the others fails."""
    script = " && ".join((turn_on if state == "on" else turn_off)(app, BALANCER) for app in apps)
    balancers = site.with_role(Role.LB)
    await fleet.require(
        script, f"maintenance could not be switched {state}", fleet.reached(balancers), hint="try again"
    )
    return [server.name for server in balancers if server.name not in fleet.remotes]
