"""Why a server's components must not be stopped now. Pure: readings in, objections out."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components import discover
from colonnade.model.component import Objection, healthy_servers, stop_ends_tier
from colonnade.model.plan import Change
from colonnade.model.probe import Reading, Readings, Status, stands_by_for
from colonnade.model.site import Server, Site


def objection(site: Site, readings: Readings, server: Server, changes: Iterable[Change]) -> Objection | None:
    """The first objection to what these changes stop on the server."""
    return stop_objection(site, readings, server, {change.component for change in changes if change.stops})


def stop_objection(site: Site, readings: Readings, server: Server, components: Iterable[str]) -> Objection | None:
    objections = (_component_objection(site, readings, server, name) for name in sorted(components))
    return next((objection for objection in objections if objection is not None), None)


def _component_objection(site: Site, readings: Readings, server: Server, name: str) -> Objection | None:
    component = discover().get(name)
    if component is None or (component.rests_on_standby and stands_by_for(readings.get(server.name, ()))):
        return None
    if component.stop_objection is not None:
        return component.stop_objection(site, readings, server)
    return _last_of_its_tier(site, readings, server, name)


def _last_of_its_tier(site: Site, readings: Readings, server: Server, name: str) -> Objection | None:
    """Without a rule of its own a component may stop while its tier serves without this server."""
    survives = discover()[name].survives
    alive = healthy_servers(name, readings, server, (Status.OK, Status.DEGRADED))
    # A tier that does not serve now has nothing to lose; this may be what repairs it.
    if survives is None or not stop_ends_tier(survives, site, alive, server):
        return None
    tier = survives(site, alive)
    return Objection(f"{server.name} is the last healthy {tier.name if tier else name} server")


def newly_unhealthy(before: Iterable[Reading], after: Iterable[Reading], components: Iterable[str]) -> list[Reading]:
    """Readings of these components that are down or unknown now and were not before."""
    names = set(components)
    bad = {(r.component, r.name) for r in before if r.status in ("down", "unknown")}
    return [
        r
        for r in after
        if r.component in names and r.status in ("down", "unknown") and (r.component, r.name) not in bad
    ]
