"""Asks servers for their updates."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.model.design import Design
from colonnade.model.recovery import UNFINISHED_PATCH
from colonnade.model.site import Server
from colonnade.onhost.steps.needs_restart import Outdated, find_outdated
from colonnade.onhost.steps.updates import Updates, find_updates
from colonnade.operations.patch.restarts import packages_of_units, units_to_restart
from colonnade.operations.patch.server_updates import ServerUpdates, from_answers
from colonnade.remote.agent import ask
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet


async def read_updates(
    design: Design, fleet: Fleet, servers: Iterable[Server], *, download: bool
) -> dict[str, ServerUpdates]:
    """Ask all servers at once for their updates. Raises UserError if a server does not answer."""

    async def read(remote: Remote) -> Updates:
        return await ask(remote, find_updates, download=download, begun=UNFINISHED_PATCH)

    names = [server.name for server in servers]
    updates = await fleet.run_or_raise(read, names)
    restarts = await read_restarts(design, fleet, names)
    return {name: from_answers(updates[name], restarts[name]) for name in names}


async def read_restarts(design: Design, fleet: Fleet, names: Iterable[str]) -> dict[str, Outdated]:
    """Ask each server whether it needs a reboot, and which of its units run old files and have to restart."""

    async def read(remote: Remote) -> Outdated:
        answer = await ask(remote, find_outdated, packages=packages_of_units(design.servers[remote.server.name]))
        return {**answer, "units": units_to_restart(answer["units"])}

    return await fleet.run_or_raise(read, names)
