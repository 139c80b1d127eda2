"""The list of members that every server stores, by which removed servers are detected. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import asdict, replace
from typing import Any

from colonnade.model.actual import Actual
from colonnade.model.plan import PREPARE, Change
from colonnade.model.plurals import counted
from colonnade.model.site import Server
from colonnade.onhost.steps.plan_steps import RememberServers
from colonnade.version import VERSION

MEMBERS_STEP = "remember"


def members_change(servers: tuple[Server, ...], name: str, actual: Actual) -> Iterator[Change]:
    """Yields the change that stores the list of members on the server, if its list differs."""
    if actual.servers != servers:
        step = RememberServers(op="remember", component="base", servers=[as_dict(server) for server in servers])
        yield Change(name, PREPARE, MEMBERS_STEP, counted(len(servers), "server"), step=step)


def version_changes(servers: tuple[Server, ...], actual: Mapping[str, Actual]) -> Iterator[Change]:
    """Yields a change for each server that records another version of colonnade, for a plan that has no other change.

    Only an apply with changes records its version, and until then the site refuses this version's other commands.
    """
    step = RememberServers(op="remember", component="base", servers=[as_dict(server) for server in servers])
    for server in servers:
        record = actual[server.name].manifest.get("last_apply", {}) if server.name in actual else {}
        if any(record.get(field) not in (None, "", VERSION) for field in ("colonnade", "recorded_by")):
            yield Change(server.name, PREPARE, MEMBERS_STEP, f"colonnade {VERSION}", step=step)


def as_dict(server: Server) -> dict[str, Any]:
    return {**asdict(server), "roles": sorted(server.roles)}


def known_members(actual: Mapping[str, Actual]) -> dict[str, Server]:
    """Returns the members that the servers remember, by name, in the order of the last apply.

    Where their lists differ, a member has all roles that any list gives it.
    """
    servers: dict[str, Server] = {}
    for state in actual.values():
        for server in state.servers:
            servers[server.name] = merge_roles(servers.get(server.name, server), server)
    return servers


def merge_roles(server: Server, other: Server) -> Server:
    return replace(server, roles=server.roles | other.roles)


def member_order(site: Iterable[Server], members: Mapping[str, Server]) -> list[str]:
    """Returns the names of the site's servers, with each removed server after the one that it followed."""
    names = [server.name for server in site]
    before = ""
    for name in members:
        if name not in names:
            names.insert(names.index(before) + 1 if before in names else 0, name)
        before = name
    return names
