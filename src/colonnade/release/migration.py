"""The migration of a release: once for the site. When its runner is gone, the next command waits for it."""

from __future__ import annotations

import asyncio
import math
import time
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Any

from colonnade.components.app.api import migrate_unit
from colonnade.errors import Exit, UserError
from colonnade.model.site import Server
from colonnade.release.fleet_state import AppState, Intent
from colonnade.release.migration_locks import blocked_by, how_to_unblock, last_cancel, pause_after
from colonnade.release.server_steps import QUICK, AppServers, in_time, only_answer
from colonnade.remote.agent import ask

# systemd ends it at the limit; then come the stop and the answer.
AFTER_LIMIT = 30.0


@dataclass(frozen=True)
class Migration:
    servers: AppServers
    log: Callable[[str], None]

    async def settle(self, app_state: AppState) -> None:
        """Waits for a migration that an earlier deploy left running. UserError if its state is unknown."""
        intent = app_state.intent
        if intent and intent.migrating_on:
            self._require_known(app_state, intent)
        for state in app_state.all:
            if state.migrating and intent:
                self.log(f"{state.server.name} is still migrating to {intent.target}: waiting for it")
                await self._follow(state.server, intent.target, self.servers.app.migrate_limit, start=False)
                await self._forget_plans()

    def _require_known(self, app_state: AppState, intent: Intent) -> None:
        away = intent.migrating_on not in {state.server.name for state in app_state.all}
        left = intent.migrating_until - time.time()
        if away and left > 0:
            raise UserError(
                intent.migrating_on,
                "it was migrating when the last deploy ended, and cannot be asked whether it still is",
                f"bring it back, or wait until the migration's limit is over: {left:.0f} s",
                exit_code=Exit.UNREACHABLE,
            )

    async def run(self, app_state: AppState, intent: Intent) -> bool:
        """Whether there is no way back from it. UserError with what it printed when it fails."""
        app, release = self.servers.app, intent.target
        if not app.migrate:
            return False
        if app_state.migrated(release):
            return app_state.unfinished(release) and app_state.irreversible(release)
        server = self.servers.apps[0]
        until = time.time() + app.migrate_limit + AFTER_LIMIT
        updated = replace(intent, migrating_on=server.name, migrating_until=until)
        await self.servers.run_on(self.servers.all, "intend", intent=updated.document())
        answer = await self._migrate(server, release)
        irreversible = bool(answer["irreversible"])
        await self.servers.run_on(self.servers.apps, "migrated", release=release, irreversible=irreversible)
        self.log(f"migrated on {server.name}{', with no way back' if irreversible else ''}")
        return irreversible

    async def _migrate(self, server: Server, release: str) -> Any:
        """Tries again after the guard has cancelled a transaction, which has then changed nothing."""
        app, attempt = self.servers.app, 0
        deadline = time.monotonic() + app.migrate_limit
        while True:
            attempt += 1
            answer = await self._follow(server, release, max(1, math.ceil(deadline - time.monotonic())), start=True)
            await self._forget_plans()
            if answer["done"]:
                return answer
            if not (cancel := last_cancel(answer["reports"])):
                raise UserError(server.name, f"migrate failed: {app.migrate}", detail=answer["printed"])
            blocked, pause = blocked_by(cancel, time.time()), pause_after(attempt)
            if not cancel["is_undone"]:
                problem = f"migrate was cancelled outside a transaction, and may be half done: {blocked}"
                raise UserError(server.name, problem, how_to_unblock(cancel), detail=answer["printed"])
            if time.monotonic() + pause >= deadline:
                problem = f"migrate got no lock within migrate_limit, {app.migrate_limit} s: {blocked}"
                raise UserError(server.name, problem, how_to_unblock(cancel))
            self.log(f"migrate held visitors up, and is tried again in {pause:.0f} s: {blocked}")
            await asyncio.sleep(pause)

    async def _forget_plans(self) -> None:
        """The pools' connections have statements that were prepared for the tables as they were."""
        await self.servers.reconnect_pools()

    async def _follow(self, server: Server, release: str, limit: int, *, start: bool) -> Any:
        """Until it has ended."""
        seen = 0
        while (answer := await self._ask(server, release, limit, start=start and not seen, seen=seen))["running"]:
            for report in answer["reports"][seen:]:
                if report["event"] == "waits":
                    self.log(f"migrate: {blocked_by(report, time.time())}")
            seen = len(answer["reports"])
        return answer

    async def _ask(self, server: Server, release: str, limit: int, *, start: bool, seen: int) -> Any:
        app = self.servers.app
        within = limit + AFTER_LIMIT + QUICK
        answer = ask(
            self.servers.fleet.remotes[server.name],
            "migrate",
            app=app.name,
            release=release,
            start=start,
            limit=limit,
            seen=seen,
            **migrate_unit(app, release),
        )
        return only_answer(server, await in_time(server, "the migration", within, answer))
