"""Which servers an operator has taken out of rotation."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.apply.drain.plan import drains_of
from colonnade.components.base.api import drained_by_operator
from colonnade.components.haproxy.api import FILE
from colonnade.model.drain import Drain
from colonnade.model.layout import Layout
from colonnade.model.probe import PlannedOutage
from colonnade.model.site import Role, Site
from colonnade.remote.fleet import Fleet
from colonnade.remote.texts import read_texts

MAINTENANCE = "maintenance"
READ_MAINTENANCE = f"[ ! -s {FILE} ] || for app in $(cat {FILE}); do echo {MAINTENANCE} $app; done"
Out = frozenset[tuple[str, str]]
"""(component, server): kept away from at least one place that would send it work."""


def _outage_scripts(layout: Layout) -> dict[str, str]:
    """Returns the script that prints the planned outage, for each server that sends work to others."""
    drains_on: dict[str, dict[tuple[str, str], list[Drain]]] = {}
    for server in layout.site.servers:
        for drain in drains_of(layout, server):
            drains_on.setdefault(drain.run_on, {}).setdefault((drain.component, drain.server), []).append(drain)
    scripts = {name: status_script(drains.items()) for name, drains in drains_on.items()}
    for server in layout.with_role(Role.LB):
        scripts[server.name] = f"{scripts.get(server.name, '')}\n{READ_MAINTENANCE}"
    return scripts


def _parse_planned_outage(site: Site, texts: Iterable[str]) -> PlannedOutage:
    """Reads what those scripts have printed. Maintenance counts if any load balancer has it."""
    pairs = {(kind, name) for text in texts for kind, name in map(str.split, text.splitlines())}
    apps = tuple(app.name for app in site.apps if (MAINTENANCE, app.name) in pairs)
    return PlannedOutage(frozenset(pair for pair in pairs if pair[0] != MAINTENANCE), apps)


async def read_planned_outage(layout: Layout, fleet: Fleet) -> PlannedOutage:
    return _parse_planned_outage(layout.site, (await read_texts(fleet, _outage_scripts(layout))).values())


async def apps_in_maintenance(layout: Layout, fleet: Fleet) -> tuple[str, ...]:
    texts = await read_texts(fleet, {server.name: READ_MAINTENANCE for server in layout.with_role(Role.LB)})
    return _parse_planned_outage(layout.site, texts.values()).maintenance


async def read_drained(layout: Layout, fleet: Fleet) -> Out:
    return (await read_planned_outage(layout, fleet)).drained


def status_script(drains: Iterable[tuple[tuple[str, str], list[Drain]]]) -> str:
    """Returns a script that prints a line for each component and server that an operator has drained where it runs."""
    lines = []
    for (component, server), component_drains in drains:
        out = " || ".join(f"{{ {drained_by_operator(drain)}; }}" for drain in component_drains)
        lines.append(f"if {out}; then echo {component} {server}; fi")
    return "\n".join(lines)
