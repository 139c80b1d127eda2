"""The guestbook's own pool of connections, after a restart of PgBouncer has closed all of them."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from time import monotonic

import pytest

from tests.lab.browser import Browser
from tests.lab.machines import on
from tests.lab.paused_pgbouncer import APPS, paused
from tests.lab.sites import LabSite
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(300)]

POOL = 10
"""Connections to the primary that a worker keeps at most."""
CLIENTS = "ss -Htn state established '( sport = :6432 )' | wc -l"


def test_requests_do_not_wait_for_each_closed_connection(guestbook: LabSite) -> None:
    guestbook.await_verdict()
    fill_pools(guestbook)
    for app in APPS:
        on(guestbook, app, "systemctl restart pgbouncer.service")
    guestbook.await_verdict()
    # With a pause for each connection the first request to a worker takes five seconds.
    assert max(seconds_to_read(guestbook) for _ in range(8)) < 4.5


def fill_pools(site: LabSite) -> None:
    """A pool grows while its queries wait. A paused PgBouncer takes logins only if it has seen its server."""
    for _ in range(4 * len(APPS)):
        seconds_to_read(site)
    with ThreadPoolExecutor(6 * POOL) as threads, paused(site):
        reads = [threads.submit(seconds_to_read, site) for _ in range(6 * POOL)]
        until(lambda: all(clients(site, app) > POOL for app in APPS), "the pools do not grow", 15)
    for read in reads:
        read.result()


def clients(site: LabSite, app: str) -> int:
    return int(on(site, app, CLIENTS))


def seconds_to_read(site: LabSite) -> float:
    began = monotonic()
    assert Browser(site).get(f"{site.addresses[0]}entries.json?from=primary&limit=1")[0] == 200
    return monotonic() - began
