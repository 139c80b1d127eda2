"""Replaces the workers of an app server: new ones start beside those that serve, and get requests once healthy."""

from __future__ import annotations

import asyncio
import time
from dataclasses import dataclass, field

from colonnade.errors import UserError
from colonnade.model.drain import Drain
from colonnade.model.site import Server
from colonnade.onhost.workers import read_logs, read_states
from colonnade.operations.deploy.fleet_state import ServerAppState, Worker
from colonnade.operations.deploy.health_gate import HealthGate, NeverHealthy, Unhealthy
from colonnade.operations.deploy.server_steps import AppServers

# A worker that systemd has started so often ends by itself: no need to wait until its time is over.
RESTARTS = 2
# Workers that are held back get requests by themselves this long after the last moment at which their turn could end.
GRACE = 60.0


class NeverHealthyOnServer(UserError):
    """A release on a server has not passed any health check."""


@dataclass(frozen=True)
class ServerUpdate:
    """How a server comes to another release."""

    release: str
    start: float
    """Seconds until its workers must be healthy."""
    hold: float = 0
    """Seconds that they must go on doing so."""
    next: Server | None = None
    """Its workers start during these seconds."""
    kill: bool = False
    """The workers that it replaces do not finish their in-flight requests."""
    judge_pages: bool = False
    """Pages of `warm` that answer with an error fail the release."""


@dataclass(frozen=True)
class ServerUpdates:
    servers: AppServers
    gate: HealthGate
    base: str
    """The release that was live before; empty when none was."""
    begun: list[Server] = field(default_factory=list)
    """Servers on which workers were started, the first one first."""

    async def run(self, server: Server, turn: ServerUpdate) -> None:
        """Does not wait for the old workers to exit."""
        self._begin(server)
        (state,) = await self.servers.survey_of((server,))
        new = state.generation_for(turn.release, self.base)
        beside = state.generations[1 - new].release
        drains = await self._hold_back(state, new, turn)
        since = time.time()
        await self.servers.start(server, new, turn.release, fresh=not state.generations[new].runs(turn.release))
        if turn.release:
            live = self.gate.names(server, self.servers.generations[1 - new]) if beside else ()
            await self.wait_healthy(server, new, turn, since, live if turn.judge_pages else None)
        await self.servers.undrain(drains)
        if beside:
            old = await self._in_rotation(server, 1 - new, 1 - new)
            # The lease ends when no worker is left to get a request.
            await self.servers.drain(old, self.servers.app.drain + GRACE)
            await self.servers.retire(server, 1 - new, kill=turn.kill)

    async def _start_early(self, server: Server, turn: ServerUpdate) -> None:
        """Starts the next server's workers ahead of its turn. Its processes keep their release until then."""
        self._begin(server)
        (state,) = await self.servers.survey_of((server,))
        new = state.generation_for(turn.release, self.base)
        if not state.generations[new].runs(turn.release):
            await self._hold_back(state, new, turn)
            await self.servers.start_workers(server, new, turn.release)

    def _begin(self, server: Server) -> None:
        if server not in self.begun:
            self.begun.append(server)

    async def _hold_back(self, state: ServerAppState, new: int, turn: ServerUpdate) -> tuple[Drain, ...]:
        """Keeps requests from the new workers, and returns the drains that do so."""
        generation, beside = state.generations[new], state.generations[1 - new].release
        drains = await self._in_rotation(state.server, new, 1 - new if beside else new)
        # A release that failed beside it has not kept the old one from serving.
        if not (generation.runs(turn.release) and generation.serves):
            await self.servers.drain(drains, turn.start + turn.hold + GRACE)
        return drains

    async def _in_rotation(self, server: Server, generation: int, present: int) -> tuple[Drain, ...]:
        """Returns the generation's drains at the web servers where no operator has drained the server.

        At the others it drains the generation for good. What an operator did shows in the generation that is present.
        """
        # Where nothing serves yet, no other worker could take the requests.
        if not self.base:
            return ()
        present_drains = await self.servers.without_operator_drains(self.servers.drains(server, present))
        places = {drain.run_on for drain in present_drains}
        drains = self.servers.drains(server, generation)
        await self.servers.drain([drain for drain in drains if drain.run_on not in places])
        return tuple(drain for drain in drains if drain.run_on in places)

    async def wait_healthy(
        self, server: Server, generation: int, turn: ServerUpdate, since: float, live: tuple[str, ...] | None = None
    ) -> None:
        units = self.servers.units(generation)

        async def broken() -> str:
            answer = await self.servers.on(server, read_states, units)
            workers = {unit: Worker(*values) for unit, values in answer.items()}
            return next((f"{unit} keeps exiting" for unit, w in workers.items() if w.restarts >= RESTARTS), "")

        try:
            names = self.gate.names(server, self.servers.generations[generation])
            await self.gate.wait_healthy(names, turn.start, broken, live)
            await self._stay_healthy(names, turn)
        except Unhealthy as unhealthy:
            kind = NeverHealthyOnServer if isinstance(unhealthy, NeverHealthy) else UserError
            printed = await self.servers.on(server, read_logs, units, since)
            detail = printed or "(it printed nothing)"
            problem = f"release {turn.release}: {unhealthy}"
            raise kind(server.name, problem, unhealthy.hint, detail=detail) from unhealthy

    async def _stay_healthy(self, names: tuple[str, ...], turn: ServerUpdate) -> None:
        """Watches the workers while the next server's workers start.

        Both run to their end, so that a way back knows of both.
        """
        work = [self.gate.stay_healthy(names, turn.hold)]
        if turn.next:
            work.append(self._start_early(turn.next, turn))
        for failure in await asyncio.gather(*work, return_exceptions=True):
            if isinstance(failure, BaseException):
                raise failure
