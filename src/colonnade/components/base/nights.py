"""The nights on which a server installs security updates: a bad one never reaches two failure domains at once."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping
from functools import lru_cache

from colonnade.model.layout import Layout
from colonnade.model.site import Role, Server

WEEK = 7


def update_days(layout: Layout, server: Server) -> tuple[int, ...]:
    """Days of the week, Sunday is 0. The fewer failure domains there are, the more often each has its turn."""
    turns = _turns(layout)
    return tuple(range(turns[server.domain], WEEK, min(WEEK, len(turns))))


@lru_cache(maxsize=16)
def _turns(layout: Layout) -> Mapping[str, int]:
    """By failure domain. With more than seven, those that share a night have as few roles in common as possible."""
    domains: dict[str, list[Server]] = {}
    for server in layout.site.servers:
        domains.setdefault(server.domain, []).append(server)
    turns: dict[str, int] = {}
    nights: list[Counter[frozenset[Role]]] = [Counter() for _ in range(min(WEEK, len(domains)))]
    for domain, servers in domains.items():
        turns[domain] = min(range(len(nights)), key=lambda night: _crowding(nights[night], servers))
        nights[turns[domain]].update(server.roles for server in servers)
    return turns


def _crowding(night: Counter[frozenset[Role]], servers: Iterable[Server]) -> tuple[int, int]:
    """How many servers of the night share a role with these, and how many it has in all."""
    roles = frozenset(role for server in servers for role in server.roles)
    return sum(count for other_roles, count in night.items() if other_roles & roles), night.total()
