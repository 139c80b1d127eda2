"""Servers and roles leave: first the others are ready for it, then what leaves stops, then the others forget it."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace

from colonnade.apply.decommission.plan import Removal, plan_additions
from colonnade.apply.drain.execute import drain_servers, wait_until_idle
from colonnade.apply.execute import DRAIN_SECONDS, LEASE_SECONDS, Execution, Outcome, Report, ReportActivity
from colonnade.apply.plan import make_plan
from colonnade.apply.read import read
from colonnade.errors import UserError
from colonnade.model.actual import Actual
from colonnade.model.cleanup import Cleanup
from colonnade.model.design import Design
from colonnade.model.plan import Change, Plan
from colonnade.remote.fleet import Fleet

MEMBERS_STEP = "remember"


@dataclass(frozen=True)
class Decommission:
    """From a site with those that leave (`wide`) to the one without (`final`). Interrupted anywhere, a rerun ends it:
    what has stopped is no longer in the wide design, and the servers remember who leaves until all is done.
    """

    transition: Design
    target: Design
    removals: tuple[Removal, ...]
    fleet: Fleet
    report: Report
    report_activity: ReportActivity

    async def run(self, actual: Mapping[str, Actual]) -> Outcome:
        """Outcome of the last part that did anything; the first failure ends it."""
        outcome = await self._execute(self.transition, plan_additions(self.transition, self.target, actual))
        if outcome.failures:
            return outcome
        for removal in self.removals:
            await self._remove(removal)
        renewed, memory = split_members_change(make_plan(self.target, (await read(self.fleet))[0]))
        outcome = await self._execute(self.target, renewed)
        if outcome.failures:
            return outcome
        for removal in self.removals:
            await self._apply_changes(self.transition, removal.last)
        return await self._execute(self.target, memory)

    async def _execute(self, design: Design, plan: Plan) -> Outcome:
        return await Execution(design, plan, self.fleet, self.report, self.report_activity).run()

    async def _remove(self, removal: Removal) -> None:
        if removal.stops:
            await self._drain(removal)
        await self._run_cleanups(removal, before=True)
        await self._apply_changes(self.transition, removal.stops)
        await self._run_cleanups(removal, before=False)

    async def _drain(self, removal: Removal) -> None:
        """No work goes there, what was in flight has ended, no primary is there, and the others are enough."""
        name = removal.server.name
        self.report(name, removal.components[0], "drain")
        await drain_servers(self.fleet, removal.drains, LEASE_SECONDS)
        await wait_until_idle(self.fleet, removal.drains, DRAIN_SECONDS)
        execution = Execution(self.transition, Plan((), ()), self.fleet, self.report, self.report_activity)
        await execution.wait_until_stoppable(name, removal.stops)

    async def _apply_changes(self, design: Design, changes: tuple[Change, ...]) -> None:
        by_server = {change.server: tuple(c for c in changes if c.server == change.server) for change in changes}
        execution = Execution(design, Plan((), ()), self.fleet, self.report)
        await execution.apply_changes(by_server)
        for failure in execution.outcome.failures.values():
            raise failure

    async def _run_cleanups(self, removal: Removal, *, before: bool) -> None:
        for cleanup in removal.cleanups:
            if cleanup.while_running is before:
                await self._run_cleanup(cleanup)

    async def _run_cleanup(self, cleanup: Cleanup) -> None:
        for name in cleanup.run_on:
            if name in self.fleet.remotes:
                status, output, error = await self.fleet.remotes[name].run(f"/bin/sh -c {shlex.quote(cleanup.command)}")
                if status:
                    text = (output + error).decode(errors="replace")
                    raise UserError(name, f"failed: {cleanup.text}", "fix the cause and apply again", detail=text)
                self.report(cleanup.server, cleanup.component, cleanup.text)
                return


def split_members_change(plan: Plan) -> tuple[Plan, Plan]:
    """A plan in two: who belongs to the site is remembered anew only when all the rest is done."""

    def plan_with(changes: Iterable[Change]) -> Plan:
        return replace(plan, changes=tuple(changes))

    memory = [change for change in plan.changes if change.action == MEMBERS_STEP]
    return plan_with(change for change in plan.changes if change.action != MEMBERS_STEP), plan_with(memory)
