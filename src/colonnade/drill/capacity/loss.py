"""Which server the site would miss most. Pure."""

from __future__ import annotations

from collections.abc import Mapping

from colonnade.drill.applicable import keeps_quorum
from colonnade.drill.capacity.usage import Usage
from colonnade.model.site import Role, Server, Site

SERVING = (Role.LB, Role.WEB, Role.APP, Role.DB)


def single_point_of_failure(site: Site) -> str | None:
    """A server without which nothing is left to measure."""
    alone = [servers[0].name for role in SERVING if len(servers := site.with_role(role)) == 1]
    return next(iter(alone or [server.name for server in site.servers if not keeps_quorum(site, [server.name])]), None)


def most_important(site: Site, usage: Mapping[str, Usage], tier: str | None) -> Server:
    """The one whose loss leaves the rest of its tier with the highest load; of equals the busiest.

    `tier` gave out by something other than processors: then it is one of that tier.
    """
    roles = [role for role in SERVING if role == tier] or SERVING

    def load_without(server: Server, role: Role) -> float:
        members = {member.name: usage[member.name] for member in site.with_role(role) if member.name in usage}
        left = sum(member.cores for name, member in members.items() if name != server.name)
        return sum(member.processor * member.cores for member in members.values()) / left if left else float("inf")

    def importance(server: Server) -> tuple[float, float]:
        load = max(load_without(server, role) for role in roles if server.has(role))
        return round(load, 6), usage[server.name].processor if server.name in usage else 0.0

    return max((server for server in site.servers if any(map(server.has, roles))), key=importance)
