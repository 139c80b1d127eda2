"""What an apply does otherwise on a site that stands by, and what it refuses. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace

from colonnade.apply.members import known_members
from colonnade.components import discover
from colonnade.components.standby.api import ROLE
from colonnade.errors import UserError
from colonnade.model.actual import Actual
from colonnade.model.plan import PREPARE, Change
from colonnade.model.resources import Resource, Task, Unit
from colonnade.model.site import Site
from colonnade.onhost.lib.standby_paths import STANDS_BY
from colonnade.onhost.steps.plan_steps import SetMarker

UNCHANGED = "nothing was changed"


def while_standing_by(component: str, resources: tuple[Resource, ...]) -> tuple[Resource, ...]:
    """Returns the resources without the tasks that need a primary. Units get their new files, and do not start."""
    if not discover()[component].rests_on_standby:
        return resources
    possible = (resource for resource in resources if not (isinstance(resource, Task) and resource.needs_primary))
    return tuple(replace(r, conditional=True) if isinstance(r, Unit) else r for r in possible)


def standby_markers(site: Site, actual: Mapping[str, Actual]) -> Iterator[Change]:
    """Tells blank servers that the site stands by, before any unit starts there."""
    for name in (server.name for server in site.servers if server.name in actual):
        if STANDS_BY not in actual[name].markers:
            step: SetMarker = {"op": "marker", "path": STANDS_BY, "present": True, "then": None}
            yield Change(name, PREPARE, "add", STANDS_BY, step=step)


def require_partner_known(site: Site, actual: Mapping[str, Actual], *, stands_by: bool, overwrite: bool) -> None:
    """Raises UserError if the servers have a partner and the spec has none, as in a checkout that is behind."""
    if site.partner:
        return
    if stands_by:
        problem = f"stands by for a partner that this checkout does not know; {UNCHANGED}"
        raise UserError(site.name, problem, "git pull: an overlay beside the spec must name its partner")
    if not overwrite and any(ROLE in state.manifest["files"] for state in actual.values()):
        hint = "git pull; to give the other site up, turn its servers off, then: colonnade apply --overwrite"
        raise UserError(site.name, f"has a partner that this checkout does not know; {UNCHANGED}", hint)


def require_same_servers(site: Site, actual: Mapping[str, Actual]) -> None:
    """Raises UserError if servers would join or leave a site that stands by: both need its database to run."""
    before = {name: server.roles for name, server in known_members(actual).items()}
    if before and before != {server.name: server.roles for server in site.servers}:
        hint = "change the servers after a takeover; or reinstall all of them, and apply"
        raise UserError(site.name, f"stands by, so its servers and their roles cannot change; {UNCHANGED}", hint)
