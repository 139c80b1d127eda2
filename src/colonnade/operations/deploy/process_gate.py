"""Whether the processes of a new generation stay up. They answer no request, so their restarts are counted."""

from __future__ import annotations

import math
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from time import monotonic

from colonnade.model.app import App, Process
from colonnade.model.site import Server
from colonnade.operations.deploy.fleet_state import Worker
from colonnade.operations.deploy.health_gate import Unhealthy
from colonnade.operations.deploy.server_steps import AppServers
from colonnade.remote.waiting import Wait

# One exit may be a database that is out for a moment.
RESTARTS = 2
LOOK_EVERY = 0.5


class ProcessFailed(Unhealthy):
    """A process does not stay up."""


@dataclass
class ProcessWatch:
    """What was seen of the processes in one slot of a server. Pure."""

    app: App
    first: dict[str, Worker] = field(default_factory=dict)
    last: dict[str, Worker] = field(default_factory=dict)
    since: dict[str, float] = field(default_factory=dict)
    """When each unit last changed."""

    def see(self, units: Mapping[str, Worker], now: float) -> None:
        """Takes the units' states. Raises ProcessFailed for a process that has stopped, or keeps exiting."""
        for unit, state in units.items():
            if not (process := self._process(unit)) or not process.settle:
                continue
            if self.last.get(unit) != state or state.state in ("activating", "deactivating"):
                self.since[unit] = now
            self.last[unit] = state
            if state.restarts - self.first.setdefault(unit, state).restarts >= RESTARTS:
                raise ProcessFailed(f"{unit} keeps exiting", self._hint(process))
            if state.state in ("inactive", "failed"):
                raise ProcessFailed(f"{unit} does not run")

    def unsettled(self, now: float) -> list[str]:
        """Returns the units that have not been in their state for long enough."""
        seconds = {unit: process.settle for unit in self.last if (process := self._process(unit))}
        return [u for u, state in self.last.items() if state.state != "paused" and now - self.since[u] < seconds[u]]

    def unchecked(self) -> list[str]:
        """Returns a line for each unit that has a reason not to run yet."""
        reasons = {"waiting": "it starts when its predecessor has finished", "paused": "it is paused"}
        return [f"{unit} is not checked: {reasons[s.state]}" for unit, s in self.last.items() if s.state in reasons]

    def _process(self, unit: str) -> Process | None:
        """Returns None for a worker. The live settings may have a process that the spec has no more."""
        if not (name := re.match(rf"colonnade-{self.app.name}-(\w+)@", unit)):
            return None
        return next((process for process in self.app.processes if process.name == name[1]), Process(name[1], ""))

    def _hint(self, process: Process) -> str:
        return (
            f"repair it. In [apps.{self.app.spec_name}.processes.{process.name}], overlap = false is for a process "
            "that cannot run beside its predecessor, and settle = 0 for one that is meant to exit"
        )


@dataclass(frozen=True)
class ProcessGate:
    """Watches the processes in one slot of a server."""

    servers: AppServers
    server: Server
    slot: int
    watch: ProcessWatch

    async def look(self) -> dict[str, Worker]:
        """Reads the slot's units once. Raises ProcessFailed."""
        states = await self.servers.states(self.server, self.slot)
        self.watch.see(states, monotonic())
        return states

    async def wait_until_settled(self) -> None:
        """Waits until each process has stayed up for its `settle` seconds. Raises ProcessFailed."""
        await self.look()
        wait = Wait(math.inf, LOOK_EVERY)
        while self.watch.unsettled(monotonic()):
            await wait.pause()
            await self.look()
