"""A virtual address moves from one balancer to another while visitors wait for their answers."""

from __future__ import annotations

import asyncio
import ssl
import uuid
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager

import aiohttp
import pytest

from tests.lab.machines import on
from tests.lab.moved_addresses import SOON, ask, await_holder, connected
from tests.lab.paused_pgbouncer import paused
from tests.lab.sites import LabSite
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(300)]


def test_connections_outlive_the_move_of_their_address(guestbook: LabSite) -> None:
    """Handed over by a drain, and taken back by its owner."""
    address, (owner,) = next(iter(guestbook.await_verdict()["holders"].items()))
    (heir,) = {"lb1", "lb2"} - {owner}
    with waiting_visitors(guestbook, address, owner) as visitors, connected(guestbook, address) as connection:
        drained = ThreadPoolExecutor(1).submit(guestbook.run, "drain", owner, "-e", "lab")
        await_holder(guestbook, address, heir)
        assert ask(connection) == 200
        assert not drained.done(), "the drain did not wait for what is in flight"
    assert visitors.result() == [200, 201]
    drained.result(SOON)
    with waiting_visitors(guestbook, address, heir) as visitors, connected(guestbook, address) as connection:
        guestbook.run("undrain", owner, "-e", "lab")
        await_holder(guestbook, address, owner)
        assert [ask(connection) for _ in range(100)] == [200] * 100
    assert visitors.result() == [200, 201]
    guestbook.await_verdict()


@contextmanager
def waiting_visitors(site: LabSite, address: str, holder: str) -> Iterator[Future[list[int]]]:
    """Statuses of one who reads and one who writes; their requests reach the holder, their queries wait inside."""
    # In this order: the end of the pool waits for the visitors.
    with ThreadPoolExecutor(1) as pool, paused(site):
        visitors = pool.submit(asyncio.run, visits(site, address))
        until(lambda: in_flight(site, holder) >= 2, "the visitors' requests did not reach the balancer", SOON)
        yield visitors


async def visits(site: LabSite, address: str) -> list[int]:
    context = ssl.create_default_context(cafile=str(site.ca))
    entry = {"key": str(uuid.uuid4()), "name": "test", "message": "written while its address moved"}
    async with (
        aiohttp.ClientSession(
            connector=aiohttp.TCPConnector(ssl=context), timeout=aiohttp.ClientTimeout(2 * SOON)
        ) as session,
        asyncio.TaskGroup() as group,
    ):
        page = f"https://{address}/entries.json"
        base_request_context_managers = session.get(page), session.post(page, json=entry)
        tasks = [group.create_task(status(request)) for request in base_request_context_managers]
    return [task.result() for task in tasks]


async def status(request: aiohttp.client._RequestContextManager) -> int:
    async with request as answer:
        await answer.read()
        return answer.status


def in_flight(site: LabSite, balancer: str) -> int:
    rows = on(site, balancer, "echo 'show stat web 2 -1' | socat stdio /run/haproxy/admin.sock").splitlines()
    return sum(int(row.split(",")[4]) for row in rows if row.startswith("web,"))
