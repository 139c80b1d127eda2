"""Moves app servers to a new generation, one at a time, and all of them back when one fails.

This is the only way by which what an app runs changes: deploy, rollback, restart, apply and patch all use it.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, replace

from colonnade.errors import UserError
from colonnade.model.progress import server_lines
from colonnade.model.site import Server
from colonnade.operations.deploy.gates.process_gate import wait_for_leases
from colonnade.operations.deploy.record.fleet_state import Generation, ServerAppState
from colonnade.operations.deploy.servers.rollout import Checks, Turn, turns
from colonnade.operations.deploy.servers.server_update import ServerUpdates
from colonnade.remote.waiting import wait_for_all, waiting_for


class RollbackFailed(UserError):
    """The way back has failed as well: the servers are on two generations."""


@dataclass(frozen=True)
class RollingUpdate:
    updates: ServerUpdates
    checks: Checks
    describe: Callable[[Generation], str] = lambda generation: generation.release or "nothing"
    all_at_once: bool = False
    """No server waits for another. For a site on which nothing serves yet."""

    async def run(self, states: Sequence[ServerAppState], then: Callable[[], Awaitable[None]] | None = None) -> None:
        """Updates these servers, and then runs `then`. After a failure, brings them back and raises UserError."""
        async with self.updates.leases.renewing():
            try:
                try:
                    await self._forward(states)
                    if then:
                        await then()
                except UserError as failure:
                    self.updates.log(f"failed: {failure.where}: {failure.problem}")
                    await self._back(failure)
                    raise
            except (asyncio.CancelledError, RollbackFailed):
                await wait_for_all(map(self._withdraw, list(self.updates.leases.held)))
                raise

    async def _forward(self, states: Sequence[ServerAppState]) -> None:
        """Moves the servers to the goal, in turns or all at once, then confirms that all of them are healthy."""
        updates, app, goal = self.updates, self.updates.servers.app, self.updates.goal
        changing = turns(app, states, goal, self.checks)
        serving = {state.server: state.serving for state in states}
        if self.all_at_once:
            await wait_for_all(
                updates.forward(Turn(turn.server, self.checks), serving[turn.server]) for turn in changing
            )
        else:
            for turn in changing:
                await updates.forward(turn, serving[turn.server])
                runs = f"runs {self.describe(goal.target[turn.server.name])}"
                updates.log(f"{turn.server.name} {f'has restarted {goal.process}' if goal.process else runs}")
        done = [state for state in states if state.server not in {turn.server for turn in changing}]
        with waiting_for(server_lines(updates.log), app.name, "all servers to stay healthy"):
            await wait_for_all(updates.confirm(state, replace(self.checks, judge_pages=False)) for state in done)
        if self.checks.judge_processes:
            if not goal.process:
                await wait_for_leases([updates.processes[state.server] for state in states], updates.log)
            with waiting_for(server_lines(updates.log), app.name, "all servers to stay healthy"):
                await wait_for_all(updates.wait_until_settled(state.server) for state in states)

    async def _back(self, failure: UserError) -> None:
        """Brings the updated servers back, the last server first."""
        updates, errors = self.updates, []
        for server in reversed(updates.begun):
            try:
                await updates.back(server, self.checks.of_way_back)
                if not updates.goal.process:
                    updates.log(f"{server.name} is back on {self.describe(updates.goal.base[server.name])}")
            except UserError as error:
                errors.append(error)
        if errors:
            text = "; ".join(f"{error.where}: {error.problem}" for error in errors)
            hint = f"the rollback failed too ({text}): repair it, then colonnade rollback"
            raise RollbackFailed(failure.where, failure.problem, hint, detail=failure.detail) from failure

    async def _withdraw(self, server: Server) -> None:
        """Ends the server's unchecked generation, so that the server need not wait for the end of its lease."""
        log = self.updates.log
        try:
            with waiting_for(server_lines(log), server.name, "the unchecked generation to end"):
                await self.updates.withdraw(server)
            log(f"{server.name} keeps the generation that has last passed its checks")
        except UserError as error:
            log(f"warning: {error.where}: {error.problem}; {server.name} ends the unchecked generation by itself")
