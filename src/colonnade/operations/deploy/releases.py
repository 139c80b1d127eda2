"""Deploy and rollback of one app: what is left unfinished on the servers is finished or undone first."""

from __future__ import annotations

import getpass
import secrets
import socket
import ssl
from collections.abc import AsyncIterator
from contextlib import AbstractContextManager, asynccontextmanager
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from colonnade.errors import Exit, UserError
from colonnade.model.progress import Log, UploadProgress
from colonnade.model.site import Role, Server
from colonnade.observe.routes import unrouted_addresses
from colonnade.operations.deploy.build.bundle import Bundle
from colonnade.operations.deploy.build.cache import default_cache
from colonnade.operations.deploy.collect_static import Collection
from colonnade.operations.deploy.fleet_state import AppState, Intent, irreversible_since, last_live, previous
from colonnade.operations.deploy.health_gate import HealthGate
from colonnade.operations.deploy.migration import Migration, MigrationUnseen
from colonnade.operations.deploy.rolling_update import RollbackFailed, RollingUpdate
from colonnade.operations.deploy.send_release import Upload
from colonnade.operations.deploy.server_steps import AppServers
from colonnade.operations.deploy.server_update import ServerUpdates


def now() -> str:
    return datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def who() -> str:
    return f"{getpass.getuser()}@{socket.gethostname()}"


@dataclass(frozen=True)
class Releases:
    """Brings one app to another release."""

    servers: AppServers
    ca_cert: str
    log: Log
    cache: Path | None = None
    """What `collect` made, for as long as nothing changes that it could read."""
    again: bool = False
    """What is live already becomes a new release."""

    async def deploy(
        self, bundle: Bundle, scratch: Path, sending: AbstractContextManager[UploadProgress]
    ) -> str | None:
        """The release that is live now; None when it was live already, and nothing was left to do."""
        state = await self._read_state(will_migrate=True)
        if state.complete(bundle.release):
            if not self.again:
                return None
            bundle = replace(bundle, release=secrets.token_hex(6))
        record = await self.ship(bundle, state, scratch, sending)
        async with self._intent(state, "deploy", record) as intent:
            record["irreversible"] = await Migration(self.servers, self.log).run(state, intent)
            await self._update(state, intent, self.servers.app.canary if intent.base else 0, judge_pages=True)
        return bundle.release

    async def ship(
        self, bundle: Bundle, state: AppState, scratch: Path, sending: AbstractContextManager[UploadProgress]
    ) -> dict[str, Any]:
        """Brings the release to the servers, and starts nothing. Returns what they have recorded of it."""
        record: dict[str, Any] = {
            "release": bundle.release,
            "revision": bundle.revision,
            "runtime": self.servers.app.runtime,
            "who": who(),
            "at": now(),
        }
        with sending as sent:

            async def send(partial: Bundle, server: Server) -> None:
                await Upload(self.servers, partial, record, scratch, sent, state).run(only=(server,))

            cache = self.cache or default_cache()
            bundle = await Collection(self.servers, self.log, cache, send, self.again).run(bundle)
            await Upload(self.servers, bundle, record, scratch, sent, state).run()
        return record

    async def rollback(self, release: str | None, across: bool) -> str:
        """To a kept release, the one before the live one when none is named; its id."""
        state = await self._read_state()
        chosen = release or self._before(state)
        if chosen not in state.kept:
            raise _missing_release(state, chosen)
        self._require_runtime(state, chosen)
        self._require_reversible(state, chosen, across)
        if state.complete(chosen):
            return chosen
        await self._complete_webs(state, chosen)
        record = {"release": chosen, "revision": state.kept[chosen].get("revision")}
        async with self._intent(state, "rollback", record) as intent:
            await self._update(state, intent, 0, judge_pages=False)
        return chosen

    async def _complete_webs(self, app_state: AppState, release: str) -> None:
        """A web server that is newer than the release has no static files of it."""
        webs = app_state.with_release(Role.WEB)
        holders = [state.server for state in webs if release in state.releases]
        for state in webs if holders else ():
            if release not in state.releases:
                await self.servers.copy_static(release, holders[0], state.server)

    async def migrate(self) -> None:
        """The live release's migration, for a database that is older than it."""
        state = await self._read_state()
        await self.servers.run_on(self.servers.all, "unmigrated")
        async with self._intent(state, "migrate", {"release": state.live}) as intent:
            await Migration(self.servers, self.log).run(await self.servers.survey(), intent)

    async def _read_state(self, *, will_migrate: bool = False) -> AppState:
        """The app's state, once no operation is running."""
        state = await self.servers.survey()
        if state.intent:
            self.log(
                f"{state.intent.who} left a deploy of {state.intent.target} unfinished, since {state.intent.since}"
            )
            if failure := await Migration(self.servers, self.log).settle(state, state.intent):
                if will_migrate:
                    raise failure
                self.log(f"warning: {failure.where}: {failure.problem}")
            await self._note_interrupted(state, state.intent)
            state = await self.servers.survey()
        return state

    async def _note_interrupted(self, app_state: AppState, intent: Intent) -> None:
        """A migration from which there is no way back would otherwise be forgotten with its deploy."""
        in_history = any(line["release"] == intent.target for line in app_state.history)
        if app_state.irreversible(intent.target) and not in_history:
            line = {"release": intent.target, "at": now(), "who": intent.who, "verb": "deploy", "from": intent.base}
            ended = {"result": "interrupted", "irreversible": True}
            await self.servers.run_on(self.servers.all, "note", line={**line, **ended})

    def _before(self, app_state: AppState) -> str:
        """Without a name a rollback undoes what is unfinished; else it goes to what was live before."""
        if app_state.intent:
            return app_state.intent.base
        chosen = previous(app_state.history, app_state.live, app_state.kept)
        if chosen is None:
            raise UserError(self.servers.app.name, "there is no release to roll back to", "see colonnade releases")
        return chosen

    def _require_runtime(self, app_state: AppState, release: str) -> None:
        """UserError where its workers would not start."""
        app = self.servers.app
        before = app_state.kept[release].get("runtime", app.runtime)
        if before != app.runtime:
            needed = {"image": "dockerfile or image", "command": "command", "python": "asgi or wsgi"}[before]
            problem = f"this release runs with {needed}, and the spec has something else; nothing was changed"
            hint = f"put {needed} back into [apps.{app.spec_name}], colonnade apply, then colonnade rollback"
            raise UserError(release, problem, hint)

    def _require_reversible(self, app_state: AppState, release: str, across: bool) -> None:
        if (crossed := irreversible_since(app_state.history, release)) and not across:
            raise UserError(
                release,
                f"the migration of {', '.join(crossed)} is marked irreversible",
                "to roll back anyway: colonnade rollback --across-irreversible",
                exit_code=Exit.NEEDS_CONFIRMATION,
            )

    @asynccontextmanager
    async def _intent(self, app_state: AppState, verb: str, record: dict[str, Any]) -> AsyncIterator[Intent]:
        """On every server while it lasts; it stays only if the deploy's end is unknown, or its way back fails."""
        intent = Intent(record["release"], app_state.live, who(), now())
        if verb == "deploy" and app_state.intent and app_state.migrated_by_unfinished(intent.target):
            intent = replace(intent, migrating_on=app_state.intent.migrating_on)
        line = {"at": now(), "who": who(), "verb": verb, "from": app_state.live}
        try:
            await self.servers.run_on(self.servers.all, "intend", intent=intent.document())
            yield intent
        except UserError as failure:
            result = f"failed: {failure.where}: {failure.problem}"
            is_unfinished = isinstance(failure, RollbackFailed | MigrationUnseen)
            await self._end({**record, **line, "result": result}, finished=not is_unfinished)
            raise
        await self._end({**record, **line, "result": "live"}, finished=True)
        await self._prune(record["release"])

    async def _end(self, line: dict[str, Any], *, finished: bool) -> None:
        """Of a failure as much as can be written: a full disk may be what it is about."""
        steps: list[tuple[str, dict[str, Any]]] = [("note", {"line": line})]
        steps += [("intend", {"intent": None})] if finished else []
        for op, request in steps:
            try:
                await self.servers.run_on(self.servers.all, op, **request)
            except UserError as error:
                if line["result"] == "live":
                    raise
                self.log(f"not recorded: {error.where}: {error.problem}")

    async def _prune(self, live: str) -> None:
        state = await self.servers.survey()
        spared = [live, *(r for r in last_live(state.history, state.kept) if r != live)][: self.servers.app.keep]
        await self.servers.run_on(self.servers.all, "prune", spared=spared)

    async def _update(self, app_state: AppState, intent: Intent, hold: float, *, judge_pages: bool) -> None:
        for address in unrouted_addresses(self.servers.layout.site):
            self.log(f"{address} is not checked: this computer has no route to it")
        gate = HealthGate(self.servers.layout, self.servers.app, ssl.create_default_context(cadata=self.ca_cert))
        updates = ServerUpdates(self.servers, gate, intent.base)
        update = RollingUpdate(self.servers, updates, intent.target, hold, judge_pages, self.log)
        await update.run(app_state)


def _missing_release(app_state: AppState, release: str) -> UserError:
    holders = [state.server.name for state in app_state.with_release(Role.APP) if release in state.releases]
    problem = f"this release is only on {' and '.join(holders)}" if holders else "no app server has this release"
    kept = ", ".join(last_live(app_state.history, app_state.kept))
    hint = f"one that all of them keep: {kept}" if kept else "colonnade deploy"
    return UserError(release, f"{problem}; nothing was changed", hint)
