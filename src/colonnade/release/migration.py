"""The migration of a release: once for the site. When its runner is gone, the next command waits for it."""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Any

from colonnade.components.app.app_servers import release_command
from colonnade.components.app.sandbox import unit_properties
from colonnade.errors import Exit, UserError
from colonnade.model.site import Server
from colonnade.release.fleet_state import AppState, Intent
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
            self._require_told(app_state, intent)
        for state in app_state.all:
            if state.migrating and intent:
                self.log(f"{state.server.name} is still migrating to {intent.target}: waiting for it")
                await self._ask(state.server, intent.target, start=False)

    def _require_told(self, app_state: AppState, intent: Intent) -> None:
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
        answer = await self._ask(server, release, start=True)
        if not answer["done"]:
            raise UserError(server.name, f"migrate failed: {app.migrate}", detail=answer["printed"])
        irreversible = bool(answer["irreversible"])
        await self.servers.run_on(self.servers.apps, "migrated", release=release, irreversible=irreversible)
        self.log(f"migrated on {server.name}{', with no way back' if irreversible else ''}")
        return irreversible

    async def _ask(self, server: Server, release: str, *, start: bool) -> Any:
        app = self.servers.app
        within = app.migrate_limit + AFTER_LIMIT + QUICK
        answer = ask(
            self.servers.fleet.remotes[server.name],
            "migrate",
            app=app.name,
            release=release,
            start=start,
            command=list(release_command(app, str(app.migrate))),
            limit=app.migrate_limit,
            properties=list(unit_properties(app, f"colonnade-{app.name}-migrate", f"releases/{release}")),
        )
        return only_answer(server, await in_time(server, "the migration", within, answer))
