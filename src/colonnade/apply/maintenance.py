"""Turns the maintenance page of apps on and off, on every load balancer."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Literal

from colonnade.components.haproxy.maintenance import turn_off, turn_on
from colonnade.components.shared.haproxy_admin import BALANCER
from colonnade.model.site import Role, Site
from colonnade.remote.fleet import Fleet


async def switch_maintenance(site: Site, fleet: Fleet, state: Literal["on", "off"], apps: Iterable[str]) -> list[str]:
    """Names of the load balancers that cannot be reached. Raises UserError when one of the others fails."""
    script = " && ".join((turn_on if state == "on" else turn_off)(app, BALANCER) for app in apps)
    balancers = site.with_role(Role.LB)
    await fleet.require(
        script, f"maintenance could not be switched {state}", fleet.reached(balancers), hint="try again"
    )
    return [server.name for server in balancers if server.name not in fleet.remotes]
