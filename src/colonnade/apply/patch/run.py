"""Patches servers one after the other, until all are up to date or one fails."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from colonnade.apply.patch.connections import Connections
from colonnade.apply.patch.health import Health
from colonnade.apply.patch.marks import mark_patched
from colonnade.apply.patch.order import next_server, tier_of
from colonnade.apply.patch.server_updates import ServerUpdates
from colonnade.apply.patch.turn import StoppedAt, Turn
from colonnade.model.design import Design
from colonnade.model.progress import Report
from colonnade.model.site import Role
from colonnade.observe.run_probes import run_probes


@dataclass(frozen=True)
class PatchOutcome:
    patched: tuple[str, ...] = ()
    not_patched: tuple[str, ...] = ()
    """Servers that were not patched because of it."""
    stopped: StoppedAt | None = None


@dataclass(frozen=True)
class PatchRun:
    design: Design
    connections: Connections
    health: Health
    log: Report
    watch: float
    """Seconds for which the site has to stay healthy after the first server of each tier."""

    async def run(self, updates: Mapping[str, ServerUpdates]) -> PatchOutcome:
        current = [name for name, server in updates.items() if server.is_current]
        await mark_patched(self.connections.fleet, current)
        waiting = {name: server for name, server in updates.items() if name not in current}
        patched, tiers = list[str](), set[Role]()
        while waiting:
            # Read before each turn: a failover may have moved a primary.
            readings = await run_probes(self.design.layout, self.connections.fleet)
            server = next_server(self.design.layout.site, readings, waiting)
            watch = self.watch if tier_of(server) not in tiers else 0.0
            turn = Turn(self.design, self.connections, self.health, self.log, server, waiting.pop(server.name), watch)
            try:
                await turn.run()
            except StoppedAt as error:
                return PatchOutcome(tuple(patched), tuple(waiting), error)
            patched.append(server.name)
            tiers.add(tier_of(server))
        return PatchOutcome(tuple(patched))
