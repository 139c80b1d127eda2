"""Takes one app server through the life of a generation: start, check, take over, retire. rollout.py decides."""

from __future__ import annotations

import asyncio
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, field, replace

from colonnade.errors import UserError
from colonnade.model.drain import Drain
from colonnade.model.progress import Log, server_lines
from colonnade.model.site import Server, runs_on
from colonnade.onhost.lib.unit_names import is_worker
from colonnade.operations.deploy.gates.health_gate import HealthGate, NeverHealthy, Unhealthy
from colonnade.operations.deploy.gates.process_gate import RESTARTS, ProcessFailed, ProcessGate, ProcessWatch
from colonnade.operations.deploy.record.fleet_state import Generation, ServerAppState
from colonnade.operations.deploy.servers import rollout
from colonnade.operations.deploy.servers.leases import Leases
from colonnade.operations.deploy.servers.rollout import Checks, Goal, Switch, Turn
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.operations.deploy.visitors.watch_visitors import VisitorWatch
from colonnade.remote.waiting import Waiting, wait_for_all, waiting_for

# Seconds for which retired workers stay drained after the time that they have to end.
GRACE = 60.0


class ProcessFailedOnServer(UserError):
    """A process of a generation does not stay up."""


@dataclass(frozen=True)
class ServerUpdates:
    servers: AppServers
    gate: HealthGate
    log: Log
    goal: Goal
    leases: Leases
    begun: dict[Server, Switch] = field(default_factory=dict)
    """The switch to the target on each server on which it has begun, the first server first."""
    processes: dict[Server, ProcessGate] = field(default_factory=dict)
    without_operator_drain: set[tuple[Server, int]] = field(default_factory=set)
    """Slots that no operator has drained anywhere. While this command has the site's lock, none can."""
    watched: dict[Server, tuple[Drain, ...]] = field(default_factory=dict)
    """The drains of a candidate that serves beside the old workers."""
    began: float = field(default_factory=time.time)

    async def forward(self, turn: Turn, serving: int) -> None:
        """Brings a server to its target. Does not wait for the old generation to end.

        `serving` is the slot that served in the last survey. Its drains are read during the new survey.
        """
        server, survey = turn.server, asyncio.create_task(self._survey(turn.server))
        reads = [self._without_operator_drains(server, serving)] if self.goal.base[server.name].release else []
        await wait_for_all((survey, *reads))
        switch = rollout.forward(survey.result(), self.goal, self.begun.get(server))
        self.begun[server] = switch
        await self._switch(switch, turn)

    async def back(self, server: Server, checks: Checks) -> None:
        """Brings a server on which the target has begun back to its base."""
        await self.withdraw(server)
        if self.goal.process:
            return
        state = await self._survey(server)
        if not state.is_held:
            switch = rollout.back(state, self.goal, self.begun[server].slot)
            await self._switch(switch, Turn(server, checks))

    async def withdraw(self, server: Server) -> None:
        """Ends the server's candidate, if it has one, and gives the visitors back to the generation that serves."""
        await self.leases.stop_renewing(server)
        if drains := self.watched.pop(server, ()):
            # The candidate has to end also if a web server is lost.
            with suppress(UserError):
                await self.servers.hold_back(drains)
        await self.servers.withdraw(server)
        self.leases.held.pop(server, None)
        state = await self._survey(server)
        # A start that was under way may have come after the withdrawal.
        if not state.has_candidate:
            await self._undrain_serving(state)

    async def confirm(self, state: ServerAppState, checks: Checks) -> None:
        """Raises UserError unless the target is healthy on a server that runs it already."""
        server, target = state.server, self.goal.target[state.server.name]
        self._watch_processes(server, state.serving)
        async with self._explained(server, target, self.began):
            await self._wait_healthy(Switch(state, state.serving, target, fresh=False, is_candidate=False), checks)
        await self._undrain_serving(state)

    async def wait_until_settled(self, server: Server) -> None:
        gate = self.processes[server]
        async with self._explained(server, self.goal.target[server.name], self.began):
            await gate.wait_until_settled()
        for line in gate.watch.unchecked():
            self.log(f"warning: on {server.name}, {line}")

    async def _switch(self, switch: Switch, turn: Turn) -> None:
        """Starts and checks the generation on one server, lets it take over, and retires its predecessor."""
        what = f"{switch.process} to stay up" if switch.process else "the new workers to start"
        with waiting_for(server_lines(self.log), switch.server.name, what) as waiting:
            since = await self._start(switch, waiting)
            async with self._explained(switch.server, switch.generation, since):
                await self._check(switch, turn, waiting)
                if turn.checks.watch and switch.is_candidate:
                    await self._watch_visitors(switch, turn.checks.watch, waiting)
            await self._take_over(switch, waiting)
            await self._retire(switch)

    async def _start(self, switch: Switch, waiting: Waiting) -> float:
        """Starts the generation without visitors, and returns when that was."""
        await self._hold_back(switch, waiting)
        since = time.time()
        await self.servers.start(switch, self._command(switch))
        if switch.is_candidate:
            self.leases.note_started(switch.server)
        self._watch_processes(switch.server, switch.slot)
        return since

    async def _check(self, switch: Switch, turn: Turn, waiting: Waiting) -> None:
        """Raises Unhealthy unless the generation passes its checks. Meanwhile the next server's workers start."""
        work = []
        if switch.generation.release and not switch.process:
            waiting.what = f"the new workers to answer {self.servers.app.health}"
            names = await self._healthy_workers(switch, turn.checks, waiting)
            waiting.what = "the new workers to stay healthy"
            work.append(self.gate.stay_healthy(names, turn.checks.canary))
        if turn.settles:
            work.append(self.processes[switch.server].wait_until_settled())
        if turn.next:
            work.append(self._start_early(turn.next))
        # All run to their end, so that a way back knows of both servers.
        await wait_for_all(work)

    async def _healthy_workers(self, switch: Switch, checks: Checks, waiting: Waiting) -> tuple[str, ...]:
        """Returns the workers' names once they answer. Recalled workers may hang, so they get one new start."""
        try:
            return await self._wait_healthy(switch, checks)
        except NeverHealthy as unhealthy:
            if not switch.recalls_workers:
                raise
            self.log(f"{switch.server.name}: starting the former workers anew: {unhealthy}")
        anew = replace(switch, fresh=True)
        await self._start(anew, waiting)
        return await self._wait_healthy(anew, checks)

    async def _watch_visitors(self, switch: Switch, seconds: float, waiting: Waiting) -> None:
        """Raises Unhealthy if the generation fails visitors clearly more often than the old workers beside it."""
        server, watch = switch.server, VisitorWatch(self.servers, self.log, seconds)
        if not (drains := self.leases.held[server].drains):
            watch.report_unjudged(f"{server.name} is drained, or cannot run two releases side by side")
            return

        async def let_in() -> None:
            self.watched[server] = drains
            await self.servers.undrain(await self.leases.stop_holding(server))

        waiting.what = "visitors to try the new workers"
        new_workers = self.gate.names(server, self.servers.slots[switch.slot])
        predecessors = self.gate.names(server, self.servers.slots[1 - switch.slot])
        await watch.run(new_workers, predecessors, let_in)
        self.watched.pop(server, None)

    async def _take_over(self, switch: Switch, waiting: Waiting) -> None:
        """Moves the server's visitors to the generation that has passed its checks."""
        server, old = switch.server, 1 - switch.slot
        if not switch.process:
            waiting.what = "the new workers to take over"
        drains = await self._mirror_operator_drains(server, old, old) if switch.has_predecessor else ()
        new = await self.leases.stop_holding(server) if switch.is_candidate else ()
        await self.servers.replace_workers(new, drains, self.servers.app.drain + GRACE)

    async def _retire(self, switch: Switch) -> None:
        """Sends the approval, with which the server ends the old generation."""
        await self.leases.stop_renewing(switch.server)
        if switch.is_candidate or switch.has_predecessor:
            await self.servers.retire(switch.server, 1 - switch.slot, self._command(switch))
        self.leases.held.pop(switch.server, None)

    async def _start_early(self, server: Server) -> None:
        """Starts the next server's workers ahead of its turn. Its processes start in its turn."""
        switch = rollout.forward(await self._survey(server), self.goal)
        if switch.fresh:
            self.begun[server] = switch
            await self._hold_back(switch, Waiting(""))
            await self.servers.start_workers(switch, self.leases.command)
            self.leases.note_started(server)

    async def _hold_back(self, switch: Switch, waiting: Waiting) -> None:
        """Keeps visitors away from a candidate's slot, and waits for its in-flight requests if necessary."""
        if not switch.is_candidate:
            return
        server, slot = switch.server, switch.slot
        # With all workers drained, HAProxy would send visitors to any of them.
        is_beside = slot != switch.state.serving and server not in self.leases.held
        serving = await self._serving_drains(switch.state) if is_beside else ()
        present = 1 - slot if switch.has_predecessor else slot
        drains = () if switch.process else await self._mirror_operator_drains(server, slot, present)
        await self.leases.hold_back(server, drains, serving)
        if switch.waits_for_requests:
            before, waiting.what = waiting.what, "the last requests of the old workers"
            await self.servers.wait_until_idle(server, slot)
            waiting.what = before

    async def _undrain_serving(self, state: ServerAppState) -> None:
        """Undoes the drain that a command has made for a successor which never took over."""
        await self.servers.undrain(await self._serving_drains(state))

    async def _serving_drains(self, state: ServerAppState) -> tuple[Drain, ...]:
        """Returns the drains of the workers that serve, without an operator's drains."""
        if not state.slots[state.serving].serves:
            return ()
        return await self._mirror_operator_drains(state.server, state.serving, state.serving)

    async def _mirror_operator_drains(self, server: Server, slot: int, present: int) -> tuple[Drain, ...]:
        """Drains `slot` for good wherever an operator has drained the slot `present`. Returns its other drains."""
        # Where nothing serves yet, no other worker could take the requests.
        if not self.goal.base[server.name].release:
            return ()
        drains, others = self.servers.drains(server, slot), await self._without_operator_drains(server, present)
        if (server, present) in self.without_operator_drain:
            return drains
        self.without_operator_drain.discard((server, slot))
        places = {drain.run_on for drain in others}
        await self.servers.drain([drain for drain in drains if drain.run_on not in places])
        return tuple(drain for drain in drains if drain.run_on in places)

    async def _without_operator_drains(self, server: Server, slot: int) -> tuple[Drain, ...]:
        """Returns the slot's drains that no operator has made. Asks no more once that is all of them."""
        drains = self.servers.drains(server, slot)
        if (server, slot) in self.without_operator_drain:
            return drains
        others = await self.servers.without_operator_drains(drains)
        if others == drains:
            self.without_operator_drain.add((server, slot))
        return others

    async def _wait_healthy(self, switch: Switch, checks: Checks) -> tuple[str, ...]:
        """Waits until the slot's workers answer, and returns their names."""
        server, slot = switch.server, switch.slot
        if not (runs_on(server, self.servers.app) and switch.state.has_workers(switch.generation)):
            return ()

        async def look() -> dict[str, int]:
            """Returns the number of restarts of each worker."""
            gate = self.processes[server]
            states = await (gate.look() if checks.judge_processes else self.servers.states(server, slot))
            return {unit: state.restarts for unit, state in states.items() if is_worker(self.servers.app.name, unit)}

        async def broken() -> str:
            return next((f"{unit} keeps exiting" for unit, count in (await look()).items() if count >= RESTARTS), "")

        # After an apply that has failed, the web servers know more or fewer workers than the generation has.
        names = self.gate.names(server, self.servers.slots[slot][: len(await look()) or None])
        live = self.gate.names(server, self.servers.slots[1 - slot]) if switch.has_predecessor else ()
        # A server that holds its generation has no pages to compare with.
        judges_pages = checks.judge_pages and not switch.state.is_held
        await self.gate.wait_healthy(names, checks.start, broken, live if judges_pages else None)
        return names

    async def _survey(self, server: Server) -> ServerAppState:
        return (await self.servers.survey_of((server,)))[0]

    def _command(self, switch: Switch) -> str:
        return self.leases.command if switch.is_candidate else ""

    def _watch_processes(self, server: Server, slot: int) -> None:
        self.processes[server] = ProcessGate(self.servers, server, slot, ProcessWatch(self.servers.app))

    @asynccontextmanager
    async def _explained(self, server: Server, generation: Generation, since: float) -> AsyncIterator[None]:
        """Turns a failed check into a UserError with the app's last lines."""
        try:
            yield
        except Unhealthy as unhealthy:
            # A candidate that was withdrawn fails its checks through no fault of its own.
            if failure := self.leases.failure:
                raise failure from unhealthy
            kind = ProcessFailedOnServer if isinstance(unhealthy, ProcessFailed) else UserError
            detail = await self.servers.last_lines(server, self.processes[server].slot, since)
            problem = f"release {generation.release}: {unhealthy}"
            raise kind(server.name, problem, unhealthy.hint, detail=detail) from unhealthy
