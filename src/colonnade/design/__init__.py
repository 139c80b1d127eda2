"""Spec to Design: what must be on every server. Pure: the same site, secrets and facts give the same design."""

from __future__ import annotations

import gc
import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import replace
from graphlib import TopologicalSorter
from typing import TypeVar

from colonnade.components import discover
from colonnade.design.monitored_units import monitored_units
from colonnade.design.plan_notes import plan_notes
from colonnade.design.ports import with_ports
from colonnade.design.standby import quiet_on_standby, with_conditions
from colonnade.design.tier_alerts import tier_rules
from colonnade.errors import UserError
from colonnade.model.component import Component
from colonnade.model.design import Design, ServerDesign
from colonnade.model.layout import Certificate, Facts, Layout, Listener, Offer, OutboundPort
from colonnade.model.resources import Directory, File, Package, Program, Resource, Task, Unit, User
from colonnade.model.rules import Rule
from colonnade.model.site import Server, Site
from colonnade.model.vault import Vault

Kind = TypeVar("Kind", Listener, Certificate, OutboundPort)


# The order in which kinds of resources come on a server.
KINDS = (Package, User, Directory, Program, File, Unit, Task)
RANKS: dict[type[Resource], int] = {kind: rank for rank, kind in enumerate(KINDS)}
Part = tuple[str, tuple[Resource, ...]]
"""The name of a component, and its resources."""


def lay_out(site: Site, vault: Vault, facts: Mapping[str, Facts]) -> Layout:
    """Collects every component's listeners, certificates and rules into the layout. This is pass 1 of a design."""
    first_app, site = site.apps[0].name, with_ports(site, facts)
    offers = [
        offer
        for server in site.servers
        for component in discover().values()
        if component.on(server)
        for offer in component.listen(site, server)
    ]
    offered = Layout(
        site, vault, facts, _of_kind(Listener, offers), _of_kind(Certificate, offers), _of_kind(OutboundPort, offers)
    )
    components = tuple(discover().values())
    layout = replace(
        offered,
        first_app=first_app,
        manual_upgrades=tuple(sorted({package for component in components for package in component.manual_upgrades})),
        monitored_units=monitored_units(offered, components),
        rules=_rules(offered, components),
    )
    return replace(layout, rules=quiet_on_standby(layout, components)) if site.partner else layout


def _rules(layout: Layout, components: Iterable[Component]) -> tuple[Rule, ...]:
    """Returns the monitoring rules of all components. Those of the tiers come first, because other rules use them."""
    there = [c for c in components if any(c.on(server) for server in layout.site.servers)]
    return (*tier_rules(layout, there), *(rule for component in there for rule in component.alerts(layout)))


@contextmanager
def _without_garbage_collection() -> Iterator[None]:
    """Disables garbage collection during the block.

    A design keeps all that it makes, so a collection finds nothing and costs a seventh of its time.
    """
    was_on = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if was_on:
            gc.enable()


@_without_garbage_collection()
def design(site: Site, vault: Vault, facts: Mapping[str, Facts]) -> Design:
    """Returns what must be on every server. Servers without facts are designed as small machines until measured."""
    layout = lay_out(site, vault, facts)
    order = phases(discover())
    ranked = [discover()[name] for phase in order for name in phase]
    return Design(layout, _servers(layout, ranked), order, plan_notes(site, vault))


def _servers(layout: Layout, ranked: Iterable[Component]) -> dict[str, ServerDesign]:
    """Returns each server's resources, by component. This is pass 2 of a design."""
    servers = layout.site.servers
    parts: dict[str, list[tuple[str, tuple[Resource, ...]]]] = {server.name: [] for server in servers}
    # One component at a time is faster than one server at a time: the same code runs again and again.
    for component in ranked:
        for server in filter(component.on, servers):
            resources = component.resources(layout, server)
            if layout.site.partner and component.rests_on_standby:
                resources = with_conditions(resources)
            parts[server.name].append((component.name, _sorted(resources)))
    return {server.name: ServerDesign(server, without_repeats(server, parts[server.name])) for server in servers}


def _sorted(resources: Iterable[Resource]) -> tuple[Resource, ...]:
    """Sorts resources by kind, and then by path or name. Early files, units and tasks keep their stated order."""
    return tuple(sorted(resources, key=_sort_key))


def _sort_key(resource: Resource) -> tuple[int, str]:
    match resource:
        case File(early=True) | Unit() | Task():
            name = ""
        case File() | Directory() | Program():
            name = resource.path
        case _:
            name = resource.name
    return RANKS[File if isinstance(resource, File) else type(resource)], name


def _of_kind(kind: type[Kind], offers: Iterable[Offer]) -> tuple[Kind, ...]:
    return tuple(offer for offer in offers if isinstance(offer, kind))


def without_repeats(server: Server, parts: Iterable[Part]) -> tuple[Part, ...]:
    """Keep the first of equal resources. Raises UserError for two different resources with one path or name."""
    claims: dict[str, Resource] = {}

    def is_first(resource: Resource) -> bool:
        """Claims the resource's name, and returns False for a repeat. Raises if the two resources differ."""
        if (name := _claimed_name(resource)) is None:
            return True
        if name not in claims:
            claims[name] = resource
            return True
        if claims[name] != resource:
            problem = f"two parts of the spec need {name}, each with its own content"
            raise UserError(server.name, problem, "rename the app, process or job whose name is in it")
        return False

    return tuple((component, tuple(filter(is_first, resources))) for component, resources in parts)


def _claimed_name(resource: Resource) -> str | None:
    """Return the name that no other resource may have. The plan merges packages, users and folders itself."""
    match resource:
        case File() if template := re.fullmatch(r"/etc/colonnade/apps/[^/]+\.units/(.+)", resource.path):
            # A generation writes its units from these.
            return f"the file /etc/systemd/system/{template[1]}"
        case File() | Program():
            return f"the file {resource.path}"
        case Unit():
            return f"the unit {resource.name}"
        case Task():
            return f"the task {resource.name!r}"
        case _:
            return None


def phases(components: Mapping[str, Component]) -> tuple[tuple[str, ...], ...]:
    """Sorts the components into phases. A phase waits for those before it; its members do not wait for each other.

    Raises graphlib.CycleError when `after` goes in a circle.
    """
    sorter = TopologicalSorter({name: component.after for name, component in components.items()})
    sorter.prepare()
    phases_so_far: list[tuple[str, ...]] = []
    while sorter.is_active():
        ready = tuple(sorted(sorter.get_ready()))
        phases_so_far.append(ready)
        sorter.done(*ready)
    return tuple(phases_so_far)
