"""Counts the health checks that web servers make of the apps' workers, from their configuration."""

from __future__ import annotations

import re
from collections.abc import Iterable

from bench.design_1000 import TIERS, Tiers, site, vault
from bench.row import Row
from colonnade.components.local_proxy import CONFIG
from colonnade.design import design
from colonnade.model.design import Design
from colonnade.model.resources import File
from colonnade.model.site import Role

DATA = frozenset({Role.DB, Role.ETCD, Role.CACHE})
SITES: tuple[Tiers, ...] = (
    {"s": (3, frozenset(Role))},
    {
        "lb": (2, frozenset({Role.LB})),
        "web": (2, frozenset({Role.WEB})),
        "app": (2, frozenset({Role.APP})),
        "db": (3, DATA),
        "mon": (1, frozenset({Role.MONITOR})),
    },
    {
        "lb": (2, frozenset({Role.LB})),
        "web": (10, frozenset({Role.WEB})),
        "app": (83, frozenset({Role.APP})),
        "db": (3, DATA),
        "mon": (2, frozenset({Role.MONITOR})),
    },
    TIERS,
)
# A second, for each server of the site: at 0.2 ms each, 2 % of a processor. docs/design/request-path.md
LIMIT = 100
BACKEND = re.compile(r"^backend app-.*?(?=^\S|\Z)", re.MULTILINE | re.DOTALL)
CHECKED = re.compile(r"^    server .* check ", re.MULTILINE)


def counted() -> Iterable[Row]:
    for tiers in SITES:
        made = design(site(tiers), vault(), {})
        count, total = len(made.servers), checks(made)
        each = total / count
        measured = f"{total:,.0f} a second, {each:.0f} for each server"
        yield Row(f"health checks of workers, {count} servers", measured, f"{LIMIT} each", each <= LIMIT)


def checks(made: Design) -> float:
    """A second. Of a worker's two instances the stopped one is only checked during a deploy."""
    configs = [file.content for server in made.servers.values() for _, file in server.all(File) if file.path == CONFIG]
    workers = sum(len(CHECKED.findall(backend)) for config in configs for backend in BACKEND.findall(config)) / 2
    return workers * 1000 / _interval(configs[0])


def _interval(config: str) -> int:
    """Milliseconds, as the backends of apps have it: what stands last."""
    return int(re.findall(r" inter (\d+)ms", config)[-1])
