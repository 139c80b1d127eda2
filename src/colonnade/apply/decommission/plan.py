"""Who leaves: servers that are no longer in the spec, and roles that a server no longer has. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace

from colonnade.apply.drain.plan import drains_of, drains_of_components
from colonnade.apply.members import known_members, member_order, merge_roles
from colonnade.apply.plan import make_plan
from colonnade.components import discover
from colonnade.errors import UserError
from colonnade.model.actual import Actual
from colonnade.model.cleanup import Cleanup
from colonnade.model.design import Design
from colonnade.model.drain import Drain
from colonnade.model.plan import RETIRE, Change, Plan
from colonnade.model.site import Server, Site


@dataclass(frozen=True)
class Removal:
    """One server's leave from the site, or from some of its roles."""

    server: Server
    """With the roles that it had."""
    whole_server: bool
    """It has left the spec altogether."""
    components: tuple[str, ...]
    """What leaves, in the order in which it is stopped."""
    stops: tuple[Change, ...] = ()
    """Empty where nothing runs any more, or the server is unreachable."""
    drains: tuple[Drain, ...] = ()
    cleanups: tuple[Cleanup, ...] = ()
    last: tuple[Change, ...] = ()
    """What is taken off the server itself once the others have no use for it."""


def shrinking_servers(site: Site, actual: Mapping[str, Actual]) -> dict[str, Server]:
    """Servers that had more than the spec gives them now, by name.

    UserError for a server that the spec calls by another name now: it would be taken for one that left.
    """
    addresses = {server.address: server.name for server in site.servers}
    remembered = {(server.name, server.address) for state in actual.values() for server in state.servers}
    servers = {}
    for name, server in known_members(actual).items():
        now = site.by_name.get(name)
        if now is None and (addresses.get(server.address), server.address) in remembered:
            # One server was away when this one left, and another one got its address.
            continue
        if now is None and server.address in addresses:
            text = f"{server.address} is {addresses[server.address]} now and was {name} at the last apply"
            raise UserError(name, text, f"take {name} out of the spec, apply, then add it under its new name")
        if now is None or server.roles - now.roles:
            servers[name] = server
    return servers


def site_during_removal(site: Site, actual: Mapping[str, Actual]) -> Site:
    """The site with those that leave still in it, for as long as something of theirs runs."""
    shrinking = {
        name: server for name, server in shrinking_servers(site, actual).items() if _runs(site, server, actual)
    }
    servers = {s.name: merge_roles(s, shrinking[s.name]) if s.name in shrinking else s for s in site.servers}
    names = member_order(site.servers, known_members(actual))
    return replace(
        site, servers=tuple({**shrinking, **servers}[name] for name in names if name in {**shrinking, **servers})
    )


def _runs(site: Site, server: Server, actual: Mapping[str, Actual]) -> bool:
    if server.name not in actual:
        return False
    units = actual[server.name].manifest["units"].values()
    return bool(set(_components(site, server)) & {unit["component"] for unit in units if unit["running"]})


def _components(site: Site, server: Server) -> list[str]:
    """What leaves the server."""
    now = site.by_name.get(server.name)
    shrinking = (c for c in discover().values() if c.on(server) and not (now and c.on(now)))
    return [component.name for component in shrinking if not component.runs_after_removal]


def plan_additions(wide: Design, final: Design, actual: Mapping[str, Actual]) -> Plan:
    """New servers join before old ones are removed. The old ones let them in: one of them may lead etcd,
    or be the primary. Nothing else is done there: on a rerun some of it has been stopped for good."""
    plan = make_plan(wide, {name: state for name, state in actual.items() if name in wide.servers})
    admitting = {component.name for component in discover().values() if component.admits_members}
    changes = (c for c in plan.changes if c.server in final.servers or (c.component in admitting and not c.stops))
    return replace(plan, changes=tuple(changes))


def plan_removals(wide: Design, final: Design, actual: Mapping[str, Actual]) -> tuple[Removal, ...]:
    """`wide` still has those that leave, `final` has not."""
    site = final.layout.site
    return tuple(
        _removal(wide, final, server, actual.get(name)) for name, server in shrinking_servers(site, actual).items()
    )


def _removal(wide: Design, final: Design, server: Server, actual: Actual | None) -> Removal:
    site = final.layout.site
    ranked = [name for phase in reversed(wide.order) for name in phase]
    components = tuple(name for name in ranked if name in _components(site, server))
    whole_server = server.name not in site.by_name
    drains = drains_of_components(drains_of(wide.layout, server), components) if server.name in wide.servers else ()
    farewells = [f for name in components for f in discover()[name].cleanups(final.layout, server)]
    stops = tuple(_stops(server, components, actual)) if actual else ()
    last = tuple(_last(server, whole_server, components, actual)) if actual else ()
    return Removal(server, whole_server, components, stops, drains if stops else (), tuple(farewells), last)


def _stops(server: Server, components: tuple[str, ...], actual: Actual) -> Iterator[Change]:
    for component in components:
        for name, entry in sorted(actual.manifest["units"].items()):
            if entry["component"] == component:
                step = {"op": "unit", "component": component, "name": name, "action": "stop", "forget": True}
                yield Change(server.name, component, "stop", name, "none, drained before", stops=True, step=step)


def _last(server: Server, whole_server: bool, components: tuple[str, ...], actual: Actual) -> Iterator[Change]:
    data = [path for name in components for path in discover()[name].data_paths]
    step = {"component": "base", "data": data, "name": server.name, "address": server.address}
    if whole_server:
        count = len(actual.manifest["files"])
        yield Change(server.name, RETIRE, "remove", f"all {count} files of the site", step={"op": "retire", **step})
    elif data:
        yield Change(
            server.name, RETIRE, "remove", f"data of {', '.join(components)}", step={"op": "put-aside", **step}
        )


def removal_changes(removal: Removal) -> tuple[Change, ...]:
    """A leave as the lines of a plan."""
    name, lost = removal.server.name, "" if removal.last or not removal.whole_server else "it cannot be reached: "
    changes = [
        Change(name, d.component, "drain", f"at {d.run_on}", "none, in-flight requests finish first")
        for d in removal.drains
    ]
    changes += [*removal.stops]
    changes += [Change(name, f.component, "forget", f.text, f"{lost}none for the others") for f in removal.cleanups]
    if lost and not removal.cleanups:
        changes.append(Change(name, RETIRE, "forget", name, f"{lost}shut it down permanently"))
    return (*changes, *removal.last)
