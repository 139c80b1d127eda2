"""Which servers an operator has taken out of rotation."""

from __future__ import annotations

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

MAINTENANCE = "maintenance"
READ_MAINTENANCE = f"[ ! -s {FILE} ] || for app in $(cat {FILE}); do echo {MAINTENANCE} $app; done"
Out = frozenset[tuple[str, str]]
"""(component, server): kept away from at least one place that would send it work."""


async def read_planned_outage(layout: Layout, fleet: Fleet) -> PlannedOutage:
    """Runs one command on each server that sends work to others. Maintenance counts if any load balancer has it."""
    drains_on: dict[str, dict[tuple[str, str], list[Drain]]] = {server.name: {} for server in layout.with_role(Role.LB)}
    for server in layout.site.servers:
        for drain in drains_of(layout, server):
            drains_on.setdefault(drain.run_on, {}).setdefault((drain.component, drain.server), []).append(drain)

    async def read_server(remote: Remote) -> list[tuple[str, str]]:
        script = status_script(drains_on[remote.server.name].items())
        if remote.server.has(Role.LB):
            script += f"\n{READ_MAINTENANCE}"
        words = (line.split() for line in (await remote.run(script)).text.splitlines())
        return [(kind, name) for kind, name in words]

    answers, _ = await fleet.run_on(read_server, [name for name in drains_on if name in fleet.remotes])
    pairs = frozenset(pair for answer in answers.values() for pair in answer)
    apps = tuple(app.name for app in layout.site.apps if (MAINTENANCE, app.name) in pairs)
    return PlannedOutage(frozenset(pair for pair in pairs if pair[0] != MAINTENANCE), apps)


async def apps_in_maintenance(layout: Layout, fleet: Fleet) -> tuple[str, ...]:
    return (await read_planned_outage(layout, fleet)).maintenance


async def read_drained(layout: Layout, fleet: Fleet) -> Out:
    return (await read_planned_outage(layout, fleet)).drained


def status_script(drains: Iterable[tuple[tuple[str, str], list[Drain]]]) -> str:
    """A script that prints a line for each component and server that is kept out where it runs."""
    lines = []
    for (component, server), component_drains in drains:
        out = " || ".join(f"{{ {drained_by_operator(drain)}; }}" for drain in component_drains)
        lines.append(f"if {out}; then echo {component} {server}; fi")
    return "\n".join(lines)
