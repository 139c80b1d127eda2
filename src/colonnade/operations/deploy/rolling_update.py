"""Moves app servers to a new generation, one at a time, and all of them back when one fails.

This is the only way by which what an app runs changes: deploy, rollback, restart, apply and patch all use it.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, replace

from colonnade.errors import UserError
from colonnade.model.progress import server_lines
from colonnade.model.site import part_on, runs_on
from colonnade.operations.deploy.fleet_state import Generation, ServerAppState
from colonnade.operations.deploy.process_gate import wait_for_leases
from colonnade.operations.deploy.server_steps import wait_for_all
from colonnade.operations.deploy.server_update import NeverHealthyOnServer, ServerUpdates, Turn
from colonnade.remote.waiting import waiting_for

# The way back may take this many times `start`: that generation was healthy before, and there is no alternative.
PATIENCE = 3


class RollbackFailed(UserError):
    """The way back has failed as well: the servers are on two generations."""


@dataclass(frozen=True)
class RollingUpdate:
    updates: ServerUpdates
    turn: Turn
    """Its `hold` is for the first server alone."""
    describe: Callable[[Generation], str] = lambda generation: generation.release or "nothing"

    async def run(self, states: Sequence[ServerAppState], then: Callable[[], Awaitable[None]] | None = None) -> None:
        """Updates these servers, and then runs `then`. After a failure, brings them back and raises UserError."""
        try:
            await self._forward(states)
            if then:
                await then()
        except UserError as failure:
            self.updates.log(f"failed: {failure.where}: {failure.problem}")
            await self._back(failure)
            raise

    async def _forward(self, states: Sequence[ServerAppState]) -> None:
        updates, turn, app = self.updates, replace(self.turn, hold=0), self.updates.servers.app
        for state in states:
            if state.has_workers(updates.target[state.server.name]) and not runs_on(state.server, app):
                problem = f"has workers of {app.spec_name} that the spec has moved elsewhere, so they cannot be checked"
                raise UserError(state.server.name, problem, "colonnade apply")
        done = [state for state in states if not updates.again and state.runs(updates.target[state.server.name])]
        # The canary is a server with workers.
        waiting = sorted((state.server for state in states if state not in done), key=lambda s: not runs_on(s, app))
        first = replace(self.turn, is_first=True, next=waiting[1] if self.turn.hold and waiting[1:] else None)
        untried = set(app.processes)
        if turn.all_at_once:
            await wait_for_all(updates.forward(server, turn) for server in waiting)
        for server in () if turn.all_at_once else waiting:
            processes = untried.intersection(part_on(server, app).processes)
            await updates.forward(server, first if server is waiting[0] else replace(turn, is_first=bool(processes)))
            updates.log(f"{server.name} runs {self.describe(updates.target[server.name])}")
            untried -= processes
        with waiting_for(server_lines(updates.log), app.name, "all servers to stay healthy"):
            await wait_for_all(updates.check(state, turn) for state in done)
        if turn.judge_processes:
            await wait_for_leases([updates.processes[state.server] for state in states], updates.log)
            with waiting_for(server_lines(updates.log), app.name, "all servers to stay healthy"):
                await wait_for_all(updates.wait_until_settled(state.server) for state in states)

    async def _back(self, failure: UserError) -> None:
        """Brings the updated servers back, the failed server first. Workers that were never healthy are killed."""
        updates, errors = self.updates, []
        for server in reversed(updates.placed):
            kill = isinstance(failure, NeverHealthyOnServer) and failure.where == server.name
            try:
                await updates.back(server, Turn(PATIENCE * self.turn.start, kill=kill))
                updates.log(f"{server.name} is back on {self.describe(updates.base[server.name])}")
            except UserError as error:
                errors.append(error)
        if errors:
            text = "; ".join(f"{error.where}: {error.problem}" for error in errors)
            hint = f"the rollback failed too ({text}): repair it, then colonnade rollback"
            raise RollbackFailed(failure.where, failure.problem, hint, detail=failure.detail) from failure
