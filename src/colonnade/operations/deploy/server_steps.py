"""One app's servers, and the steps that the on-host code takes there. Every step has a time limit."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from colonnade.apply.drain.execute import drain_servers, undrain_servers, without_operator_drains
from colonnade.apply.new_servers.execute import copy_files
from colonnade.components.app.api import end_command, pack_collected, process_units, unit
from colonnade.components.local_proxy.api import worker_drains
from colonnade.components.pgbouncer.api import RECONNECT
from colonnade.components.shared.generations import instance
from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.model.drain import Drain
from colonnade.model.layout import Layout
from colonnade.model.plan import RELEASE, Change
from colonnade.model.site import Role, Server
from colonnade.operations.deploy.fleet_state import AppState, ServerAppState, from_answer
from colonnade.remote.agent import ask
from colonnade.remote.connection import Remote, Result
from colonnade.remote.fleet import Fleet

# Seconds for what only looks or renames; a busy server needs 1.
QUICK = 30.0
# systemd kills what does not stop within the app's own `drain`; then come the start and the answer.
AROUND_STOP = 30.0


@dataclass(frozen=True)
class AppServers:
    layout: Layout
    fleet: Fleet
    app: App

    @property
    def apps(self) -> tuple[Server, ...]:
        return self._answering(Role.APP)

    @property
    def webs(self) -> tuple[Server, ...]:
        return self._answering(Role.WEB)

    @property
    def all(self) -> tuple[Server, ...]:
        return tuple(dict.fromkeys((*self.apps, *self.webs)))

    @property
    def generations(self) -> tuple[tuple[str, ...], ...]:
        """Names of the workers' instances: those of one generation serve, the others rest or end."""
        workers = range(1, self.app.workers + 1)
        return tuple(tuple(instance(worker, generation) for worker in workers) for generation in (0, 1))

    @property
    def processes(self) -> tuple[str, ...]:
        """Units beside the workers."""
        return process_units(self.app)

    def units(self, generation: int) -> tuple[str, ...]:
        """What runs a release on an app server."""
        workers = range(1, self.app.workers + 1)
        return (*(unit(self.app, worker, generation) for worker in workers), *self.processes)

    def _answering(self, role: Role) -> tuple[Server, ...]:
        return tuple(server for server in self.layout.with_role(role) if server.name in self.fleet.remotes)

    def require(self, reachable: bool) -> None:
        """A server that is away would come back with the release it has: the user has to know."""
        servers = (*self.layout.with_role(Role.APP), *self.layout.with_role(Role.WEB))
        away = list(dict.fromkeys(server.name for server in servers if server.name not in self.fleet.remotes))
        if not self.apps or (away and not reachable):
            raise UserError(
                self.app.name,
                f"{', '.join(away)} cannot be reached; nothing was changed",
                "bring them back, or continue without them, which leaves them on the release they have: --reachable",
                exit_code=Exit.UNREACHABLE,
            )

    async def survey(self) -> AppState:
        return AppState(await self.survey_of(self.all))

    async def survey_of(self, servers: Iterable[Server]) -> tuple[ServerAppState, ...]:
        async def survey_server(remote: Remote) -> Any:
            runs = remote.server.has(Role.APP)
            units = {"generations": self.generations if runs else (), "processes": self.processes if runs else ()}
            answer = await self._ask(remote, "survey", QUICK, **units)
            if answer is None:
                raise UserError(remote.server.name, f"nothing is set up for {self.app.name} yet", "colonnade apply")
            return from_answer(remote.server, answer)

        return tuple((await self._run_on(survey_server, servers)).values())

    async def run_on(self, servers: Iterable[Server], op: str, within: float = QUICK, **request: Any) -> dict[str, Any]:
        """The same step on some servers at once: answers by server. UserError of the first that fails."""
        return await self._run_on(lambda remote: self._ask(remote, op, within, **request), servers)

    async def on(self, server: Server, op: str, within: float = QUICK, **request: Any) -> Any:
        return (await self.run_on((server,), op, within, **request))[server.name]

    async def start(self, server: Server, generation: int, release: str, *, fresh: bool) -> None:
        """The workers of a generation, where they do not run it already, and the processes beside them."""
        request = {"names": self.generations[generation], "processes": self.processes, "fresh": fresh}
        await self.on(server, "turn", self.app.drain + AROUND_STOP, release=release, **request)

    async def start_workers(self, server: Server, generation: int, release: str) -> None:
        """The workers alone: the server's current release stays."""
        await self.on(server, "begin", names=self.generations[generation], release=release)

    async def retire(self, server: Server, generation: int, *, kill: bool) -> None:
        """Does not wait for them to exit."""
        end = end_command(self.app, generation)
        await self.on(server, "retire", names=self.generations[generation], end=end, kill=kill)

    def drains(self, server: Server, generation: int) -> tuple[Drain, ...]:
        """Of these workers, one at each web server."""
        return tuple(worker_drains(self.layout, server, self.app, (generation,)))

    async def drain(self, drains: Iterable[Drain], lease: float | None = None) -> None:
        await drain_servers(self.fleet, drains, lease)

    async def undrain(self, drains: Iterable[Drain]) -> None:
        await undrain_servers(self.fleet, drains)

    async def without_operator_drains(self, drains: tuple[Drain, ...]) -> tuple[Drain, ...]:
        return await without_operator_drains(self.fleet, drains)

    async def reconnect_pools(self) -> None:
        await self.fleet.require(RECONNECT, "PgBouncer could not reconnect", [server.name for server in self.apps])

    async def read_collected(self, server: Server) -> Result:
        """An archive of what `collect` made."""
        return await self.fleet.remotes[server.name].run(pack_collected(self.app))

    async def copy_static(self, release: str, source: Server, target: Server) -> None:
        step = {"app": self.app.name, "release": release, "source": source.name, "parts": ("static",)}
        await copy_files(
            self.fleet, Change(target.name, RELEASE, "ship", f"static files of release {release}", step=step)
        )

    async def _run_on(self, work: Any, servers: Iterable[Server]) -> dict[str, Any]:
        return await self.fleet.run_or_raise(work, [server.name for server in servers])

    async def _ask(self, remote: Remote, op: str, within: float, **request: Any) -> Any:
        answer = ask(remote, "release", op=op, app=self.app.name, **request)
        within *= self.layout.site.access.patience
        return only_answer(remote.server, await in_time(remote.server, op, within, answer))


async def in_time(server: Server, what: str, within: float, answer: Any) -> Any:
    try:
        return await asyncio.wait_for(answer, within)
    except TimeoutError as error:
        raise UserError(server.name, f"{what} took longer than {within:.0f} s", "see colonnade status") from error


def only_answer(server: Server, answer: Mapping[str, Any]) -> Any:
    if "problem" in answer:
        raise UserError(server.name, answer["problem"], "see colonnade status", detail=answer["detail"])
    return answer["answer"]
