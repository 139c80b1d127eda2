"""What an apply does with the files of model/recovery.py. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from colonnade.components.valkey.api import WITHOUT_MAJORITY
from colonnade.model.actual import Actual
from colonnade.model.plan import PREPARE, RETIRE, Change
from colonnade.model.recovery import HAS_DATABASE, LOST
from colonnade.model.site import Role, Site


def marker_changes(site: Site, actual: Mapping[str, Actual]) -> Iterator[Change]:
    reached = [server for server in site.servers if server.name in actual]
    # A blank server learns it before etcd starts there; a new site, once it has its database.
    phase = PREPARE if has_had_database(actual) else RETIRE
    for server in reached:
        if HAS_DATABASE not in actual[server.name].markers:
            step = {"op": "marker", "path": HAS_DATABASE, "present": True, "then": None}
            yield Change(server.name, phase, "add", HAS_DATABASE, step=step)
        if LOST in actual[server.name].markers and len(reached) == len(site.servers):
            then = WITHOUT_MAJORITY if server.has(Role.CACHE) else None
            step = {"op": "marker", "path": LOST, "present": False, "then": then}
            yield Change(server.name, RETIRE, "remove", LOST, "none, all servers are there again", step=step)


def has_had_database(actual: Mapping[str, Actual]) -> bool:
    return any(HAS_DATABASE in state.markers for state in actual.values())
