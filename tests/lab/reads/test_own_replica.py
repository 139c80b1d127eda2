"""On three servers with all roles, a pool prefers the replica of its own server, and stays balanced."""

import csv
from collections import Counter

import pytest

from colonnade.components.local_proxy.api import SOCKET
from colonnade.components.pgbouncer.api import RECONNECT_SOCKET
from tests.lab.database import psql, roles
from tests.lab.machines import on
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
SLOW_READ = "SELECT host(inet_server_addr()) FROM pg_sleep(2)"


def connections(site, server):
    """Return the number of an app server's connections to each replica in rotation."""
    rows = csv.DictReader(on(site, server, f"echo show stat | socat stdio {SOCKET}").splitlines())
    replicas = (row for row in rows if row["# pxname"] == "replicas" and row["svname"] not in ("FRONTEND", "BACKEND"))
    return {row["svname"]: int(row["scur"]) for row in replicas if row["status"] == "UP" and row["weight"] != "0"}


def readers(site, server, count):
    """Return how many of so many simultaneous reads each server answers, through a pool that has no connection yet."""
    idle = dict.fromkeys(roles(site)[1:], 0)
    on(site, server, f"echo replicas | socat -t 5 stdio UNIX-CONNECT:{RECONNECT_SOCKET}")
    until(lambda: connections(site, server) == idle, "both replicas should be in rotation, without connections", 90)
    read = f"{psql(site, 'web_replica')} -c '{SLOW_READ}'"
    names = {site.address_of(name): name for name in idle}
    return Counter(names[address] for address in on(site, server, f"{read} & " * count + "wait").split())


def test_a_single_connection_stays_on_its_server(trio):
    trio.await_verdict()
    for replica in roles(trio)[1:]:
        assert [readers(trio, replica, 1) for _ in range(3)] == [{replica: 1}] * 3


def test_simultaneous_reads_use_both_replicas_evenly(trio):
    trio.await_verdict()
    primary, *replicas = roles(trio)
    for server in (primary, *replicas):
        assert readers(trio, server, 6) == dict.fromkeys(replicas, 3)
