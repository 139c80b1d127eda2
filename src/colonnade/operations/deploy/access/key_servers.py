"""Reaches an app's servers with a deploy key, which names granted scripts where an operator sends commands."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, replace
from typing import cast

from colonnade.apply.drain.plan import by_run_on
from colonnade.components.local_proxy.api import drainable_servers
from colonnade.errors import UserError
from colonnade.model.deploy_key import drain_step
from colonnade.model.drain import Drain
from colonnade.model.site import Role, Server
from colonnade.operations.deploy.record.fleet_state import ServerAppState
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.remote.connection import KeyRemote, Remote, Result
from colonnade.remote.fleet import Fleet


async def require_step(fleet: Fleet, names: Iterable[str], step: str, problem: str) -> dict[str, bytes]:
    """Runs a granted script on these servers, and returns what it printed on each."""
    return await fleet.run_or_raise(lambda remote: cast(KeyRemote, remote).require_step(step, problem), names)


def _as_hold(drain: Drain) -> Drain:
    """Returns the drain with the name of the script that holds back a candidate in the same slot."""
    holds = {drain_step("drain", drain.server, slot): drain_step("hold", drain.server, slot) for slot in (0, 1)}
    return replace(drain, drain=holds[drain.drain])


@dataclass(frozen=True)
class KeyServers(AppServers):
    async def hold_back(self, drains: Iterable[Drain], serving: Iterable[Drain] = ()) -> None:
        """Undrains `serving`, then drains `drains` for a limited time."""
        await self.undrain(serving)
        await self._require(map(_as_hold, drains), "drain")

    async def replace_workers(self, new: Iterable[Drain], old: Iterable[Drain], lease: float) -> None:
        await self.undrain(new)
        await self.drain(old, lease)

    def drains(self, server: Server, slot: int) -> tuple[Drain, ...]:
        """Returns drains with the names of granted scripts in place of commands."""
        drain, undrain, drained = (drain_step(verb, server.name, slot) for verb in ("drain", "undrain", "drained"))
        webs = self.layout.with_role(Role.WEB) if server in drainable_servers(self.layout.site, self.app) else ()
        return tuple(Drain("app", server.name, web.name, drain, undrain, "", drained) for web in webs)

    async def drain(self, drains: Iterable[Drain], lease: float | None = None) -> None:
        await self._require(drains, "drain", "" if lease is None else f"{lease:.0f}")

    async def undrain(self, drains: Iterable[Drain]) -> None:
        await self._require(drains, "undrain")

    async def without_operator_drains(self, drains: tuple[Drain, ...]) -> tuple[Drain, ...]:
        """Returns the drains whose server is not drained already. Leaves out those for which the question failed."""
        drain_on = {drain.run_on: drain for drain in drains}

        async def is_drained(remote: Remote) -> bytes:
            return await cast(KeyRemote, remote).require_step(drain_on[remote.server.name].is_drained, "no answer")

        # A server that is down by now sends no traffic.
        answers, failures = await self.fleet.run_on(
            is_drained, [name for name in drain_on if name in self.fleet.remotes]
        )
        return tuple(drain for drain in drains if not answers.get(drain.run_on) and drain.run_on not in failures)

    async def reconnect_pools(self) -> None:
        await require_step(self.fleet, self.fleet.reached(self.apps), "reconnect", "PgBouncer could not reconnect")

    async def list_old_copies(self) -> dict[str, bytes]:
        return await require_step(self.fleet, self.fleet.reached(self.apps), "old copies", "they cannot be listed")

    async def read_collected(self, server: Server) -> Result:
        return await cast(KeyRemote, self.fleet.remotes[server.name]).run_step("collected")

    def can_copy(self, source: ServerAppState, target: ServerAppState) -> bool:
        return False

    async def copy_static(self, release: str, source: Server, target: Server) -> None:
        problem = f"lacks the static files of {release}, and this key cannot copy them; nothing was changed"
        raise UserError(target.name, problem, "deploy that commit again, or roll back as an operator")

    async def _require(self, drains: Iterable[Drain], action: str, lease: str = "") -> None:
        """Runs each drain's step `action` on the reached server that it names. Raises if a step fails."""
        drains_on = by_run_on(drains)

        async def run_steps(remote: Remote) -> None:
            for drain in drains_on[remote.server.name]:
                step, problem = getattr(drain, action), f"{drain.server} could not be {action}ed"
                await cast(KeyRemote, remote).require_step(step, problem, lease)

        await self.fleet.run_or_raise(run_steps, [name for name in drains_on if name in self.fleet.remotes])
