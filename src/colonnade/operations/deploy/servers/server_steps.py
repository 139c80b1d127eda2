"""Runs steps on the servers of one app. Every step has a time limit."""

from __future__ import annotations

import time
from collections.abc import Awaitable, Callable, Iterable
from dataclasses import dataclass, replace
from typing import Concatenate, ParamSpec, Self, TypeVar

from colonnade.apply.drain.execute import (
    drain_servers,
    hold_back_workers,
    replace_workers,
    undrain_servers,
    wait_until_idle,
    without_operator_drains,
)
from colonnade.apply.new_servers.execute import copy_release
from colonnade.apply.new_servers.plan import PARTS
from colonnade.components.app.api import end_command, old_copies_script, pack_collected, process_units, unit
from colonnade.components.local_proxy.api import worker_drains
from colonnade.components.pgbouncer.api import RECONNECT
from colonnade.design import lay_out
from colonnade.errors import Exit, UserError
from colonnade.model.app import App
from colonnade.model.drain import Drain
from colonnade.model.layout import Layout
from colonnade.model.plan import CopyRelease
from colonnade.model.site import Role, Server, runs_on
from colonnade.onhost.lib.time_limit import wait_at_most
from colonnade.onhost.lib.unit_names import instance_name
from colonnade.onhost.steps.app_survey import read_logs, read_states, survey
from colonnade.onhost.steps.generations import (
    renew_candidate,
    retire_workers,
    start_process,
    start_release,
    start_workers,
    withdraw_candidate,
)
from colonnade.onhost.steps.workers import LAST_REQUESTS
from colonnade.operations.deploy.record.fleet_state import (
    AppState,
    ServerAppState,
    Worker,
    as_workers,
    from_answer,
)
from colonnade.operations.deploy.servers.rollout import Switch
from colonnade.remote.agent import ask
from colonnade.remote.connection import Remote, Result
from colonnade.remote.fleet import Fleet
from colonnade.remote.waiting import wait_for_all

# Seconds for what only looks or renames; a busy server needs 1.
QUICK = 30.0
# systemd kills what does not stop within the app's own `drain`; then come the start and the answer.
AROUND_STOP = 30.0
# Seconds that a request may need to reach a server.
ON_THE_WAY = 1.0

P = ParamSpec("P")
R = TypeVar("R")


@dataclass(frozen=True)
class AppServers:
    layout: Layout
    fleet: Fleet
    app: App
    seconds: float = QUICK
    """The time limit of each step."""

    @property
    def apps(self) -> tuple[Server, ...]:
        """Returns the app servers that answer. The first has workers, so it migrates and is the canary."""
        return tuple(sorted(self._answering(Role.APP), key=lambda server: not runs_on(server, self.app)))

    @property
    def webs(self) -> tuple[Server, ...]:
        return self._answering(Role.WEB)

    @property
    def all(self) -> tuple[Server, ...]:
        return tuple(dict.fromkeys((*self.apps, *self.webs)))

    @property
    def has_absentees(self) -> bool:
        """Returns whether an app server or a web server does not answer."""
        servers = (*self.layout.with_role(Role.APP), *self.layout.with_role(Role.WEB))
        return any(server.name not in self.fleet.remotes for server in servers)

    @property
    def voters(self) -> tuple[Server, ...]:
        """Returns the servers of the site's lock, which keep the number of the app's last change."""
        return self.layout.with_role(Role.ETCD)

    @property
    def slots(self) -> tuple[tuple[str, ...], ...]:
        """Returns the names of the workers in each of the two slots. One slot serves, and the other rests or ends."""
        numbers = range(1, self.app.workers + 1)
        return tuple(tuple(instance_name(worker, slot) for worker in numbers) for slot in (0, 1))

    def units(self, slot: int) -> tuple[str, ...]:
        """Returns the units that run a release on an app server."""
        numbers = range(1, self.app.workers + 1)
        return (*(unit(self.app, worker, slot) for worker in numbers), *process_units(self.app))

    def _answering(self, role: Role) -> tuple[Server, ...]:
        return tuple(server for server in self.layout.with_role(role) if server.name in self.fleet.remotes)

    def require(self, reachable: bool) -> None:
        """Raises UserError for a server that is away: it would come back with the release that it has."""
        servers = (*self.layout.with_role(Role.APP), *self.layout.with_role(Role.WEB))
        away = list(dict.fromkeys(server.name for server in servers if server.name not in self.fleet.remotes))
        if not self.apps or (away and not reachable):
            raise UserError(
                self.app.name,
                f"{', '.join(away)} cannot be reached; nothing was changed",
                "bring them back, or continue without them, which leaves them on the release they have: --reachable",
                exit_code=Exit.UNREACHABLE,
            )
        if not runs_on(self.apps[0], self.app):
            problem = "no server of its workers can be reached, so nothing could be checked; nothing was changed"
            hint = f"bring {' or '.join(away)} back, or choose another app with --app"
            raise UserError(self.app.name, problem, hint, exit_code=Exit.UNREACHABLE)

    def require_applied(self, states: Iterable[ServerAppState]) -> None:
        """Raises UserError if the spec has the workers on other servers than the web servers expect them."""
        for state in states:
            if state.applied and bool(state.applied["workers"]) != runs_on(state.server, self.app):
                problem = f"the spec changes whether it runs workers of {self.app.name}, and that is not applied"
                raise UserError(state.server.name, problem, "colonnade apply first")

    def require_packages(self, states: Iterable[ServerAppState]) -> None:
        """Raises UserError if an app server may lack a package of the app. `apply` writes the settings after it."""
        for state in (state for state in states if state.server.has(Role.APP)):
            known = {name for settings in (state.live, state.applied) if settings for name in settings["fingerprints"]}
            if lacking := [name for name in self.app.packages if f"package {name}" not in known]:
                problem = f"not applied on {state.server.name}: {', '.join(lacking)}; nothing was deployed"
                hint = "an operator runs colonnade apply first, or colonnade deploy --apply"
                raise UserError(f"apps.{self.app.spec_name}.packages", problem, hint)

    async def survey(self) -> AppState:
        return AppState(await self.survey_of(self.all))

    async def survey_of(self, servers: Iterable[Server]) -> tuple[ServerAppState, ...]:
        """Reads the app's state from each server. Raises if a server is not set up for the app."""

        async def survey_server(remote: Remote) -> ServerAppState:
            # While `apply` removes a role, the layout still has that role, and the connection has not.
            server = self.layout.site.by_name[remote.server.name]
            generations = self.slots if server.has(Role.APP) else ()
            if (answer := await self._ask(remote, survey, generations)) is None:
                raise UserError(server.name, f"nothing is set up for {self.app.name} yet", "colonnade apply")
            return from_answer(server, answer)

        return tuple((await self.fleet.run_or_raise(survey_server, [server.name for server in servers])).values())

    def waiting(self, seconds: float) -> Self:
        """Returns these servers with another time limit for each step."""
        return replace(self, seconds=seconds)

    def with_workers(self, count: int) -> Self:
        """Returns these servers as the web servers know them, while the spec has a number that is not applied."""
        if count == self.app.workers:
            return self
        site, app = self.layout.site, replace(self.app, workers=count)
        apps = tuple(app if other.name == app.name else other for other in site.apps)
        return replace(self, app=app, layout=lay_out(replace(site, apps=apps), self.layout.vault, self.layout.facts))

    async def run_on(
        self, servers: Iterable[Server], step: Callable[Concatenate[str, P], R], /, *args: P.args, **kwargs: P.kwargs
    ) -> dict[str, R]:
        """Runs a step for this app on some servers at once. Returns the results by server, or raises an error."""
        names = [server.name for server in servers]
        return await self.fleet.run_or_raise(lambda remote: self._ask(remote, step, *args, **kwargs), names)

    async def try_on(
        self, names: Iterable[str], step: Callable[Concatenate[str, P], R], /, *args: P.args, **kwargs: P.kwargs
    ) -> tuple[dict[str, R], dict[str, UserError]]:
        """Runs a step for this app on the named servers at once. Returns the results, and the errors of the others."""
        return await self.fleet.run_on(lambda remote: self._ask(remote, step, *args, **kwargs), names)

    async def on(
        self, server: Server, step: Callable[Concatenate[str, P], R], /, *args: P.args, **kwargs: P.kwargs
    ) -> R:
        return (await self.run_on((server,), step, *args, **kwargs))[server.name]

    async def start(self, switch: Switch, command: str) -> None:
        """Starts a generation's workers and processes on a server. With `command` it is that command's candidate."""
        server, names, (release, settings) = switch.server, self.slots[switch.slot], switch.generation
        if switch.process:
            await self.on(server, start_process, switch.process, command)
            return
        patient = self.waiting(self.app.drain + AROUND_STOP)
        await patient.on(server, start_release, release, names, switch.fresh, settings, command)

    async def start_workers(self, switch: Switch, command: str) -> None:
        release, settings = switch.generation
        await self.on(switch.server, start_workers, release, self.slots[switch.slot], settings, command)

    async def renew(self, server: Server, command: str) -> None:
        await self.on(server, renew_candidate, command)

    async def withdraw(self, server: Server) -> None:
        await self.waiting(self.app.drain + AROUND_STOP + LAST_REQUESTS).on(server, withdraw_candidate)

    async def withdraw_leftovers(self, states: Iterable[ServerAppState]) -> bool:
        """Withdraws what interrupted commands have left within their leases, and returns whether there was any."""
        servers = [state.server for state in states if state.has_candidate]
        await wait_for_all(map(self.withdraw, servers))
        return bool(servers)

    async def retire(self, server: Server, slot: int, command: str) -> None:
        """Asks the slot's generation to end, and does not wait for that. The other slot takes over."""
        await self.on(server, retire_workers, self.slots[slot], end_command(self.app), False, command)

    async def states(self, server: Server, slot: int) -> dict[str, Worker]:
        """Reads the slot's workers and processes."""
        return as_workers(await self.on(server, read_states, self.units(slot)))

    async def last_lines(self, server: Server, slot: int, since: float) -> str:
        """Returns what the slot has logged. `since` is by this computer's clock, which may differ from the server's."""
        age = max(0, time.time() - since) + ON_THE_WAY
        return await self.on(server, read_logs, self.units(slot), age) or "(it printed nothing)"

    def drains(self, server: Server, slot: int) -> tuple[Drain, ...]:
        """Returns the drain of these workers at each web server."""
        return tuple(worker_drains(self.layout, server, self.app, (slot,)))

    async def wait_until_idle(self, server: Server, slot: int) -> None:
        await wait_until_idle(self.fleet, self.drains(server, slot), self.app.drain)

    async def drain(self, drains: Iterable[Drain], lease: float | None = None) -> None:
        await drain_servers(self.fleet, drains, lease)

    async def hold_back(self, drains: Iterable[Drain], serving: Iterable[Drain] = ()) -> None:
        await hold_back_workers(self.fleet, drains, serving)

    async def replace_workers(self, new: Iterable[Drain], old: Iterable[Drain], lease: float) -> None:
        await replace_workers(self.fleet, new, old, lease)

    async def undrain(self, drains: Iterable[Drain]) -> None:
        await undrain_servers(self.fleet, drains)

    async def without_operator_drains(self, drains: tuple[Drain, ...]) -> tuple[Drain, ...]:
        return await without_operator_drains(self.fleet, drains)

    async def reconnect_pools(self) -> None:
        await self.fleet.require(RECONNECT, "PgBouncer could not reconnect", [server.name for server in self.apps])

    async def list_old_copies(self) -> dict[str, bytes]:
        """Returns what each app server prints for `parse_old_copies`."""
        names = [server.name for server in self.apps]
        return await self.fleet.require(old_copies_script(self.app), "old copies cannot be listed", names)

    async def read_collected(self, server: Server) -> Result:
        """Fetches an archive of what `collect` made."""
        return await self.fleet.remotes[server.name].run(pack_collected(self.app))

    async def copy_static(self, release: str, source: Server, target: Server) -> None:
        step = CopyRelease(op="ship", source=source.name, app=self.app.name, release=release, parts=("static",))
        await copy_release(self.fleet, target.name, step, f"static files of release {release}")

    def can_copy(self, source: ServerAppState, target: ServerAppState) -> bool:
        """Returns whether a release can be copied from one app server to the other."""
        return source.machine == target.machine and (self.app.image is not None or source.python == target.python)

    async def copy_code(self, release: str, source: Server, target: Server) -> None:
        step = CopyRelease(op="ship", source=source.name, app=self.app.name, release=release, parts=PARTS[Role.APP][0])
        await copy_release(self.fleet, target.name, step, f"release {release}")

    async def _ask(
        self, remote: Remote, step: Callable[Concatenate[str, P], R], /, *args: P.args, **kwargs: P.kwargs
    ) -> R:
        within = self.seconds * self.layout.site.access.patience
        return await in_time(remote.server, step.__name__, within, ask(remote, step, self.app.name, *args, **kwargs))


async def in_time(server: Server, what: str, within: float, answer: Awaitable[R]) -> R:
    """Returns the awaited answer. Raises a UserError if it takes more than `within` seconds."""
    try:
        return await wait_at_most(answer, within)
    except TimeoutError as error:
        raise UserError(server.name, f"{what} took longer than {within:.0f} s", "see colonnade status") from error
