"""Runs one drill: load, fault, healing, judgement. Whatever happens, its faults are reverted and its tables removed."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, replace
from datetime import UTC, datetime

from colonnade.components.shared.postgres.options import has_read_barrier
from colonnade.components.valkey.api import keeps_writes
from colonnade.drill.definition import Drill
from colonnade.drill.error_budget import within_budget
from colonnade.drill.fault.inject import FaultRun, Injector, injected_fault
from colonnade.drill.fault.result import Injected
from colonnade.drill.history import Injection
from colonnade.drill.journal_events import collect
from colonnade.drill.judgement.budget import Budget
from colonnade.drill.judgement.judge import judge
from colonnade.drill.judgement.lost_addresses import set_apart
from colonnade.drill.judgement.outcome import Outcome
from colonnade.drill.judgement.verdict import Finding
from colonnade.drill.load.headroom import headroom, require_headroom
from colonnade.drill.load.process import running
from colonnade.drill.preconditions import require_no_failures
from colonnade.drill.recorder import Recorder
from colonnade.drill.schedule import Planned
from colonnade.drill.site_load import load
from colonnade.drill.sql.routes import Route, Routes, open_routes
from colonnade.drill.status_watch import fully_redundant, has_recovered
from colonnade.drill.streams.connections import held, open_connections
from colonnade.drill.target import DrillTarget
from colonnade.drill.workload import READ_BACK, WORKLOADS, Workload, bulk
from colonnade.drill.workload.app_work import check_work
from colonnade.drill.workload.context import Context
from colonnade.drill.workload.copies import read_copies
from colonnade.drill.workload.files import written_files
from colonnade.drill.workload.schema import prepare, remove
from colonnade.drill.workload.tasks import queued_tasks
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.progress import server_lines
from colonnade.model.site import Role
from colonnade.remote.fleet import open_fleet
from colonnade.remote.waiting import waiting_for

# A lost replica that has to be copied anew needs minutes with a large database; in the lab it is seconds.
HEALING = 180.0
# Clients and operations per second of each SQL workload: enough for the checkers, little beside the visitors.
CLIENTS, RATE = 4, 20.0
# Requests a second while nothing serves. They pile up, and in a lab the servers would boot on the same busy processors.
OUTAGE_RATE = 4

Log = Callable[[str], None]


@dataclass(frozen=True)
class DrillRun:
    """One run of one drill."""

    target: DrillTarget
    drill: Drill
    schedule: tuple[Planned, ...]
    budget: Budget
    seed: int
    injector: Injector
    log: Log
    recorder: Recorder
    error_budget: float | None = None
    """Percent of the requests that may fail; None: whatever it costs."""
    known_reasons: tuple[str, ...] = ()
    """Why the site was degraded before."""

    async def run(self) -> Outcome:
        """Runs the drill, and returns its outcome.

        A crash gives the verdict unknown, with the reason. Ctrl-C ends it.
        """
        started, error, own_findings = datetime.now(UTC).isoformat(timespec="seconds"), "", list[Finding]()
        try:
            async with self._connections(own_findings):
                own_findings.append(await self._under_load())
            own_findings.append(await check_work(self.target, self.recorder.operations, self.log))
        except Exception as crash:
            _unless_cancelled(crash)
            error = "; ".join(reasons(crash))
        await self._collect_journal_events()
        history = self.recorder.history()
        elsewhere, lost = set_apart(history, self.target.site)
        findings, measures = judge(elsewhere, self.recorder.final, self.budget, tuple(own_findings))
        # Where nothing was broken there is nothing to judge: numbers beside a budget would only mislead.
        findings, measures = (findings, (*measures, *lost)) if history.injections else ((), ())
        plan = tuple(planned.as_injection for planned in self.schedule)
        return Outcome(
            site=self.target.site, drill=self.drill.name, title=self.drill.title, seed=self.seed, schedule=plan,
            history=history, findings=findings, measures=measures, started=started, error=error,
        )  # fmt: skip

    @asynccontextmanager
    async def _connections(self, findings: list[Finding]) -> AsyncIterator[None]:
        """Holds WebSockets and event streams open during the block, if the drill asks for that."""
        if not self.drill.holds_connections:
            yield
            return
        self.log("opening connections")
        async with open_connections(held(self.target), findings):
            yield

    async def _under_load(self) -> Finding:
        """Runs the load and the faults, and reads the copies.

        Returns whether the load generator kept up, as a finding. Everything else goes to the recorder.
        """
        site, clock = self.target.site, self.recorder.clock
        async with open_routes(self.target.layout, self.target.app) as routes:
            self.log("preparing the load")
            await prepare(routes, [bulk.TABLES, *(workload.tables for workload in self._chosen_workloads())])
            try:
                await bulk.fill(routes, self.drill.data, self.log)
                visitors = load(
                    site, self._loaded_app(), self.target.ca_cert, clock.origin, self.seed, self.target.headers
                )
                async with (
                    running(visitors, self.recorder.operation) as process,
                    self._workloads(routes),
                    written_files(self.target, clock, self.recorder.operation) as files,
                    queued_tasks(self._context(routes), self._task_routes(routes)) as tasks,
                ):
                    begun = clock.now()
                    await asyncio.sleep(self.drill.before)
                    require_headroom(process.summary)
                    require_no_failures(self.recorder.operations)
                    await self._watch_error_budget(self._inject_all(begun, routes))
                self.log("reading every copy of the database")
                self.recorder.final |= {"ledger": await read_copies(routes), "files": files, "tasks": tasks}
                self._require_healthy()
                return headroom(process.summary)
            finally:
                with suppress(UserError):
                    await remove(routes)

    def _loaded_app(self) -> App:
        """Returns the app for the load, with a lower rate if the drill causes a long outage."""
        app = self.target.app
        if not (self.drill.ends_quorum or self.drill.outlasts_timeout):
            return app
        return replace(app, drill=replace(app.drill, rate=min(app.drill.rate, OUTAGE_RATE)))

    def _chosen_workloads(self) -> tuple[Workload, ...]:
        """Returns the SQL workloads of this run.

        A site that promises consistent reads has to keep that in every drill.
        """
        reads_back = self.drill.needs_consistent_reads or has_read_barrier(self.target.site)
        workloads = dict(WORKLOADS)
        if len(self.target.site.with_role(Role.DB)) == 1:
            # There can be no second primary, and a checker with nothing to check makes the drill inconclusive.
            del workloads["primaries"]
        return (*workloads.values(), READ_BACK) if reads_back else tuple(workloads.values())

    def _context(self, routes: Routes) -> Context:
        return Context(routes, self.recorder.clock, self.recorder.operation, self.seed, CLIENTS, RATE)

    def _task_routes(self, routes: Routes) -> list[Route]:
        """Returns the routes to Valkey, or none where it may lose tasks: as a cache, or when several servers fail."""
        is_single_failure = len({planned.fault.server for planned in self.schedule}) <= 1
        is_promised = is_single_failure and keeps_writes(self.target.site, self.target.app)
        return list(routes.caches.values()) if is_promised else []

    @asynccontextmanager
    async def _workloads(self, routes: Routes) -> AsyncIterator[None]:
        """Runs all SQL workloads during the block."""
        until = asyncio.Event()
        async with asyncio.TaskGroup() as group:
            for workload in self._chosen_workloads():
                group.create_task(workload.run(self._context(routes), until))
            if self.drill.data:
                group.create_task(bulk.write(routes, self.drill.data, until))
            try:
                yield
            finally:
                until.set()

    async def _watch_error_budget(self, work: Awaitable[None]) -> None:
        """Awaits the work, under the error budget if the drill has one."""
        if self.error_budget is None:
            await work
        else:
            await within_budget(work, self.recorder.operations, self.recorder.clock, self.error_budget)

    async def _inject_all(self, begun: float, routes: Routes) -> None:
        """Injects the scheduled faults, and then waits for full redundancy."""
        async with asyncio.TaskGroup() as group:
            for planned in self.schedule:
                group.create_task(self._inject(planned, begun, routes))
        with waiting_for(server_lines(self.log), self.drill.name, "full redundancy"):
            since = self.recorder.clock.now()
            is_redundant = await fully_redundant(self.target, self.recorder, since, HEALING, self.known_reasons)
        if is_redundant:
            await asyncio.sleep(self.drill.after)

    def _require_healthy(self) -> None:
        """Raises UserError if the site has not recovered.

        Call it after reading the copies, which tell what was lost.
        """
        if not has_recovered(self.recorder.status_samples[-1], self.known_reasons):
            raise UserError(
                self.drill.name,
                f"the site had not recovered {HEALING:.0f} s after the fault was reverted",
                "colonnade status",
                detail="\n".join(self.recorder.status_samples[-1].reasons),
            )

    async def _inject(self, planned: Planned, begun: float, routes: Routes) -> None:
        """Injects one fault at its time, holds it, reverts it, and records it."""
        fault = planned.fault
        await asyncio.sleep(max(0.0, begun + planned.at - self.recorder.clock.now()))
        self.log(f"{fault.server}: {fault.text}")
        if fault.isolates:
            # The drill's own clients there are gone with it, as an application on it would be.
            routes.disconnect(fault.server)
        # Interrupted while the fault is made, it is undone; and the drill has broken something all the same.
        fault_run = FaultRun(fault)
        try:
            async with injected_fault(self.injector, fault, planned.hold) as fault_run:
                await asyncio.sleep(planned.hold if isinstance(fault_run.injected, Injected) else 0)
        finally:
            routes.reconnect(fault.server)
            self.recorder.injections.append(self._as_injection(fault_run))

    def _as_injection(self, fault_run: FaultRun) -> Injection:
        """Converts a fault's run into the history's record of it."""
        fault, result, undone = fault_run.fault, fault_run.injected, fault_run.reverted
        origin = self.recorder.clock.origin
        if not isinstance(result, Injected):
            reason = result.reason if result else "it was interrupted, or the server did not answer"
            return Injection(fault.server, fault.component, fault.name, fault.text, None, None, reason)
        healed = undone.at - origin if undone else None
        return Injection(fault.server, fault.component, fault.name, fault.text, result.at - origin, healed)

    async def _collect_journal_events(self) -> None:
        """Adds the daemons' events from their journals to the record. A server that does not answer fails no drill."""
        async with open_fleet(self.target.site.servers, self.target.site.access) as fleet:
            self.recorder.events += await collect(fleet, self.recorder.real_origin)


def _unless_cancelled(crash: Exception) -> None:
    """Raises CancelledError if this task is being cancelled.

    Tasks that fail meanwhile hide the cancellation from their group, and going on would break the site again.
    """
    task = asyncio.current_task()
    if task and task.cancelling():
        raise asyncio.CancelledError from crash


def reasons(error: BaseException) -> Iterator[str]:
    """Yields the text of an error, or of each error in a group."""
    if isinstance(error, BaseExceptionGroup):
        for exception in error.exceptions:
            yield from reasons(exception)
    else:
        yield str(error) if isinstance(error, UserError) else f"{type(error).__name__}: {error}"
