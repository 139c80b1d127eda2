"""Moves a fleet from one release to another, an app server at a time; all the way back when one of them fails."""

from __future__ import annotations

import asyncio
import time
from dataclasses import dataclass, replace

from colonnade.errors import UserError
from colonnade.model.progress import Log
from colonnade.model.site import Role
from colonnade.onhost.release import set_links
from colonnade.operations.deploy.fleet_state import AppState
from colonnade.operations.deploy.server_steps import AppServers
from colonnade.operations.deploy.server_update import NeverHealthyOnServer, ServerUpdate, ServerUpdates

# A rollback may take this many times `start`: that release was healthy before, and there is no alternative.
PATIENCE = 3


class RollbackFailed(UserError):
    """The rollback failed as well: the fleet is on two releases."""


@dataclass(frozen=True)
class RollingUpdate:
    servers: AppServers
    updates: ServerUpdates
    target: str
    hold: float
    """Seconds that the first server must stay healthy before the next is updated."""
    judge_pages: bool
    """False for a rollback: nothing may stop it that is not worse than what it leaves."""
    log: Log

    @property
    def base(self) -> str:
        """What the fleet goes back to; empty when nothing was live."""
        return self.updates.base

    async def run(self, app_state: AppState) -> None:
        """Updates all servers. After a failure, brings them back to the old release and raises UserError."""
        try:
            await self._forward(app_state)
        except UserError as failure:
            self.log(f"failed: {failure.where}: {failure.problem}")
            await self._back(failure)
            raise

    async def _forward(self, app_state: AppState) -> None:
        """Updates one app server after the other. Web servers first serve the static files of both releases."""
        links = {"next": self.target, "last": self.base}
        await self.servers.run_on(self.servers.webs, set_links, links)
        waiting = [state.server for state in app_state.remaining(self.target)]
        turn = ServerUpdate(self.target, self.servers.app.start, judge_pages=self.judge_pages)
        canary = replace(turn, hold=self.hold, next=waiting[1] if self.hold and waiting[1:] else None)
        for server in waiting:
            await self.updates.run(server, canary if server is waiting[0] else turn)
            self.log(f"{server.name} runs {self.target}")
        await self._point(self.target)
        turn = ServerUpdate(self.target, self.servers.app.start)
        settled = (state for state in app_state.with_release(Role.APP) if state.server not in waiting)
        await asyncio.gather(*(self.updates.wait_healthy(s.server, s.serving, turn, time.time()) for s in settled))

    async def _back(self, failure: UserError) -> None:
        """Brings the updated servers back, the failed server first. Workers that were never healthy are killed."""
        errors, turn = [], ServerUpdate(self.base, PATIENCE * self.servers.app.start)
        for server in reversed(self.updates.begun):
            kill = isinstance(failure, NeverHealthyOnServer) and failure.where == server.name
            try:
                await self.updates.run(server, replace(turn, kill=kill))
                self.log(f"{server.name} is back on {self.base or 'nothing'}")
            except UserError as error:
                errors.append(error)
        if self.base:
            await self._point(self.base)
        if errors:
            text = "; ".join(f"{error.where}: {error.problem}" for error in errors)
            hint = f"the rollback failed too ({text}): repair it, then colonnade rollback"
            raise RollbackFailed(failure.where, failure.problem, hint, detail=failure.detail) from failure

    async def _point(self, release: str) -> None:
        """Makes the release current on servers that are only web servers. App servers did that in their turn."""
        webs = [server for server in self.servers.webs if not server.has(Role.APP)]
        await self.servers.run_on(webs, set_links, {"current": release})
