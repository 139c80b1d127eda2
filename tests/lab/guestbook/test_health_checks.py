"""What HAProxy's health checks do to requests and connections, on ten real machines."""

from __future__ import annotations

import asyncio
import csv
import shlex
import time
from pathlib import Path

import pytest

from colonnade.components.local_proxy import GATE_HEADER, gate_password
from colonnade.components.local_proxy.api import SOCKET as LOCAL_PROXY
from colonnade.drill.fault.inject import injected_fault
from tests.lab.bench import bench, done, in_force
from tests.lab.browser import Browser
from tests.lab.machines import on
from tests.lab.sites import LabSite
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
# srv_op_state is 2 for a server that is up; srv_check_state has the bit 4 while checks are enabled.
DOWN_UNCHECKED, DOWN_CHECKED, UP_CHECKED = (0, 0), (0, 4), (2, 4)
READINESS = "readiness-web/app1"


@pytest.mark.parametrize(
    ("where", "socket", "backend"),
    [
        (("web1", "web2"), LOCAL_PROXY, "app-web"),
        (("lb1", "lb2"), "/run/haproxy/admin.sock", "web"),
    ],
    ids=["workers", "web servers"],
)
def test_while_none_is_well_by_its_checks_all_are_tried(
    guestbook: LabSite, where: tuple[str, ...], socket: str, backend: str
) -> None:
    guestbook.await_verdict()
    for server in where:
        tell_each(guestbook, server, socket, backend, "disable health {0}; set server {0} health down")
    try:
        statuses = [Browser(guestbook).get(f"{address}whoami")[0] for address in guestbook.addresses * 2]
    finally:
        for server in where:
            tell_each(guestbook, server, socket, backend, "enable health {0}; set server {0} health up")
    assert statuses == [200] * 4
    guestbook.await_verdict()


def test_health_checks_keep_a_connection_until_the_server_is_drained(guestbook: LabSite) -> None:
    """Old workers end once they have no connection."""
    guestbook.await_verdict()
    webs = sorted(guestbook.address_of(web) for web in ("web1", "web2"))

    def only_checks() -> bool:
        """Connections of visitors are closed when nobody has used them for some seconds."""
        return sorted(client.rpartition(":")[0] for client in worker_clients(guestbook, "app1")) == webs

    until(only_checks, "each web server should have one connection for its health checks", 60)
    kept = worker_clients(guestbook, "app1")
    guestbook.run("drain", "app1", "-e", "lab")
    try:
        until(
            lambda: not kept & worker_clients(guestbook, "app1"),
            "checks keep connections to drained workers",
            20,
        )
    finally:
        guestbook.run("undrain", "app1", "-e", "lab")
    guestbook.await_verdict()


def test_balancers_check_a_web_server_without_a_tls_handshake(guestbook: LabSite) -> None:
    guestbook.await_verdict()
    before = check_counters(guestbook)
    until(lambda: check_counters(guestbook)[0] >= before[0] + 8, "the web servers should be checked", 10)
    assert check_counters(guestbook)[1] == before[1]


def test_stopped_instances_of_workers_are_checked_only_while_they_are_drained(guestbook: LabSite) -> None:
    """A deploy drains an instance before it starts it."""
    guestbook.await_verdict()
    await_worker_checks(guestbook, [DOWN_UNCHECKED] * 4 + [UP_CHECKED] * 4)
    tell_each(guestbook, "web1", LOCAL_PROXY, "app-web", "set server {0} state drain")
    try:
        await_worker_checks(guestbook, [DOWN_CHECKED] * 4 + [UP_CHECKED] * 4)
    finally:
        tell_each(guestbook, "web1", LOCAL_PROXY, "app-web", "set server {0} state ready")
    await_worker_checks(guestbook, [DOWN_UNCHECKED] * 4 + [UP_CHECKED] * 4)


def test_the_health_gate_resumes_the_check_of_the_instance_that_it_names(guestbook: LabSite) -> None:
    """A rollback waits for an instance that it has not drained."""
    guestbook.await_verdict()
    await_worker_checks(guestbook, [DOWN_UNCHECKED] * 4 + [UP_CHECKED] * 4)
    try:
        ask_through_gate(guestbook, "app1-1", "app1-1b")
        await_worker_checks(guestbook, [DOWN_UNCHECKED] * 3 + [DOWN_CHECKED] + [UP_CHECKED] * 4)
    finally:
        on(guestbook, "web1", "systemctl reload colonnade-endpoints")


def test_the_workers_of_an_app_server_that_is_not_ready_are_down_until_it_is(guestbook: LabSite) -> None:
    """They would pass their own checks. So the health gate must not resume these either."""
    guestbook.await_verdict()
    socket = f"socat stdio {LOCAL_PROXY}"
    on(guestbook, "web1", f"echo 'disable health {READINESS}; set server {READINESS} health down' | {socket}")
    try:
        await_worker_checks(guestbook, [DOWN_UNCHECKED] * 6 + [UP_CHECKED] * 2)
        ask_through_gate(guestbook, "app1-1", "app1-1b")
        assert check_states(guestbook, "web1", "app-web") == [DOWN_UNCHECKED] * 6 + [UP_CHECKED] * 2
    finally:
        on(guestbook, "web1", f"echo 'enable health {READINESS}' | {socket}")
    await_worker_checks(guestbook, [DOWN_UNCHECKED] * 4 + [UP_CHECKED] * 4)


def test_a_check_of_the_cache_asks_twice_with_a_pause(guestbook: LabSite) -> None:
    """Without the pause, which needs a permission in Valkey, there would be twice as many TLS handshakes."""
    guestbook.await_verdict()
    line = ("cache-web", guestbook.primary("valkey"))

    def has_paused() -> bool:
        row = stats(guestbook, "app1", LOCAL_PROXY)[line]
        return row["check_status"].endswith("L7OK") and int(row["check_duration"]) >= 300

    until(has_paused, "a check of the cache should pass after one pause", 10)


@pytest.mark.parametrize("backend", ["primary", "cache-web"])
def test_a_healthy_primary_is_the_only_server_that_is_checked(guestbook: LabSite, backend: str) -> None:
    guestbook.await_verdict()
    problem = "replicas should not be asked whether they are the primary"
    until(lambda: check_states(guestbook, "app1", backend) == [DOWN_UNCHECKED, DOWN_UNCHECKED, UP_CHECKED], problem, 10)


def test_the_primary_is_not_checked_among_the_replicas(guestbook: LabSite) -> None:
    guestbook.await_verdict()
    problem = "the primary should not be asked whether it is a replica"
    until(lambda: check_states(guestbook, "app1", "replicas") == [DOWN_UNCHECKED, UP_CHECKED, UP_CHECKED], problem, 10)


def test_an_app_server_is_ready_while_a_database_server_is_not_checked(guestbook: LabSite) -> None:
    """Whichever server has the primary. Requests would not show it: without a healthy worker all are tried."""
    guestbook.await_verdict()
    tell_each(guestbook, "app1", LOCAL_PROXY, "primary", "disable health {0}")
    try:
        status = on(guestbook, "app1", "curl -s -w '%{http_code}' localhost:8445/web")
    finally:
        tell_each(guestbook, "app1", LOCAL_PROXY, "primary", "enable health {0}; set server {0} health down")
    assert status.strip() == "200"
    guestbook.await_verdict()


def test_app_servers_that_all_miss_patroni_do_not_all_leave_the_rotation(guestbook: LabSite) -> None:
    """PostgreSQL still answers each of them. That must not make each believe that the other reaches the primary."""
    guestbook.await_verdict()
    since = time.time()
    done(freeze_patroni(guestbook, guestbook.primary("patroni"), seconds=3))
    journal = f"journalctl -u colonnade-endpoints --since @{since:.3f} -o cat"
    assert "backend 'primary' has no server" in on(guestbook, "app1", journal)
    for web in ("web1", "web2"):
        assert "backend 'app-web' has no server" not in on(guestbook, web, journal)
    guestbook.await_verdict()


@pytest.mark.parametrize("clients", [1, 2], ids=["connected", "one still connecting"])
def test_clients_of_a_primary_that_is_down_are_disconnected(guestbook: LabSite, clients: int) -> None:
    """With `on-marked-down shutdown-sessions` one whose connection is still being made would wait for an hour."""
    program = shlex.quote((Path(__file__).parent.parent / "marked_down.py").read_text())
    assert on(guestbook, "app1", f"python3 -c {program} {clients}").split() == ["disconnected", "answered"][:clients]


async def freeze_patroni(site: LabSite, server: str, seconds: float) -> None:
    async with bench(site) as own:
        fault = own.fault("patroni", "freeze-patroni", server)
        async with injected_fault(own.breaker, fault, seconds) as freeze:
            in_force(freeze)
            await asyncio.sleep(seconds)


def check_counters(site: LabSite) -> tuple[int, int]:
    """Requests that lb1 has sent to check the web servers, and the connections that it has opened for them."""
    row = stats(site, "lb1", "/run/haproxy/admin.sock")["checks", "BACKEND"]
    return int(row["stot"]), int(row["connect"])


def stats(site: LabSite, server: str, socket: str) -> dict[tuple[str, str], dict[str, str]]:
    """The rows of `show stat` by proxy and server."""
    table = on(site, server, f"echo show stat | socat stdio {socket}").removeprefix("# ")
    return {(row["pxname"], row["svname"]): row for row in csv.DictReader(table.splitlines())}


def ask_through_gate(site: LabSite, *instances: str) -> None:
    password = gate_password(site.session.layout())
    for instance in instances:
        header = f"-H '{GATE_HEADER}: {password}:{instance}'"
        on(site, "web1", f"curl -s {header} --unix-socket /run/colonnade-endpoints/web.sock localhost/healthz")


def await_worker_checks(site: LabSite, states: list[tuple[int, int]]) -> None:
    until(lambda: check_states(site, "web1", "app-web") == states, f"the checks of workers should be {states}", 10)


def check_states(site: LabSite, server: str, backend: str) -> list[tuple[int, int]]:
    command = f"echo show servers state {backend} | socat stdio {LOCAL_PROXY}"
    rows = [row.split() for row in on(site, server, command).splitlines() if f" {backend} " in row]
    return sorted((int(row[5]), int(row[13]) & 4) for row in rows)


def worker_clients(site: LabSite, server: str) -> set[str]:
    """Addresses and ports that are connected to the first worker, whichever instance serves."""
    lines = on(site, server, "ss -Htn state established '( sport = :8001 or sport = :8051 )'").splitlines()
    return {line.split()[3] for line in lines}


def tell_each(site: LabSite, where: str, socket: str, backend: str, words: str) -> None:
    """The same to HAProxy for each server of a backend."""
    rows = on(site, where, f"echo show servers state {backend} | socat stdio {socket}").splitlines()
    names = [row.split()[3] for row in rows if row.split()[1:2] == [backend]]
    assert names
    text = "; ".join(words.format(f"{backend}/{name}") for name in names)
    on(site, where, f"echo '{text}' | socat stdio {socket}")
