"""When a server must not be drained."""

from __future__ import annotations

from collections.abc import Collection

from colonnade.apply.drain.status import Out
from colonnade.components import discover
from colonnade.errors import UserError
from colonnade.model.component import healthy_servers
from colonnade.model.probe import Readings, Status
from colonnade.model.site import Server, Site


def require_tier_survives(
    site: Site, readings: Readings, out: Out, server: Server, components: Collection[str]
) -> None:
    """UserError when the server is the last one of a tier that is healthy and in rotation."""
    for name in sorted(components):
        survives = discover()[name].survives
        healthy = healthy_servers(name, readings, server, (Status.OK, Status.DEGRADED))
        left = healthy - {other for component, other in out if component == name} - {server.name}
        tier = survives(site, left) if survives else None
        if tier is not None and not tier.serving:
            problem = f"nothing would be left of the {tier.name} servers: {tier.alive} of {tier.total} others take work"
            raise UserError(server.name, problem, "bring another one back first; see colonnade status")
