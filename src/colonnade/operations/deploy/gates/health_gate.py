"""Checks that chosen workers answer, with requests that take a visitor's path through a load balancer."""

from __future__ import annotations

import asyncio
import math
import ssl
from collections.abc import Awaitable, Callable, Collection, Iterable, Sequence
from dataclasses import dataclass, field
from time import monotonic

from colonnade.components.haproxy.api import own_headers
from colonnade.components.local_proxy.api import GATE_HEADER, gate_password
from colonnade.components.shared.generations import PLAIN, line_name
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.progress import server_lines
from colonnade.model.site import Server
from colonnade.operations.deploy.gates.gate_replies import (
    CLIENT_ERROR,
    SERVER_ERROR,
    Reply,
    failure_of,
    is_excused,
    needs_visit,
    next_visits,
)
from colonnade.operations.deploy.gates.gate_route import Balancers, Outcome, Route
from colonnade.remote.waiting import Wait, waiting_for

# Seconds for the health page: one that takes longer is as good as none, and balancers think so after 1 s.
ANSWER = 3.0
# Seconds between rounds: until all are healthy, and from then on.
SOON, BETWEEN = 0.2, 0.25
# Seconds between checks on the server itself, until all are healthy. A round takes longer under load.
CHECK_EVERY = 1.0

Page = tuple[str, str]
"""A worker's name and a path."""
Broken = Callable[[], Awaitable[str]]
"""Why it is no use to go on asking, or nothing."""


class Unhealthy(Exception):
    """A generation has failed a check. The message is the last problem that was seen."""

    def __init__(self, problem: str, hint: str = "") -> None:
        super().__init__(problem)
        self.hint = hint


class NeverHealthy(Unhealthy):
    """A worker has never passed a health check."""


@dataclass(frozen=True)
class HealthGate:
    layout: Layout
    app: App
    context: ssl.SSLContext
    balancers: Balancers = field(default_factory=Balancers)

    def names(self, server: Server, instances: Collection[str]) -> tuple[str, ...]:
        """Returns the names by which the local proxy knows these workers."""
        return tuple(f"{server.name}-{instance}" for instance in instances)

    async def wait_healthy(
        self, names: tuple[str, ...], within: float, broken: Broken, live: tuple[str, ...] | None = None
    ) -> None:
        """Waits until every worker is healthy, and warms it up. Raises Unhealthy.

        With `live`, workers of the live release or none, its pages must answer too, unless theirs do not. A page then
        gets the app's `timeout`, or `start` if that is longer: a first request may load much of the app.
        """
        route = self._route()
        await self._first_healthy(route, names, within, broken)
        if live and not self.app.has_health_page:
            await self._require_front_page(route, names[0], live[0])
        patience = ANSWER if live is None else max(self.app.timeout, self.app.start)
        failures = await self._visit(route, [(name, path) for name in names for path in self.app.warm], patience)
        if live is not None and failures:
            await self._compare_pages(route, failures, live)

    async def stay_healthy(self, names: tuple[str, ...], hold: float) -> None:
        """Watches healthy workers for `hold` seconds. Raises Unhealthy if one fails twice in a row."""
        route, deadline, before = self._route(), monotonic() + hold, ""
        # A bad answer at the very end is looked into like any other.
        while monotonic() < deadline or before:
            await asyncio.sleep(BETWEEN)
            problem = await self._round(route, names)
            # Once may be a packet lost on the way; twice is the release. By then the endpoints may have taken it out.
            if problem and before:
                raise Unhealthy(f"{before}, after it had answered")
            before = problem
            # One lost balancer must not look like an unhealthy release.
            route.change_balancer()

    def _route(self) -> Route:
        site = self.layout.site
        return Route(site, site.host_of(self.app), self.context, self.balancers)

    async def _first_healthy(self, route: Route, names: tuple[str, ...], within: float, broken: Broken) -> None:
        """Leaves the route at the balancer through which all workers have answered."""
        wait, looked = Wait(within, SOON), monotonic()
        while problem := await self._round(route, names):
            now, is_over = monotonic(), wait.is_over({})
            # A crash says more than a time limit.
            if is_over or now - looked > CHECK_EVERY:
                looked = now
                if reason := await broken():
                    raise NeverHealthy(reason)
            if is_over:
                hint = (
                    f"make {self.app.health} answer 2xx or 3xx; or in [apps.{self.app.spec_name}] set health to "
                    "another path or start to more seconds, then colonnade apply"
                )
                raise NeverHealthy(f"{problem}, for {within:.0f} s", hint)
            await wait.pause()
            route.change_balancer()

    async def _require_front_page(self, route: Route, new: str, live: str) -> None:
        """Raises Unhealthy if the new worker lacks the front page that the live worker has."""
        reply, before = await self._request(route, [(name, self.app.health) for name in (new, live)], ANSWER)
        if CLIENT_ERROR <= reply.status < SERVER_ERROR and before.by == live and before.status < CLIENT_ERROR:
            hint = f"if that is meant, set health in [apps.{self.app.spec_name}] to another path, then colonnade apply"
            raise Unhealthy(f"{reply.problem}, and the live release does not", hint)

    async def _round(self, route: Route, names: tuple[str, ...]) -> str:
        """Asks each worker once, and returns the problem of the first unhealthy worker, or nothing."""
        replies = await self._request(route, [(name, self.app.health) for name in names], ANSWER)
        return next((reply.problem for reply in replies if not reply.is_healthy(self.app)), "")

    async def _visit(self, route: Route, pages: Iterable[Page], patience: float) -> list[Reply]:
        """Requests each page several times, and returns the failure of each page that had no good answer."""
        replies: dict[Page, list[Reply]] = {page: [] for page in pages}
        pending, started, wait = list(replies), monotonic(), Wait(math.inf, SOON)
        elapsed = 0.0
        with waiting_for(server_lines(self.balancers.log), self.app.name, "") as waiting:
            while pending:
                waiting.what = f"an answer on {', '.join(dict.fromkeys(path for _, path in pending))}"
                visits = [page for page in pending for _ in range(next_visits(replies[page], elapsed, len(pending)))]
                for reply in await self._request(route, visits, patience):
                    replies[reply.worker, reply.path].append(reply)
                elapsed = monotonic() - started
                pending = [page for page in pending if needs_visit(replies[page], elapsed, patience)]
                if not all(replies[page][-1].is_page for page in pending):
                    await wait.pause()
                    route.change_balancer()
        return [failure for failure in map(failure_of, replies.values()) if failure]

    async def _compare_pages(self, route: Route, failures: Sequence[Reply], live: tuple[str, ...]) -> None:
        """Raises Unhealthy for a failed page, unless the page fails in the live release too."""
        patience = max(failure.within if failure.is_silence else ANSWER for failure in failures)
        pages = [(name, failure.path) for name in live[:1] for failure in failures]
        live_failures = {failure.path: failure for failure in await self._visit(route, pages, patience)}
        for failure in failures:
            if is_excused(failure, live_failures.get(failure.path)):
                continue
            problem, hint = failure.problem, ""
            if failure.is_silence:
                hint = (
                    f"make {failure.path} answer; or in [apps.{self.app.spec_name}] set warm to other pages or timeout "
                    "to more seconds, then colonnade apply"
                )
            if live and failure.path not in live_failures:
                problem += ", and the live release " + ("does not" if failure.is_page else "answers")
            raise Unhealthy(problem, hint)

    async def _request(self, route: Route, pages: Sequence[Page], within: float) -> list[Reply]:
        """Requests each page once, all at the same time. The local proxy may know a worker with and without TLS."""
        password = gate_password(self.layout)
        headers = own_headers(self.layout.site, self.layout.vault)
        replies: dict[int, Reply] = {}
        pending = dict(enumerate(pages))
        for tls in self.layout.tls_variants(self.app):
            requests = [
                (path, {GATE_HEADER: f"{password}:{line_name(name, tls)}"} | headers) for name, path in pending.values()
            ]
            outcomes = await route.send(requests, within) if requests else []
            for (number, page), outcome in zip(pending.items(), outcomes, strict=True):
                replies[number] = _reply(page, outcome, within)
            pending = {n: page for n, page in pending.items() if replies[n].status and replies[n].by != page[0]}
        return list(replies.values())


def _reply(page: Page, outcome: Outcome, within: float) -> Reply:
    if isinstance(outcome, OSError):
        return Reply(*page, error="" if isinstance(outcome, TimeoutError) else str(outcome), within=within)
    by = outcome.headers.get(GATE_HEADER.lower(), "").removesuffix(PLAIN)
    return Reply(*page, outcome.status, by, within=within)
