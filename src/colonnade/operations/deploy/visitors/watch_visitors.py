"""Lets new workers serve beside the old workers, until watch_verdict.py has decided."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Collection
from dataclasses import dataclass
from time import monotonic

from colonnade.model.progress import Log
from colonnade.observe.visitors.page_counts import merged
from colonnade.observe.visitors.watch_verdict import UNJUDGED, judge_release
from colonnade.onhost.steps.visitor_results import Row
from colonnade.operations.deploy.gates.health_gate import Unhealthy
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.operations.deploy.visitors.visitor_log import VisitorLog
from colonnade.remote.waiting import Wait

LOOK_EVERY = 1.0


@dataclass(frozen=True)
class VisitorWatch:
    servers: AppServers
    log: Log
    seconds: float

    async def run(
        self, new_workers: Collection[str], predecessors: Collection[str], let_in: Callable[[], Awaitable[None]]
    ) -> None:
        """Calls `let_in`, which gives the new workers visitors. Raises Unhealthy if they fail clearly more often."""
        visitors = VisitorLog(self.servers)
        await let_in()
        # This only notes the place in each log. Earlier requests could not have reached the new workers.
        await visitors.read()
        rows: list[Row] = []
        wait = Wait(self.seconds, LOOK_EVERY)
        started = monotonic()
        verdict = None
        while not verdict:
            if visitors.failure:
                self.report_unjudged(visitors.failure)
                return
            await wait.pause()
            rows = merged(rows, await visitors.read())
            verdict = judge_release(rows, new_workers, predecessors, (monotonic() - started) / self.seconds)
        if verdict.goes_back:
            table = f"[apps.{self.servers.app.spec_name}]"
            raise Unhealthy(
                verdict.text, f"repair it and deploy again; to deploy it as it is, set watch = 0 in {table}"
            )
        self.log(verdict.text)

    def report_unjudged(self, reason: str) -> None:
        self.log(f"{UNJUDGED}: {reason}")
