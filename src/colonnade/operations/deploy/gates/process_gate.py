"""Checks that a new generation's processes stay up. They answer no request, so their restarts are counted."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from time import monotonic

from colonnade.components.app.api import LEASE_EXPIRY
from colonnade.errors import UserError
from colonnade.model.app import App, Process
from colonnade.model.progress import Log, server_lines
from colonnade.model.site import Server, runs_on
from colonnade.onhost.lib.unit_names import parse_unit
from colonnade.operations.deploy.gates.health_gate import Unhealthy
from colonnade.operations.deploy.record.fleet_state import Worker
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.remote.waiting import Wait, wait_for_all, waiting_for

# One exit may be a database that is out for a moment.
RESTARTS = 2
LOOK_EVERY = 0.5
# Seconds. A new lease takes as long as one whose holder is lost.
LEASE_WAIT = LEASE_EXPIRY + 20


class ProcessFailed(Unhealthy):
    """A process does not stay up."""


@dataclass
class ProcessWatch:
    """Judges the processes in one slot of a server by the states that were read so far. Pure."""

    app: App
    first: dict[str, Worker] = field(default_factory=dict)
    last: dict[str, Worker] = field(default_factory=dict)
    since: dict[str, float] = field(default_factory=dict)
    """When each unit last changed."""

    def see(self, units: Mapping[str, Worker], now: float) -> None:
        """Takes the units' states. Raises ProcessFailed for a process that has stopped, or keeps exiting."""
        for unit, state in units.items():
            if not state.state:
                raise ProcessFailed(f"systemd does not say whether {unit} runs")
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

    def states_of(self, process: Process) -> set[str]:
        return {state.state for unit, state in self.last.items() if self._process(unit) == process}

    def _process(self, unit: str) -> Process | None:
        """Returns None for a worker. The live settings may have a process that the spec has no more."""
        if not (parsed := parse_unit(unit)).is_process:
            return None
        return next(
            (process for process in self.app.processes if process.name == parsed.name), Process(parsed.name, "")
        )

    def _hint(self, process: Process) -> str:
        if process.once:
            return "repair it"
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


async def wait_for_leases(gates: Sequence[ProcessGate], log: Log) -> None:
    """Waits until each process with `once` has started on some server, so that its gate sees whether it stays up.

    The gates are of one app. A failed process ends the wait, and its gate reports it at the next look.
    """
    servers, watched = gates[0].servers, {gate.server for gate in gates}
    app, wait = servers.app, Wait(LEASE_WAIT, LOOK_EVERY)
    # A server without a gate may hold the lease.
    others = [server for server in servers.apps if server not in watched]
    waiting = [
        process
        for process in app.processes
        if process.once and not any(runs_on(server, app, process) for server in others)
    ]

    def stands_by(process: Process) -> bool:
        states = {state for gate in gates for state in gate.watch.states_of(process)}
        return bool(states) and states.isdisjoint(("active", "paused"))

    with suppress(ProcessFailed), waiting_for(server_lines(log), app.name, "a lease") as status:
        while waiting:
            status.what = f"a server to get the lease of {', '.join(process.name for process in waiting)}"
            await wait_for_all(gate.look() for gate in gates)
            waiting = list(filter(stands_by, waiting))
            if waiting and not await wait.pause():
                break
        for process in waiting:
            reason = "no server has got its lease. Unless its predecessor still works, see colonnade logs"
            log(f"warning: {process.name} is not checked: {reason}")


async def require_running(gates: Sequence[ProcessGate], log: Log, done: str) -> None:
    """Raises UserError unless an app's processes stay up. `done` says what the command has done all the same."""

    async def settle(gate: ProcessGate) -> None:
        try:
            await gate.wait_until_settled()
        except ProcessFailed as failed:
            hint = f"colonnade logs --app {gate.servers.app.spec_name}"
            raise UserError(gate.server.name, f"{done}, but {failed}", hint) from failed

    if gates:
        await wait_for_leases(gates, log)
        with waiting_for(server_lines(log), gates[0].servers.app.name, "the processes to stay up"):
            await wait_for_all(map(settle, gates))
