"""Runs a release's migration once for the site. After an interruption, the next command waits for it."""

from __future__ import annotations

import asyncio
import math
import re
import time
from collections.abc import Callable
from dataclasses import dataclass, replace

from colonnade.components.app.api import migrate_unit
from colonnade.errors import Exit, UserError
from colonnade.model.progress import server_lines
from colonnade.model.site import Server
from colonnade.onhost.lib.sizes import format_size
from colonnade.onhost.steps.migrate import MOST_OUTPUT, MigrationState, run_migration
from colonnade.onhost.steps.release import forget_migration, mark_migrated, write_intent
from colonnade.operations.deploy.migrations.migration_reports import (
    blocked_by,
    describe_failure,
    describe_wait,
    how_to_unblock,
    last_report,
    may_repeat,
    pause_after,
)
from colonnade.operations.deploy.record.fleet_state import AppState, Intent
from colonnade.operations.deploy.servers.server_steps import QUICK, AppServers, in_time
from colonnade.remote.agent import StepFailed, ask
from colonnade.remote.waiting import waiting_for

# systemd ends it at the limit; then come the stops of the migration and of its guard, and the answer.
AFTER_LIMIT = 30.0
ESCAPES = re.compile(r"\x1b\[[0-9;?]*[A-Za-z]")


class MigrationUnseen(UserError):
    """The migration may still run. Its deploy stays unfinished, so that the next deploy starts no second one."""


@dataclass(frozen=True)
class Migration:
    servers: AppServers
    log: Callable[[str], None]
    settings: str = ""
    """The name of the settings that it gets on the first app server. By default the server chooses."""

    async def settle(self, app_state: AppState, intent: Intent) -> UserError | None:
        """Waits for the migration of an interrupted deploy. UserError if it may still run on a server that is away.

        Returns its failure if it may be half done. Nobody has seen that failure yet, and only one command gets it.
        """
        failure = None
        if intent.migrating_on and intent.migrating_on not in {state.server.name for state in app_state.all}:
            failure = self._judge_unreachable(app_state, intent)
        for state in app_state.all:
            if state.migrating or (self.servers.app.migrate and state.server.name == intent.migrating_on):
                if state.migrating:
                    self.log(f"{state.server.name} is still migrating to {intent.target}: waiting for it")
                failure = await self._await_earlier(state.server, intent.target) or failure
        if failure:
            seen = replace(intent, migrating_on="", migrating_until=0)
            await self.servers.run_on(self.servers.all, write_intent, seen.document())
        return failure

    def _judge_unreachable(self, app_state: AppState, intent: Intent) -> UserError | None:
        """Returns the error of an earlier migration on an unreachable server, or None. Raises while it may run."""
        if app_state.migrated_by_unfinished(intent.target):
            return None
        if (left := intent.migrating_until - min(state.now for state in app_state.all)) > 0:
            raise UserError(
                intent.migrating_on,
                "it was migrating when the last deploy ended, and cannot be asked whether it still is",
                f"bring it back, or wait until the migration's limit is over: {left:.0f} s",
                exit_code=Exit.UNREACHABLE,
            )
        return self._failure(intent.migrating_on, {"running": False, "reports": [], "printed": ""}, is_earlier=True)

    async def _await_earlier(self, server: Server, release: str) -> UserError | None:
        """Waits for an interrupted deploy's migration. Returns its error, or None if it is done or may run again."""
        answer = await self._follow(server, release, self.servers.app.migrate_limit, start=False)
        await self._forget_plans()
        # A deploy key's server does not say "started" before its next apply.
        if answer["done"] or not answer.get("started", answer["printed"]) or may_repeat(answer["reports"]):
            return None
        return self._failure(server.name, answer, is_earlier=True)

    async def run(self, app_state: AppState, intent: Intent) -> bool:
        """Runs the migration if the release needs it, and returns whether it is irreversible."""
        app, release = self.servers.app, intent.target
        if not app.migrate:
            return False
        if not app_state.needs_migration(release):
            self.log(f"migrate has already run for {release}")
            return app_state.unfinished(release) and app_state.irreversible(release)
        if app_state.migrated(release):
            await self._forget_earlier_run(release)
        server = app_state.in_order[0].server
        until = max(state.now for state in app_state.all) + app.migrate_limit + AFTER_LIMIT
        updated = replace(intent, migrating_on=server.name, migrating_until=until)
        await self.servers.run_on(self.servers.all, write_intent, updated.document())
        answer = await self._migrate(server, release)
        irreversible = bool(answer["irreversible"])
        await self.servers.run_on(self.servers.apps, mark_migrated, release, irreversible)
        self.log(f"migrated on {server.name}{', with no way back' if irreversible else ''}")
        return irreversible

    async def _forget_earlier_run(self, release: str) -> None:
        try:
            await self.servers.run_on(self.servers.apps, forget_migration, release)
        except UserError as error:
            if "this key cannot ask for" not in error.problem + error.detail:
                raise
            problem = f"migrate must run again for {release}, and this server cannot do that for a deploy key yet"
            raise UserError(error.where, problem, "colonnade apply, then deploy again") from error

    async def _migrate(self, server: Server, release: str) -> MigrationState:
        """Tries again only after the guard has cancelled a run, and has reported that nothing can be repeated."""
        app, attempt = self.servers.app, 0
        deadline = time.monotonic() + app.migrate_limit
        while True:
            attempt += 1
            answer = await self._follow(server, release, max(1, math.ceil(deadline - time.monotonic())), start=True)
            await self._forget_plans()
            if answer["done"]:
                return answer
            cancel = last_report(answer["reports"], "cancelled")
            if not (cancel and may_repeat(answer["reports"])):
                raise self._failure(server.name, answer)
            blocked, pause = blocked_by(cancel, time.time()), pause_after(attempt)
            if time.monotonic() + pause >= deadline:
                problem = f"migrate got no lock within migrate_limit, {app.migrate_limit} s: {blocked}"
                raise UserError(server.name, problem, how_to_unblock(cancel))
            self.log(f"migrate held visitors up, and is tried again in {pause:.0f} s: {blocked}")
            await asyncio.sleep(pause)

    def _failure(self, server: str, answer: MigrationState, *, is_earlier: bool = False) -> UserError:
        problem, hint = describe_failure(
            self.servers.app, answer["reports"], answer.get("timed_out", False), time.time()
        )
        if is_earlier:
            problem = f"in the interrupted deploy, {problem}"
        return UserError(server, problem, hint, detail=answer["printed"])

    async def _forget_plans(self) -> None:
        """Reconnects the pools: their connections have statements that were prepared for the tables as they were."""
        await self.servers.reconnect_pools()

    async def _follow(self, server: Server, release: str, limit: int, *, start: bool) -> MigrationState:
        """Logs the migration's output and who waits for whom until it has ended, and returns how it ended."""
        seen, output = 0, MigrationOutput()
        with waiting_for(server_lines(self.log), server.name, "the migration") as waiting:
            while True:
                answer = await self._ask(server, release, limit, start=start, seen=seen, shown=output.shown)
                for line in output.new_lines(answer):
                    self.log(f"  {line}")
                if not answer["running"]:
                    return answer
                waiting.what = f"the migration ({output.last_line})" if output.last_line else "the migration"
                for report in answer["reports"][seen:]:
                    if report["event"] == "waits":
                        for line in describe_wait(report, time.time()):
                            self.log(line)
                seen, start = len(answer["reports"]), False

    async def _ask(
        self, server: Server, release: str, limit: int, *, start: bool, seen: int, shown: int
    ) -> MigrationState:
        """Starts or follows the migration, and returns its state. Raises MigrationUnseen if contact is lost."""
        app = self.servers.app
        within = limit + AFTER_LIMIT + QUICK
        remote, unit = self.servers.fleet.remotes[server.name], migrate_unit(app, release)
        try:
            answer = ask(remote, run_migration, app.name, release, unit, start, limit, seen, self.settings, shown)
            return await in_time(server, "the migration", within, answer)
        except StepFailed:
            raise
        except UserError as error:
            problem, hint = f"{error.problem}; migrate may still run there", "deploy again: that waits for it"
            raise MigrationUnseen(error.where, problem, hint, detail=error.detail, exit_code=error.exit_code) from error


@dataclass
class MigrationOutput:
    shown: int = 0
    """Bytes of the migration's log that have arrived."""
    _unfinished: str = ""

    @property
    def last_line(self) -> str:
        """Returns the line that has no end yet, such as Django's `Applying shop.0002_price...`."""
        return _visible(self._unfinished).strip()[:80]

    def new_lines(self, answer: MigrationState) -> list[str]:
        """Returns the lines that this answer completes."""
        if not (output := answer.get("output")):
            return []
        self.shown, text = output["end"], self._unfinished + output["text"]
        if output["left_out"]:
            text = f"{self._unfinished}\n… {format_size(output['left_out'])} left out\n{output['text']}"
        *lines, rest = (text if answer["running"] else f"{text}\n").split("\n")
        self._unfinished = rest[-MOST_OUTPUT:]
        return [line for line in map(_visible, lines) if line]


def _visible(line: str) -> str:
    """Returns what a terminal would leave of the line, without what would steer a terminal."""
    redrawn = ESCAPES.sub("", line).rstrip().rpartition("\r")[2]
    return "".join(filter(str.isprintable, redrawn.expandtabs()))
