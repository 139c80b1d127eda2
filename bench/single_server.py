"""What one server adds to `plan`. Lab machines share the processors of the command; real servers do not."""

from __future__ import annotations

import asyncio
from pathlib import Path
from time import perf_counter

from colonnade.apply.read import read
from colonnade.model.site import Access, Server
from colonnade.remote.fleet import open_fleet
from colonnade.spec import load

ATTEMPTS = 3


def slowest_read(spec: Path) -> float:
    """Seconds to log in to a server and read its state, while no other one is asked. Of each the best attempt."""
    site = load(spec, "lab").site
    return max(min(asyncio.run(_read(server, site.access)) for _ in range(ATTEMPTS)) for server in site.servers)


async def _read(server: Server, access: Access) -> float:
    began = perf_counter()
    async with open_fleet((server,), access) as fleet:
        _, failures = await read(fleet)
    for error in failures.values():
        raise error
    return perf_counter() - began
