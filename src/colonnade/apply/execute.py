"""Carries out a plan. On a fresh site all servers at once; on a serving one a failure domain at a time, with gates."""

from __future__ import annotations

import asyncio
import shlex
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, field
from itertools import groupby
from typing import Any

from colonnade.apply.drain.execute import drained_during
from colonnade.apply.drain.plan import drains_before_stop
from colonnade.apply.new_servers.execute import copy_app_state
from colonnade.apply.safety import newly_unhealthy, objection
from colonnade.apply.send_program import send_program
from colonnade.components import discover
from colonnade.errors import UserError
from colonnade.model.design import Design
from colonnade.model.drain import Drain
from colonnade.model.plan import PROGRAMS, RELEASE, Change, Plan
from colonnade.model.probe import Reading
from colonnade.model.replication import as_primary_sees
from colonnade.observe.run_probes import Readings, run_probes
from colonnade.remote.agent import follow
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet
from colonnade.remote.patience import Patience

# A switchover and a returning replica take seconds; a minute without progress means that something is wrong.
RECOVERY_SECONDS = 60.0
POLL_SECONDS = 0.5
# A request in flight gets this long to end before its server stops; the stopping daemon grants more, if it does.
DRAIN_SECONDS = 10.0
# Seconds after which a drained server comes back by itself: longer than one server's restarts and the wait after them.
LEASE_SECONDS = 300.0

# Called for each step when it begins to wait and when it is done: (server, component, text).
Report = Callable[[str, str, str], None]
# Called every second while a long step runs: (server, what it is doing).
ReportActivity = Callable[[str, str], None]

Changes = Mapping[str, tuple[Change, ...]]


@dataclass
class Outcome:
    """What was done, and every server's failure."""

    done: int = 0
    failures: dict[str, UserError] = field(default_factory=dict)


@dataclass(frozen=True)
class Execution:
    design: Design
    plan: Plan
    fleet: Fleet
    report: Report
    report_activity: ReportActivity = lambda server, text: None
    outcome: Outcome = field(default_factory=Outcome)

    async def run(self) -> Outcome:
        """All phases in order; the first phase with a failure is the last."""
        for phase in self.plan.phases:
            await self._phase(self.plan.of(phase))
            if self.outcome.failures:
                break
        return self.outcome

    async def _phase(self, changes: Changes) -> None:
        """Changes without impact run everywhere at once, the rest a failure domain at a time.

        Servers that need not stop anything go before those that begin, which may have to be let in by them (pg_hba);
        those that stop go last, when the ones that start can replace them.
        """
        first, rest = split_unused(changes)
        stopping = {
            name: server_changes
            for name, server_changes in rest.items()
            if any(change.stops for change in server_changes)
        }
        await self._in_turn({name: server_changes for name, server_changes in rest.items() if name not in stopping})
        await self.apply_changes(first)
        await self._in_turn(stopping)

    async def _in_turn(self, changes: Changes) -> None:
        for group in await self._domains(changes) if changes else ():
            if self.outcome.failures:
                return
            await self._apply_drained({name: changes[name] for name in group})

    async def apply_changes(self, changes: Changes) -> None:
        """On all servers at once, without asking anybody."""
        if self.outcome.failures:
            return

        async def apply_on_server(remote: Remote) -> None:
            server_changes = changes[remote.server.name]
            carry_out = {PROGRAMS: self._send_programs, RELEASE: self._copy_app_state}
            await carry_out.get(server_changes[0].component, self._steps)(remote, server_changes)

        _, failures = await self.fleet.run_on(apply_on_server, changes)
        self.outcome.failures.update(failures)

    async def _send_programs(self, remote: Remote, changes: tuple[Change, ...]) -> None:
        for change in changes:
            self.report(change.server, change.component, "")
            await send_program(remote, change)
            self.outcome.done += 1
            self.report(change.server, change.component, f"{change.action} {change.target}")

    async def _copy_app_state(self, remote: Remote, changes: tuple[Change, ...]) -> None:
        for change in changes:
            await copy_app_state(self.fleet, change)
            self.outcome.done += 1
            self.report(change.server, change.component, f"{change.action} {change.target}")

    async def _steps(self, remote: Remote, changes: tuple[Change, ...]) -> None:
        name = remote.server.name

        def on_answer(answer: dict[str, Any]) -> None:
            if "activity" in answer:
                self.report_activity(name, answer["activity"])
                return
            change = changes[answer["step"]]
            if not answer["ok"]:
                raise UserError(name, answer["problem"], "fix the cause and apply again", detail=answer["detail"])
            self.outcome.done += 1
            self.report(name, change.component, f"{change.action} {change.target}")

        self.report(name, changes[0].component, "")
        steps = [dict(change.step) for change in changes]
        for step in steps:
            if "ready" in step:
                step["within"] = max(step["within"], self.design.layout.site.access.timeout)
        await follow(remote, "apply", on_answer, steps=steps)

    async def _domains(self, changes: Changes) -> list[tuple[str, ...]]:
        """Servers by failure domain. Where something stops, each server alone, those with an objection last."""
        site = self.design.layout.site
        if not any(change.stops for server in changes.values() for change in server):
            ranked = sorted(changes, key=lambda n: site.by_name[n].domain)
            return [tuple(group) for _, group in groupby(ranked, key=lambda n: site.by_name[n].domain)]
        readings = await self._run_probes()
        late = {n for n in changes if objection(site, readings, site.by_name[n], changes[n])}
        # Not even two servers of one domain together: each was asked whether it may stop while the other runs.
        return [(n,) for n in sorted(changes, key=lambda n: (n in late, site.by_name[n].domain))]

    async def _apply_drained(self, changes: Changes) -> None:
        """Lifts objections, drains what stops, acts, and waits until what was healthy before is healthy again."""
        before = await self._run_probes(changes)
        for name, server_changes in changes.items():
            if any(change.stops for change in server_changes):
                await self.wait_until_stoppable(name, server_changes)
        async with drained_during(self.fleet, self._drains(changes), LEASE_SECONDS, DRAIN_SECONDS):
            await self.apply_changes(changes)
            if not self.outcome.failures:
                await self._wait_until_recovered(before, changes)

    def _drains(self, changes: Changes) -> tuple[Drain, ...]:
        layout, drains = self.design.layout, list[Drain]()
        for name, server_changes in changes.items():
            stopping = {change.component for change in server_changes if change.stops and not change.first}
            drains += drains_before_stop(layout, layout.site.by_name[name], stopping & discover().keys())
        return tuple(drains)

    async def _run_probes(self, names: Collection[str] | None = None) -> Readings:
        return await run_probes(self.design.layout, self.fleet, names)

    async def wait_until_stoppable(self, name: str, changes: tuple[Change, ...]) -> None:
        """Waits until nothing objects to what is stopped there, and does what lifts an objection.

        Asks all servers: whether one may stop depends on how the others are."""
        site, remedied = self.design.layout.site, set[str]()
        patience = Patience(RECOVERY_SECONDS, self.report_activity)
        while reason := objection(site, readings := await self._run_probes(), site.by_name[name], changes):
            if patience.is_over(as_primary_sees(readings)):
                raise UserError(name, reason.reason, "nothing was stopped there; see colonnade status")
            if reason.remedy and reason.reason not in remedied:
                remedied.add(reason.reason)
                self.report(name, changes[0].component, f"{reason.reason}: {reason.remedy.split()[0]} first")
                await self.fleet.remotes[name].run(f"/bin/sh -c {shlex.quote(reason.remedy)}")
            await asyncio.sleep(POLL_SECONDS)

    async def _wait_until_recovered(self, before: Readings, changes: Changes) -> None:
        components = {change.component for server_changes in changes.values() for change in server_changes}
        patience = Patience(RECOVERY_SECONDS, self.report_activity)
        while bad := self._first_unhealthy(before, after := await self._run_probes(changes), components):
            if patience.is_over(after):
                name, reading = bad
                text = f"{reading.name} is {reading.status}: {reading.text}"
                raise UserError(name, text, "the remaining servers were not changed; see colonnade status")
            await asyncio.sleep(POLL_SECONDS)

    def _first_unhealthy(self, before: Readings, after: Readings, components: set[str]) -> tuple[str, Reading] | None:
        unhealthy = (
            (name, reading) for name in after for reading in newly_unhealthy(before[name], after[name], components)
        )
        return next(unhealthy, None)


def split_unused(changes: Changes) -> tuple[Changes, Changes]:
    """Of each server, the components that nothing uses yet, and the others. In a phase neither waits for the other."""
    used = {
        (change.server, change.component)
        for server_changes in changes.values()
        for change in server_changes
        if not change.first
    }

    def select_changes(is_used: bool) -> Changes:
        def chosen(server_changes: tuple[Change, ...]) -> tuple[Change, ...]:
            return tuple(change for change in server_changes if ((change.server, change.component) in used) is is_used)

        return {name: selected for name, server_changes in changes.items() if (selected := chosen(server_changes))}

    return select_changes(False), select_changes(True)
