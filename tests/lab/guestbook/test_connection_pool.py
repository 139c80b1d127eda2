"""Clients of PgBouncer, when it is restarted or replaces its server connections."""

from __future__ import annotations

import shlex
from concurrent.futures import ThreadPoolExecutor
from time import monotonic

import pytest

from colonnade.components.pgbouncer.api import RECONNECT_SOCKET
from tests.lab.browser import Browser
from tests.lab.machines import on
from tests.lab.paused_pgbouncer import APPS, paused
from tests.lab.sites import LabSite
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(300)]

POOL = 10
"""Connections to the primary that a worker keeps at most."""
CLIENTS = "ss -Htn state established '( sport = :6432 )' | wc -l"
# The local proxy stands still for 2.5 s, so the login for the first query is in progress when the rotation changes.
QUERIES_DURING_A_LOGIN = f"""
import os, subprocess, threading, time, psycopg2
first, second = (psycopg2.connect(os.environ["DATABASE_REPLICA_URL"]).cursor() for _ in range(2))
reconnect = "echo replicas | socat -t 10 - UNIX-CONNECT:{RECONNECT_SOCKET}"
subprocess.run(reconnect, shell=True)
subprocess.run("systemctl kill -s STOP colonnade-endpoints", shell=True)
subprocess.Popen("sleep 2.5; systemctl kill -s CONT colonnade-endpoints", shell=True)
threading.Thread(target=first.execute, args=["SELECT"]).start()
subprocess.Popen("sleep 0.2; " + reconnect, shell=True)
time.sleep(2)
second.execute("SELECT 'answered'")
print(second.fetchone()[0])
"""


def test_requests_do_not_wait_for_each_closed_connection(guestbook: LabSite) -> None:
    guestbook.await_verdict()
    fill_pools(guestbook)
    for app in APPS:
        on(guestbook, app, "systemctl restart pgbouncer.service")
    guestbook.await_verdict()
    # With a pause for each connection the first request to a worker takes five seconds.
    assert max(seconds_to_read(guestbook) for _ in range(8)) < 4.5


def test_a_change_of_the_replicas_during_a_login_fails_no_query(guestbook: LabSite) -> None:
    guestbook.await_verdict()
    command = f"set -a; . /etc/colonnade/apps/web.env; python3 -c {shlex.quote(QUERIES_DURING_A_LOGIN)} 2>&1 || true"
    assert on(guestbook, "app1", command).strip() == "answered"
    guestbook.await_verdict()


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
