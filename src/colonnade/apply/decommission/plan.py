"""What is removed: servers that are no longer in the spec, and roles that a server no longer has. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace

from colonnade.apply.drain.plan import drains_of, drains_of_components
from colonnade.apply.generations import stop_app
from colonnade.apply.members import known_members, member_order, merge_roles
from colonnade.apply.plan import make_plan
from colonnade.apply.unit_changes import stop_step
from colonnade.components import discover
from colonnade.errors import UserError
from colonnade.model.actual import Actual
from colonnade.model.app import App
from colonnade.model.cleanup import Cleanup
from colonnade.model.design import Design
from colonnade.model.drain import Drain
from colonnade.model.layout import Layout
from colonnade.model.plan import GENERATION, RETIRE, Change, Plan
from colonnade.model.site import Server, Site
from colonnade.onhost.steps.plan_steps import ArchiveData, RemoveSite


@dataclass(frozen=True)
class Removal:
    """The removal of one server from the site, or from some of its roles."""

    server: Server
    """With the roles that it had."""
    whole_server: bool
    """It is no longer in the spec."""
    components: tuple[str, ...]
    """What is removed, in the order in which it is stopped."""
    stops: tuple[Change, ...] = ()
    """Empty where nothing runs any more, or the server is unreachable."""
    drains: tuple[Drain, ...] = ()
    cleanups: tuple[Cleanup, ...] = ()
    deletions: tuple[Change, ...] = ()
    """Files and data on the server itself, once the others have no use for it."""


def shrinking_servers(site: Site, actual: Mapping[str, Actual]) -> dict[str, Server]:
    """Returns the servers that had more roles than the spec gives them now, or have left it, by name.

    UserError for a server that the spec calls by another name now: it would be taken for a removed one.
    """
    addresses = {server.address: server.name for server in site.servers}
    members = {(server.name, server.address) for state in actual.values() for server in state.servers}
    servers = {}
    for name, server in known_members(actual).items():
        now = site.by_name.get(name)
        if now is None and (addresses.get(server.address), server.address) in members:
            # One server was unreachable when this one was removed, and another one got its address.
            continue
        if now is None and server.address in addresses:
            text = f"{server.address} is {addresses[server.address]} now and was {name} at the last apply"
            hint = f"call it {name} again: a server cannot be renamed"
            if not site.has_one_server:
                hint += f". To replace {name}, take it out of the spec, apply, then add it under its new name"
            raise UserError(name, text, hint)
        if now is None or server.roles - now.roles:
            servers[name] = server
    return servers


def site_during_removal(site: Site, actual: Mapping[str, Actual]) -> Site:
    """Returns the site with the removed servers still in it, for as long as something of theirs runs."""
    shrinking = {
        name: server for name, server in shrinking_servers(site, actual).items() if _runs(site, server, actual)
    }
    servers = {s.name: merge_roles(s, shrinking[s.name]) if s.name in shrinking else s for s in site.servers}
    names = member_order(site.servers, known_members(actual))
    return replace(
        site, servers=tuple({**shrinking, **servers}[name] for name in names if name in {**shrinking, **servers})
    )


def _runs(site: Site, server: Server, actual: Mapping[str, Actual]) -> bool:
    """Returns whether anything that is to be removed from the server still runs there."""
    if server.name not in actual:
        return False
    units = actual[server.name].manifest["units"].values()
    running = {entry["component"] for entry in units if entry["running"]}
    return bool(set(_components(site, server)) & (running | {"app"} if actual[server.name].apps else running))


def _components(site: Site, server: Server) -> list[str]:
    """Returns the names of the components that are removed from the server."""
    now = site.by_name.get(server.name)
    shrinking = (c for c in discover().values() if c.on(server) and not (now and c.on(now)))
    return [component.name for component in shrinking if not component.runs_after_removal]


def plan_additions(transition: Design, target: Design, actual: Mapping[str, Actual]) -> Plan:
    """Plans how new servers join before old ones are removed.

    The old ones let them in: one of them may lead etcd, or be the primary. Nothing else is done there, because on a
    rerun some of it has been stopped for good.
    """
    plan = make_plan(transition, {name: state for name, state in actual.items() if name in transition.servers})
    admitting = {component.name for component in discover().values() if component.admits_members}
    removed = {(s.name, name) for s in transition.layout.site.servers for name in _components(target.layout.site, s)}

    def is_wanted(change: Change) -> bool:
        starts = change.first or change.stops or change.action == "start"
        if starts and (change.server, change.component) in removed:
            return False
        if change.component == GENERATION and (change.server, "app") in removed:
            return False
        return change.server in target.servers or (change.component in admitting and not change.stops)

    return replace(plan, changes=tuple(filter(is_wanted, plan.changes)))


def plan_removals(transition: Design, target: Design, actual: Mapping[str, Actual]) -> tuple[Removal, ...]:
    """Plans the removal of each server or role. `transition` still has the removed servers, and `target` has not."""
    site = target.layout.site
    return tuple(
        _removal(transition, target, server, actual.get(name))
        for name, server in shrinking_servers(site, actual).items()
    )


def _removal(transition: Design, target: Design, server: Server, actual: Actual | None) -> Removal:
    """Plans one server's removal: its drains, stops, cleanups and deletions."""
    site = target.layout.site
    ranked = [name for phase in reversed(transition.order) for name in phase]
    components = tuple(name for name in ranked if name in _components(site, server))
    whole_server = server.name not in site.by_name
    drains = (
        drains_of_components(drains_of(transition.layout, server), components)
        if server.name in transition.servers
        else ()
    )
    cleanups = [cleanup for name in components for cleanup in discover()[name].cleanups(target.layout, server)]
    stops = tuple(_stops(server, components, actual)) if actual else ()
    deletions = tuple(_deletions(target.layout, server, whole_server, components, actual)) if actual else ()
    return Removal(server, whole_server, components, stops, drains if stops else (), tuple(cleanups), deletions)


def _stops(server: Server, components: tuple[str, ...], actual: Actual) -> Iterator[Change]:
    """Yields the changes that stop the components' units and the apps on the server."""
    for component in components:
        if component == "app":
            yield from (stop_app(server.name, component, app, "none, drained before") for app in actual.apps)
        for name, entry in sorted(actual.manifest["units"].items()):
            if entry["component"] == component:
                step = stop_step(component, name, forget=True)
                yield Change(server.name, component, "stop", name, "none, drained before", stops=True, step=step)


def _deletions(
    layout: Layout, server: Server, whole_server: bool, components: tuple[str, ...], actual: Actual
) -> Iterator[Change]:
    """Yields the change that removes the site from the server, or archives the data of its removed roles."""
    data = [path for name in components for path in discover()[name].data_of(layout)]
    if whole_server:
        count = len(actual.manifest["files"])
        step = RemoveSite(op="retire", data=data, name=server.name, address=server.address)
        yield Change(server.name, RETIRE, "remove", f"all {count} files of the site", step=step)
    elif data:
        archive = ArchiveData(op="archive-data", data=data)
        yield Change(server.name, RETIRE, "remove", f"data of {', '.join(components)}", step=archive)


def stopped_apps(site: Site, removal: Removal) -> tuple[App, ...]:
    """Returns the apps whose workers the removal stops."""
    stopped = {change.target for change in removal.stops if change.step["op"] == "stop-app"}
    return tuple(app for app in site.apps if app.name in stopped)


def removal_changes(removal: Removal) -> tuple[Change, ...]:
    """Returns a removal as the lines of a plan."""
    name, lost = removal.server.name, "" if removal.deletions or not removal.whole_server else "it cannot be reached: "
    changes = [
        Change(name, d.component, "drain", f"at {d.run_on}", "none, in-flight requests finish first")
        for d in removal.drains
    ]
    changes += [*removal.stops]
    changes += [Change(name, c.component, "forget", c.text, f"{lost}none for the others") for c in removal.cleanups]
    if lost and not removal.cleanups:
        changes.append(Change(name, RETIRE, "forget", name, f"{lost}shut it down permanently"))
    return (*changes, *removal.deletions)
