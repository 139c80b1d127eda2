"""Sends the health gate's requests from a load balancer, so that the operator's link is not timed."""

from __future__ import annotations

import asyncio
import ssl
from collections import deque
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from colonnade.errors import UserError
from colonnade.model.progress import Log, silent
from colonnade.model.site import Role, Site
from colonnade.observe.https import Answer, get
from colonnade.observe.routes import alternate_balancers, unrouted_addresses
from colonnade.onhost.steps.https import Head, request_pages
from colonnade.operations.deploy.servers.server_steps import in_time
from colonnade.remote.agent import ask
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet

# Seconds for the way over SSH and the start of the agent, beside the time that the pages get.
AROUND_REQUESTS = 15.0

Request = tuple[str, Mapping[str, str]]
"""A path and headers."""
Outcome = Answer | OSError
"""A TimeoutError if the answer has not ended in time."""


@dataclass(frozen=True)
class Balancers:
    """The load balancers that can send requests for an operation."""

    fleet: Fleet = field(default_factory=lambda: Fleet({}))
    log: Log = silent
    failed: set[str] = field(default_factory=set)


class Route:
    """Sends requests from one load balancer.

    This computer sends them to an address of the site only if no load balancer can.
    """

    def __init__(self, site: Site, host: str, context: ssl.SSLContext, balancers: Balancers) -> None:
        self._site, self._host, self._context, self._balancers = site, host, context, balancers
        self._names = deque(balancers.fleet.reached(site.with_role(Role.LB)))
        self._addresses = alternate_balancers(site)
        self._address = next(self._addresses)

    def change_balancer(self) -> None:
        self._names.rotate(-1)
        self._address = next(self._addresses)

    async def send(self, requests: Sequence[Request], within: float) -> list[Outcome]:
        """Sends the requests at once, and returns their outcomes in the same order."""
        for name in self._usable():
            try:
                return await self._send_from(name, requests, within)
            except UserError as error:
                self._give_up(name, error)
        return await asyncio.gather(*(self._send_from_here(request, within) for request in requests))

    def _usable(self) -> list[str]:
        return [name for name in self._names if name not in self._balancers.failed]

    async def _send_from(self, name: str, requests: Sequence[Request], within: float) -> list[Outcome]:
        """Sends the requests from the load balancer `name`."""

        async def request(remote: Remote) -> list[Head | None]:
            limit = within + AROUND_REQUESTS * self._site.access.patience
            heads = ask(remote, request_pages, self._host, requests, within)
            return await in_time(remote.server, "its answer", limit, heads)

        heads = (await self._balancers.fleet.run_or_raise(request, [name]))[name]
        return [Answer(*head) if head else TimeoutError() for head in heads]

    async def _send_from_here(self, request: Request, within: float) -> Outcome:
        path, headers = request
        try:
            return await get(self._address, self._host, path, self._context, within, headers=headers)
        except TimeoutError as error:
            return error
        except OSError as error:
            return ConnectionError(f"through {self._address}: {error}")

    def _give_up(self, name: str, error: UserError) -> None:
        """Marks the load balancer as failed. If none is left, logs that this computer checks the workers."""
        failed, log = self._balancers.failed, self._balancers.log
        if name in failed:
            return
        failed.add(name)
        if not self._usable():
            log(f"the workers are checked from this computer, because {name} cannot do that: {error.problem}")
            for address in unrouted_addresses(self._site):
                log(f"{address} is not checked: this computer has no route to it")
