"""Whether chosen workers answer, asked as a visitor would: through the virtual addresses and everything behind them."""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import Awaitable, Callable, Collection, Iterator
from contextlib import suppress
from dataclasses import dataclass
from time import monotonic

from colonnade.components.haproxy.api import own_headers
from colonnade.components.local_proxy.api import GATE_HEADER, NO_WORKER, gate_password
from colonnade.components.shared.generations import PLAIN, line_name
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.site import Server
from colonnade.observe.https import Answer, get
from colonnade.observe.routes import alternate_balancers
from colonnade.remote.waiting import Wait

# One answer's time: a page that takes longer is as good as none, and balancers think so after 1 s.
ANSWER = 3.0
# Seconds between rounds: until all are healthy, and from then on.
SOON, BETWEEN = 0.2, 0.25
# Seconds between checks on the server itself, until all are healthy. A round takes longer under load.
CHECK_EVERY = 1.0
# Each asks a new worker for a page so many times before others come. docs/design/releases.md
VISITORS, VISITS = 2, 4
CLIENT_ERROR, SERVER_ERROR = 400, 500

Broken = Callable[[], Awaitable[str]]
"""Why it is no use to go on asking, or nothing."""


class Unhealthy(Exception):
    """What was seen last."""

    def __init__(self, problem: str, hint: str = "") -> None:
        super().__init__(problem)
        self.hint = hint


class NeverHealthy(Unhealthy):
    """It has never passed a health check."""


@dataclass(frozen=True)
class HealthGate:
    layout: Layout
    app: App
    context: ssl.SSLContext

    def names(self, server: Server, instances: Collection[str]) -> tuple[str, ...]:
        """Returns the names by which the local proxy knows these workers."""
        return tuple(f"{server.name}-{instance}" for instance in instances)

    async def wait_healthy(
        self, names: tuple[str, ...], within: float, broken: Broken, live: tuple[str, ...] | None = None
    ) -> None:
        """Waits until every worker is healthy, or raises Unhealthy.

        With `live`, workers of the live release or none, its pages must answer too, unless theirs do not.
        """
        addresses = self._addresses()
        await self._first_healthy(names, addresses, within, broken)
        failed = await self._warm_up(names, addresses)
        if live is not None and failed:
            await self._compare_pages(failed, live, addresses)

    async def stay_healthy(self, names: tuple[str, ...], hold: float) -> None:
        """Watches healthy workers for `hold` seconds. Raises Unhealthy if one fails twice in a row."""
        addresses, deadline, before = self._addresses(), monotonic() + hold, ""
        # A bad answer at the very end is looked into like any other.
        while monotonic() < deadline or before:
            await asyncio.sleep(BETWEEN)
            problem = await self._round(names, next(addresses))
            # Once may be a packet lost on the way; twice is the release. By then the endpoints may have taken it out.
            if problem and before:
                raise Unhealthy(f"{before}, after it had answered")
            before = problem

    def _addresses(self) -> Iterator[str]:
        """Yields the balancers' addresses in turn: one lost balancer must not look like an unhealthy release."""
        return alternate_balancers(self.layout.site)

    async def _first_healthy(
        self, names: tuple[str, ...], addresses: Iterator[str], within: float, broken: Broken
    ) -> None:
        wait, looked = Wait(within, SOON), monotonic()
        while problem := await self._round(names, next(addresses)):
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

    async def _warm_up(self, names: tuple[str, ...], addresses: Iterator[str]) -> dict[str, str]:
        """Prepares what visitors would wait for. Returns the pages that answered with nothing but errors, and how."""
        pages = [(name, path) for name in names for path in self.app.warm]
        visits = [self._request_pages(name, path, addresses) for name, path in pages * VISITORS]
        answers: dict[tuple[str, str], list[int]] = {}
        for page, statuses in zip(pages * VISITORS, await asyncio.gather(*visits), strict=True):
            answers.setdefault(page, []).extend(statuses)
        return {
            path: f"worker {name} answers {statuses[-1]} on {path}"
            for (name, path), statuses in answers.items()
            if statuses and min(statuses) >= SERVER_ERROR
        }

    async def _request_pages(self, name: str, path: str, addresses: Iterator[str]) -> list[int]:
        """Requests a page several times, and returns the statuses with which this worker answered."""
        statuses = []
        with suppress(OSError):
            for _ in range(VISITS):
                answer = await self._get(name, next(addresses), path)
                if answered_by(answer) == name:
                    statuses.append(answer.status)
        return statuses

    async def _compare_pages(self, failed: dict[str, str], live: tuple[str, ...], addresses: Iterator[str]) -> None:
        """Raises Unhealthy for a failed page, unless the page fails in the live release too."""
        for path, problem in failed.items():
            before = await self._request_pages(live[0], path, addresses) if live else []
            if not before or min(before) < SERVER_ERROR:
                raise Unhealthy(problem + (", and the live release does not" if before else ""))

    async def _round(self, names: tuple[str, ...], address: str) -> str:
        """Asks each worker once, and returns the problem of the first unhealthy worker, or nothing."""
        answers = await asyncio.gather(*(self._ask(name, address) for name in names))
        return next((problem for problem in answers if problem), "")

    async def _ask(self, name: str, address: str) -> str:
        path = self.app.health
        try:
            answer = await self._get(name, address, path)
        except TimeoutError:
            return f"worker {name} does not answer {path} within {ANSWER:.0f} s"
        except OSError as error:
            return f"cannot reach worker {name} through {address}: {error}"
        return verdict(name, path, answer.status, answered_by(answer))

    async def _get(self, name: str, address: str, path: str) -> Answer:
        """Requests a page from one worker. Another worker answers if the local proxy considers this one unhealthy."""
        host, password = self.layout.site.host_of(self.app), gate_password(self.layout)
        own = own_headers(self.layout.site, self.layout.vault)
        for tls in self.layout.tls_variants(self.app):
            headers = {GATE_HEADER: f"{password}:{line_name(name, tls)}"} | own
            answer = await get(address, host, path, self.context, ANSWER, headers=headers)
            if answered_by(answer) == name:
                break
        return answer


def answered_by(answer: Answer) -> str:
    """Returns the name of the worker that has answered."""
    return answer.headers.get(GATE_HEADER.lower(), "").removesuffix(PLAIN)


def verdict(name: str, path: str, status: int, by: str) -> str:
    """Returns what is wrong with an answer, or nothing. Another worker answers for a worker that is out of rotation."""
    if by == name and 200 <= status < CLIENT_ERROR:
        return ""
    if by == name:
        return f"worker {name} answers {status} on {path}"
    if by and CLIENT_ERROR <= status < SERVER_ERROR:
        return f"worker {name} is not in rotation yet, and worker {by} answers {status} on {path}"
    if not by and status == NO_WORKER:
        return f"worker {name} accepts no connections"
    return f"worker {name} is not in rotation yet" if by else f"no response for worker {name}: {status}"
