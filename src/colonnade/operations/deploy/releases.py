"""The steps that deploy.py and rollback.py share."""

from __future__ import annotations

import ssl
import tempfile
from collections.abc import AsyncIterator, Callable, Container, Iterator, Sequence
from contextlib import AbstractContextManager, asynccontextmanager, contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from colonnade.build.bundle import Bundle
from colonnade.build.cache import default_cache
from colonnade.errors import UserError
from colonnade.model.progress import Log, TransferProgress, server_lines
from colonnade.model.site import Role, Server
from colonnade.onhost.steps.in_use import prune_releases
from colonnade.onhost.steps.release import add_to_history, forget_all_migrations, set_links, write_intent
from colonnade.operations.deploy.files.collect_static import Collection
from colonnade.operations.deploy.files.send_release import Shipment
from colonnade.operations.deploy.gates.gate_route import Balancers
from colonnade.operations.deploy.gates.health_gate import HealthGate
from colonnade.operations.deploy.migrations.migration import Migration, MigrationUnseen
from colonnade.operations.deploy.record.change_numbers import needs_new_line, take_number
from colonnade.operations.deploy.record.fleet_state import AppState, Intent, ServerAppState
from colonnade.operations.deploy.record.history import last_live
from colonnade.operations.deploy.record.record_lines import now, record_settings_of
from colonnade.operations.deploy.servers.leases import Leases
from colonnade.operations.deploy.servers.rolling_update import RollbackFailed, RollingUpdate
from colonnade.operations.deploy.servers.rollout import Checks, Goal
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.operations.deploy.servers.server_update import ServerUpdates
from colonnade.remote.waiting import wait_for_all, waiting_for
from colonnade.spec.secrets.operator_key import own_name


@dataclass(frozen=True)
class Releases:
    """Changes the release of one app."""

    servers: AppServers
    ca_cert: str
    log: Log
    cache: Path | None = None
    """Keeps what `collect` made, for as long as nothing changes that it could read."""

    async def settle_unfinished(self, *, will_migrate: bool = False, surveyed: AppState | None = None) -> AppState:
        """Waits for the migration of an interrupted deploy, and returns the app's state once nothing is running.

        `surveyed` is a survey that the caller has just made under the site's lock.
        """
        state = surveyed or await self.servers.survey()
        if await self.servers.withdraw_leftovers(state.all):
            state = await self.servers.survey()
        self.servers.require_applied(state.with_release(Role.APP))
        await self.servers.run_on(state.with_outdated_intent, write_intent, None)
        if state.intent:
            left = state.intent
            self.log(f"{left.who} left a {left.verb} of {left.target} unfinished, since {left.since}")
            if failure := await Migration(self.servers, self.log).settle(state, state.intent):
                if will_migrate:
                    raise failure
                self.log(f"warning: {failure.where}: {failure.problem}")
            await self._note_interrupted(await self.servers.survey(), state.intent)
            state = await self.servers.survey()
        return state

    async def ship(
        self, bundle: Bundle, state: AppState, sending: AbstractContextManager[TransferProgress], *, again: bool = False
    ) -> dict[str, Any]:
        """Brings the release to the servers, and starts nothing. Returns what they have recorded of it."""
        record: dict[str, Any] = {
            "release": bundle.release,
            "revision": bundle.revision,
            "runtime": self.servers.app.runtime,
            "who": own_name(),
            "at": now(),
        }
        if disk := self.servers.app.disk:
            record["disk"] = disk.path
        with sending as sent, tempfile.TemporaryDirectory(prefix="colonnade-") as scratch:

            async def send(partial: Bundle, *only: Server) -> None:
                with waiting_for(server_lines(self.log), self.servers.app.name, "the servers to take the release"):
                    await Shipment(self.servers, partial, record, Path(scratch), sent, state).run(only)

            await send(await Collection(self.servers, self.log, self.cache or default_cache(), send, again).run(bundle))
        return record

    @asynccontextmanager
    async def intend(
        self, app_state: AppState, verb: str, record: dict[str, Any], left_out: Container[str] = ()
    ) -> AsyncIterator[Intent]:
        """Leaves the intent on every server during the block, then records the result and prunes old releases.

        The intent stays only if the deploy's end is unknown, or its way back fails. The servers that are `left_out`
        stay behind, so they do not record that the release is live.
        """
        number = await take_number(self.servers, app_state)
        intent = Intent(record["release"], app_state.live, own_name(), now(), verb=verb, number=number)
        if verb == "deploy" and app_state.intent and app_state.migrated_by_unfinished(intent.target):
            intent = replace(intent, migrating_on=app_state.intent.migrating_on)
        line = {"number": intent.number, "at": intent.since, "who": intent.who, "verb": verb, "from": intent.base}
        try:
            await self.servers.run_on(self.servers.all, write_intent, intent.document())
            yield intent
        except UserError as failure:
            result = f"failed: {failure.where}: {failure.problem}"
            is_unfinished = isinstance(failure, RollbackFailed | MigrationUnseen)
            await self._record_failure({**record, **line, "result": result})
            if not is_unfinished:
                with self._logging_errors():
                    await self._end_intent(app_state)
            raise
        changed = [server for server in self.servers.all if server.name not in left_out]
        await self.servers.run_on(changed, add_to_history, {**record, **line, "result": "live"})
        await self.servers.run_on(self.servers.all, write_intent, None)
        await self._prune(app_state, record["release"])

    async def confirm_live(self, state: AppState, verb: str) -> None:
        """Records the live release again, if a server that is away may have a later release that would replace it."""
        if await needs_new_line(self.servers, state):
            record = {"release": state.live, "revision": state.kept[state.live].get("revision")}
            async with self.intend(state, verb, record):
                self.log(f"release {state.live} stays live, also when the other servers return")

    async def roll_out(
        self, app_state: AppState, intent: Intent, checks: Checks, *, applied: bool = False, all_at_once: bool = False
    ) -> None:
        """Makes the intent's release live. Web servers first serve the static files of both releases."""
        target = app_state.generations(intent.target, self.servers.app.runtime, applied=applied)
        left_out = () if applied else app_state.with_old_settings
        for name in left_out:
            self.log(f"warning: {name} has missed new settings, so it stays behind until: colonnade apply")
        states = [state for state in app_state.in_order if state.server.name not in left_out]
        goal = Goal(target, app_state.bases(intent.base))
        update = RollingUpdate(self.updates(states, goal), checks, all_at_once=all_at_once)
        await self.servers.run_on(self.servers.webs, set_links, {"next": intent.target, "last": intent.base})
        try:
            await update.run(states, lambda: self._point(lambda web: intent.target))
        except UserError:
            if intent.base:
                with self._logging_errors():
                    await self._point(lambda web: goal.base[web.name].release)
            raise
        if applied:
            await record_settings_of(self.servers, states[0].server)

    def updates(self, states: Sequence[ServerAppState], goal: Goal) -> ServerUpdates:
        """Returns the object that takes servers to `goal`, with its health gate and leases."""
        counts = (state.applied["workers"] for state in states if state.applied)
        servers = self.servers.with_workers(min(filter(None, counts), default=self.servers.app.workers))
        context = ssl.create_default_context(cadata=self.ca_cert)
        gate = HealthGate(servers.layout, servers.app, context, Balancers(servers.fleet, self.log))
        return ServerUpdates(servers, gate, self.log, goal, Leases(servers))

    async def _point(self, release_of: Callable[[Server], str]) -> None:
        """Makes a release current on servers that are only web servers. App servers did that in their turn."""
        webs = [server for server in self.servers.webs if not server.has(Role.APP)]
        await wait_for_all(self.servers.on(web, set_links, {"current": release_of(web)}) for web in webs)

    async def migrate(self) -> None:
        """Runs the live release's migration, for a database that is older than the release."""
        state = await self.settle_unfinished()
        await self.servers.run_on(self.servers.all, forget_all_migrations)
        late = [found.server.name for found in state.all if found.current != state.live]
        async with self.intend(state, "migrate", {"release": state.live}, late) as intent:
            await Migration(self.servers, self.log).run(await self.servers.survey(), intent)

    async def _note_interrupted(self, app_state: AppState, intent: Intent) -> None:
        """Adds an irreversible migration to the history. It would otherwise be forgotten with its deploy."""
        noted = {(line.get("number", 0), line["release"]) for line in app_state.history if line.get("irreversible")}
        is_irreversible = app_state.migrated_by_unfinished(intent.target) and app_state.irreversible(intent.target)
        if is_irreversible and (intent.number, intent.target) not in noted:
            line = {"release": intent.target, "at": now(), "who": intent.who, "verb": "deploy", "from": intent.base}
            ended = {"number": intent.number, "result": "interrupted", "irreversible": True}
            await self.servers.run_on(self.servers.all, add_to_history, {**line, **ended})

    async def _record_failure(self, line: dict[str, Any]) -> None:
        """Records a failed deploy, and only logs write errors: a full disk may be why the deploy failed."""
        with self._logging_errors():
            await self.servers.run_on(self.servers.all, add_to_history, line)

    async def _end_intent(self, before: AppState) -> None:
        """Removes the intent of a failed change. An earlier change stays unfinished while a server runs it."""
        earlier, document = before.intent, None
        if earlier and earlier.target != before.live:
            currents = {state.current for state in (await self.servers.survey()).all}
            document = earlier.document() if earlier.target in currents else None
        await self.servers.run_on(self.servers.all, write_intent, document)

    @contextmanager
    def _logging_errors(self) -> Iterator[None]:
        """Logs a UserError of the block as "not recorded", and suppresses it."""
        try:
            yield
        except UserError as error:
            self.log(f"not recorded: {error.where}: {error.problem}")

    async def _prune(self, state: AppState, live: str) -> None:
        """Removes all but the last `keep` releases. `state` may be from before the change, which adds only `live`."""
        spared = [live, *(r for r in last_live(state.history, state.kept) if r != live)][: self.servers.app.keep]
        await self.servers.run_on(self.servers.all, prune_releases, spared)
