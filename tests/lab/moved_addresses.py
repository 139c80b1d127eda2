"""Connections that stay open while their virtual address moves."""

from __future__ import annotations

import http.client
import ssl
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from threading import Event
from time import sleep

from colonnade.cli.lab import spec_of
from colonnade.components.shared.timeouts import FIRST_PING, FORMER_HOLDER, PAUSE
from colonnade.lab import rough
from tests.lab.machines import on
from tests.lab.sites import LabSite
from tests.lab.waiting import until

# Seconds from one step to the next; keepalived alone lets an owner wait ten before it takes its address back.
SOON = 30.0


@contextmanager
def connected(site: LabSite, address: str) -> Iterator[http.client.HTTPSConnection]:
    """One connection that is kept for all requests."""
    context = ssl.create_default_context(cafile=str(site.ca))
    connection = http.client.HTTPSConnection(address, 443, context=context, timeout=SOON)
    connection.connect()
    # A second connection would be an error here.
    connection.auto_open = 0
    assert ask(connection) == 200
    yield connection
    connection.close()


def ask(connection: http.client.HTTPSConnection) -> int:
    connection.request("GET", "/healthz")
    answer = connection.getresponse()
    answer.read()
    return answer.status


def holders(site: LabSite, address: str, balancers: Iterable[str]) -> list[str]:
    return [balancer for balancer in balancers if f" {address}/" in on(site, balancer, "ip -o address show")]


def await_holder(site: LabSite, address: str, balancer: str) -> None:
    until(lambda: holders(site, address, [balancer]) == [balancer], f"{balancer} did not get {address}", SOON)


@contextmanager
def asked_throughout(site: LabSite, address: str) -> Iterator[None]:
    """One connection asks without a break, so that it has packets under way whatever happens. It must last."""
    end = Event()

    def keep_asking(connection: http.client.HTTPSConnection) -> int:
        while not end.wait(0.05):
            assert ask(connection) == 200
        return ask(connection)

    with connected(site, address) as connection, ThreadPoolExecutor(1) as pool:
        last = pool.submit(keep_asking, connection)
        try:
            yield
        finally:
            end.set()
    assert last.result() == 200


def pause_server(site: LabSite, server: str) -> None:
    """Returns when what the pause has caused is over."""
    machines = spec_of(site.session)
    rough.pause_briefly(machines.named(server), machines.bridge, PAUSE)
    sleep(FORMER_HOLDER + FIRST_PING)
