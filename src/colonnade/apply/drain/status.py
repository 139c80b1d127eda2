"""Which servers an operator has taken out of rotation."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable

from colonnade.apply.drain.plan import drains_of
from colonnade.components.base.api import drained_by_operator
from colonnade.components.haproxy.api import FILE
from colonnade.model.drain import Drain
from colonnade.model.layout import Layout
from colonnade.model.probe import PlannedOutage
from colonnade.model.site import Role
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet

READ_MAINTENANCE = f"cat {FILE}"
Out = frozenset[tuple[str, str]]
"""(component, server): kept away from at least one place that would send it work."""


async def read_planned_outage(layout: Layout, fleet: Fleet) -> PlannedOutage:
    out, apps = await asyncio.gather(read_drained(layout, fleet), apps_in_maintenance(layout, fleet))
    return PlannedOutage(out, apps)


async def apps_in_maintenance(layout: Layout, fleet: Fleet) -> tuple[str, ...]:
    """Apps for which at least one balancer answers itself."""

    async def read_maintenance(remote: Remote) -> list[str]:
        return (await remote.run(READ_MAINTENANCE)).text.split()

    answers, _ = await fleet.run_on(read_maintenance, fleet.reached(layout.with_role(Role.LB)))
    names = {name for answer in answers.values() for name in answer}
    return tuple(app.name for app in layout.site.apps if app.name in names)


async def read_drained(layout: Layout, fleet: Fleet) -> Out:
    """One round trip to each server that sends work to others."""
    drains_on: dict[str, dict[tuple[str, str], list[Drain]]] = {}
    for server in layout.site.servers:
        for drain in drains_of(layout, server):
            drains_on.setdefault(drain.run_on, {}).setdefault((drain.component, drain.server), []).append(drain)

    async def read_server(remote: Remote) -> list[tuple[str, str]]:
        drains = drains_on[remote.server.name]
        words = (line.split() for line in (await remote.run(status_script(drains.items()))).text.splitlines())
        return [(component, server) for component, server in words]

    answers, _ = await fleet.run_on(read_server, [name for name in drains_on if name in fleet.remotes])
    return frozenset(pair for answer in answers.values() for pair in answer)


def status_script(drains: Iterable[tuple[tuple[str, str], list[Drain]]]) -> str:
    """A script that prints a line for each component and server that is kept out where it runs."""
    lines = []
    for (component, server), component_drains in drains:
        out = " || ".join(f"{{ {drained_by_operator(drain)}; }}" for drain in component_drains)
        lines.append(f"if {out}; then echo {component} {server}; fi")
    return "\n".join(lines)
