"""Carries out a plan. On a fresh site all servers at once; on a serving one a failure domain at a time, with gates."""

from __future__ import annotations

from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Mapping
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, field
from itertools import chain, groupby
from typing import cast

from colonnade.apply.drain.execute import drain_servers, undrain_servers, without_operator_drains
from colonnade.apply.drain.out_of_service import LEASE_SECONDS, POLL_SECONDS, RECOVERY_SECONDS, OutOfService
from colonnade.apply.drain.plan import drains_before_reload, drains_before_stop
from colonnade.apply.first_start import with_joined_phases, with_units_first
from colonnade.apply.safety import newly_unhealthy, objection
from colonnade.apply.steps import try_changes
from colonnade.components import discover
from colonnade.errors import UserError
from colonnade.model.design import Design
from colonnade.model.drain import Drain
from colonnade.model.layout import Layout
from colonnade.model.plan import GENERATION, Change, NewGeneration, Plan
from colonnade.model.probe import Reading
from colonnade.model.progress import Progress
from colonnade.model.resources import Unit
from colonnade.observe.run_probes import Readings, run_probes
from colonnade.onhost.steps.plan_steps import StartUnit
from colonnade.remote.fleet import Fleet
from colonnade.remote.waiting import Wait, progress_of

# Short, because the rerun of a killed apply may have no reload left after which it would undrain the server.
RELOAD_LEASE_SECONDS = 30.0

Changes = Mapping[str, tuple[Change, ...]]
RollOut = Callable[[Layout, str, list[Change]], Awaitable[None]]
"""Gives an app a generation with the applied settings, by these changes in this order. Raises UserError."""


@dataclass(frozen=True)
class Execution:
    design: Design
    plan: Plan
    fleet: Fleet
    progress: Progress
    roll_out: RollOut
    failures: dict[str, UserError] = field(default_factory=dict)

    async def run(self) -> dict[str, UserError]:
        """Carries out the phases in order, and stops after the first that has a failure.

        Returns the failures by server.
        """
        plan = with_joined_phases(with_units_first(self.plan))
        for phase in plan.phases:
            await (self._generations if phase == (GENERATION,) else self._phase)(plan.of(phase))
            if self.failures:
                break
        return self.failures

    async def _generations(self, changes: Changes) -> None:
        """Rolls out one app after the other. New servers come last: they have no generation to go back to."""
        ranked = sorted(chain(*changes.values()), key=lambda change: change.first)
        by_app: dict[str, list[Change]] = {}
        for change in ranked:
            by_app.setdefault(cast("NewGeneration", change.step)["app"], []).append(change)
        for app, of_app in by_app.items():
            try:
                await self.roll_out(self.design.layout, app, of_app)
            except UserError as error:
                self.failures[error.where] = error
                return

    async def _phase(self, changes: Changes) -> None:
        """Carries out one phase: changes without impact everywhere at once, the rest one failure domain at a time.

        Servers that need not stop anything go before those that begin, which may have to be let in by them (pg_hba).
        Those that stop go last, when the ones that start can replace them. They only reload before that.
        """
        first, rest = split_unused(_select(changes, lambda change: not change.last))
        stopping = {
            name: server_changes
            for name, server_changes in rest.items()
            if any(change.stops for change in server_changes)
        }
        await self._in_turn({name: server_changes for name, server_changes in rest.items() if name not in stopping})
        await self._in_turn(reloads_for_new_servers(self.design, first, stopping))
        await self._apply(first)
        await self._in_turn(stopping)
        await self._apply(_select(changes, lambda change: change.last))

    async def _in_turn(self, changes: Changes) -> None:
        """Applies the changes to one failure domain after the other, until one fails."""
        for group in await self._domains(changes) if changes else ():
            if self.failures:
                return
            await self._apply_drained({name: changes[name] for name in group})

    async def _apply(self, changes: Changes) -> None:
        """Applies the changes on all their servers at once, unless something has failed, and records new failures."""
        if not self.failures:
            site = self.design.layout.site
            self.failures.update(await try_changes(site, self.fleet, chain(*changes.values()), self.progress))

    async def _domains(self, changes: Changes) -> list[tuple[str, ...]]:
        """Returns the servers in turns. If any server stops something, each is alone, and those that object last."""
        site = self.design.layout.site
        if not any(change.stops for server in changes.values() for change in server):
            return reload_turns(self.design.layout, changes)
        readings = await run_probes(self.design.layout, self.fleet, components=_components(changes))
        late = {n for n in changes if objection(site, readings, site.by_name[n], changes[n])}
        # Not even two servers of one domain together: each was asked whether it may stop while the other runs.
        return [(n,) for n in sorted(changes, key=lambda n: (n in late, site.by_name[n].domain))]

    async def _apply_drained(self, changes: Changes) -> None:
        """Lifts objections, drains what stops, acts, and waits until what was healthy before is healthy again."""
        layout, before = self.design.layout, await self._run_probes(changes)
        async with AsyncExitStack() as stack:
            for name, server_changes in changes.items():
                if any(change.stops for change in server_changes):
                    await stack.enter_async_context(self._out_of_service(name, server_changes))
                if drains := drains_before_reload(layout, layout.site.by_name[name], server_changes):
                    await stack.enter_async_context(self._without_new_requests(drains))
            await self._apply(changes)
            if not self.failures:
                await self._wait_until_recovered(before, changes)

    @asynccontextmanager
    async def _out_of_service(self, name: str, changes: tuple[Change, ...]) -> AsyncIterator[None]:
        """Takes the server out of service during the block.

        It is back afterwards, whatever happened, unless an operator has drained it.
        """
        layout, server = self.design.layout, self.design.layout.site.by_name[name]
        stopping = {change.component for change in changes if change.stops}
        serving = {change.component for change in changes if change.stops and not change.first} & discover().keys()
        drains = await without_operator_drains(self.fleet, drains_before_stop(layout, server, serving))
        try:
            # No connections are closed: that restarts all workers, also those that this apply leaves alone.
            await OutOfService(layout, server, stopping, drains, (), self.progress).take_out(self.fleet, LEASE_SECONDS)
            yield
        finally:
            await undrain_servers(self.fleet, drains)

    @asynccontextmanager
    async def _without_new_requests(self, drains: tuple[Drain, ...]) -> AsyncIterator[None]:
        """Drains for a reload. Requests in flight outlive a reload, so nothing waits for them."""
        drains = await without_operator_drains(self.fleet, drains)
        try:
            await drain_servers(self.fleet, drains, RELOAD_LEASE_SECONDS)
            yield
        finally:
            await undrain_servers(self.fleet, drains)

    async def _run_probes(self, changes: Changes) -> Readings:
        return await run_probes(self.design.layout, self.fleet, changes, _components(changes))

    async def _wait_until_recovered(self, before: Readings, changes: Changes) -> None:
        components = _components(changes)
        wait = Wait(RECOVERY_SECONDS, POLL_SECONDS, self.progress.activity)
        while bad := self._first_unhealthy(before, after := await self._run_probes(changes), components):
            name, reading = bad
            text = f"{reading.name} is {reading.status}: {reading.text}"
            hint = "the remaining servers were not changed; see colonnade status"
            await wait.pause_or_raise(UserError(name, text, hint), progress_of(after))

    def _first_unhealthy(self, before: Readings, after: Readings, components: set[str]) -> tuple[str, Reading] | None:
        """Returns the first server and reading that was healthy before and is not now, or None."""
        unhealthy = (
            (name, reading) for name in after for reading in newly_unhealthy(before[name], after[name], components)
        )
        return next(unhealthy, None)


def _components(changes: Changes) -> set[str]:
    """Returns the names of all components that the changes touch."""
    return {change.component for server_changes in changes.values() for change in server_changes}


def reload_turns(layout: Layout, changes: Changes) -> list[tuple[str, ...]]:
    """Groups servers by failure domain. A server that needs a drain is alone: its domain may hold its whole tier."""

    def turn(name: str) -> tuple[str, str]:
        server = layout.site.by_name[name]
        return server.domain, name if drains_before_reload(layout, server, changes[name]) else ""

    return [tuple(group) for _, group in groupby(sorted(changes, key=turn), key=turn)]


def split_unused(changes: Changes) -> tuple[Changes, Changes]:
    """Splits the changes into those of components that nothing uses yet on their server, and the others.

    Within a phase, neither waits for the other.
    """
    used = {
        (change.server, change.component)
        for server_changes in changes.values()
        for change in server_changes
        if not change.first
    }

    def is_used(change: Change) -> bool:
        return (change.server, change.component) in used

    return _select(changes, lambda change: not is_used(change)), _select(changes, is_used)


def _select(changes: Changes, is_wanted: Callable[[Change], bool]) -> Changes:
    """Returns the wanted changes, without the servers that have none."""
    selected = {name: tuple(filter(is_wanted, server_changes)) for name, server_changes in changes.items()}
    return {name: server_changes for name, server_changes in selected.items() if server_changes}


def reloads_for_new_servers(design: Design, first: Changes, stopping: Changes) -> Changes:
    """Return the files and reloads with which daemons let new servers in, while their own restart has to wait."""
    starting = {change.target for change in chain(*first.values()) if change.action == "start"}

    def reloads(name: str) -> Iterator[Change]:
        reloadable = {unit.name for _, unit in design.servers[name].all(Unit) if unit.reload_on}
        for change in stopping[name]:
            step = change.step
            if step["op"] == "unit" and step["action"] == "restart" and change.target in starting & reloadable:
                yield from (c for c in stopping[name] if c.component == change.component and c.step["op"] == "files")
                # Without the stamp of its restart, so that the next apply still restarts it after an interruption.
                reload: StartUnit = {**step, "action": "reload", "stamps": ["", step["stamps"][1]], "reverts": []}
                yield Change(name, change.component, "reload", change.target, step=reload)

    return {name: changes for name in stopping if (changes := tuple(reloads(name)))}
