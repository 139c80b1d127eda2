"""A connection is not closed because it is quiet, slow to be read, lost packets or met a pause."""

from __future__ import annotations

import hashlib
import shlex
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager
from time import sleep

import pytest

from colonnade.cli.lab import spec_of
from colonnade.components.shared.timeouts import PAUSE
from colonnade.lab import rough
from tests.lab.database import roles, sql
from tests.lab.machines import on, stop_for
from tests.lab.probing import Request, ask
from tests.lab.sites import LabSite
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]
ETCD_METRICS = "curl -s 127.0.0.1:2381/metrics"


def as_app(site: LabSite, server: str, script: str) -> str:
    return site.run("exec", "-e", "lab", "--on", server, "--", "sh", "-c", script).stdout.strip()


def psql(statement: str) -> str:
    return f'psql "$DATABASE_URL" -AtqX -v ON_ERROR_STOP=1 -c {shlex.quote(statement)}'


def await_sleeper(site: LabSite, primary: str) -> None:
    sleeping = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
    until(lambda: sql(site, primary, sleeping) != "0", "the statement has not begun")


@contextmanager
def held(site: LabSite, seconds: int, count: int = 6, address: str = "") -> Iterator[None]:
    """A transaction, slow POSTs and downloads last for so long. They must end well, under the same primary."""
    primary, replica, _ = roles(site)
    slow = (
        Request("POST", body=b"x", orders={"wait": min(seconds, 50)}),
        Request(orders={"parts": [1] * seconds, "pause": 1}),
    )
    with ThreadPoolExecutor(2 * count + 1) as pool:
        statement = pool.submit(as_app, site, replica, psql(f"SELECT 'woke', pg_sleep({seconds})"))
        await_sleeper(site, primary)
        requests: list[Future] = [pool.submit(ask, site, request, address) for request in slow * count]
        sleep(1)
        yield
    assert statement.result() == "woke|"
    assert [request.result().status for request in requests] == [200] * len(requests)
    assert site.primary("patroni") == primary


def test_an_upload_waits_for_a_worker_that_reads_it_late(site: LabSite) -> None:
    body = bytes(15_000_000)
    for is_chunked in (False, True):
        response = ask(site, Request("POST", body=body, is_chunked=is_chunked, orders={"wait": 12}))
        assert response.seen["body"] == hashlib.sha256(body).hexdigest()


def test_a_copy_waits_for_a_lock(site: LabSite) -> None:
    primary, replica, _ = roles(site)
    as_app(site, replica, psql("DROP TABLE IF EXISTS numbers; CREATE TABLE numbers (n int UNIQUE, pad text)"))
    with ThreadPoolExecutor() as pool:
        blocker = pool.submit(
            as_app, site, replica, psql("BEGIN; INSERT INTO numbers VALUES (1); SELECT pg_sleep(20); ROLLBACK")
        )
        await_sleeper(site, primary)
        as_app(site, replica, f"seq -f '%.0f,{'x' * 1000}' 40000 | {psql('COPY numbers FROM stdin CSV')}")
    blocker.result()
    assert as_app(site, replica, psql("SELECT count(*) FROM numbers; DROP TABLE numbers")) == "40000"


def test_a_pause_of_patroni_or_of_a_proxy_cuts_nothing(site: LabSite) -> None:
    primary = site.primary("patroni")
    with held(site, 25):
        for unit in ("patroni", "nginx", "colonnade-endpoints", "colonnade-web@*"):
            # PostgreSQL is in Patroni's unit.
            stop_for(site, primary, unit, PAUSE, "main" if unit == "patroni" else "all")


def test_a_pause_of_a_server_cuts_nothing(site: LabSite) -> None:
    """Of each but the primary's, which may be replaced. Its virtual address moves away and back."""
    machines, (_, *replicas) = spec_of(site.session), roles(site)
    for replica in replicas:
        holders = site.await_verdict()["holders"]
        address = next((address for address, servers in holders.items() if replica in servers), "")
        with held(site, 20, address=address):
            rough.pause_briefly(machines.named(replica), machines.bridge, PAUSE)


def test_a_pause_of_keepalived_cuts_nothing(site: LabSite) -> None:
    holder = site.holder()
    with held(site, 15):
        stop_for(site, holder, "keepalived", PAUSE)


def test_a_pause_of_valkey_or_of_its_replicas_moves_no_primary_and_refuses_no_write(site: LabSite) -> None:
    primary = site.primary("valkey")
    replicas = [server for server in "abc" if server != primary]
    client = 'valkey-cli --no-auth-warning -u "$VALKEY_URL"'
    # On one connection, and on a new one each time.
    writes = f"exec 2>&1; {client} -r 99 -i .2 set a 1 & for _ in $(seq 60); do {client} set b 1; sleep .3; done; wait"
    with ThreadPoolExecutor() as pool:
        replies = pool.submit(as_app, site, primary, writes)
        until(lambda: "valkey-cli" in on(site, primary, "cat /proc/[0-9]*/comm || true"), "the writes have not begun")
        for servers in ([primary], replicas):
            list(pool.map(lambda server: stop_for(site, server, "valkey-server@*", PAUSE), servers))
    assert set(replies.result().splitlines()) == {"OK"}
    assert site.primary("valkey") == primary


def test_a_pause_of_the_leader_of_etcd_demotes_no_primary(site: LabSite) -> None:
    """Pauses around the election timeout end while Patroni still waits for the renewal of its lease."""
    with held(site, 75, count=1):
        for seconds in (1.6, 2.0, 2.4, PAUSE) * 3:
            leaders = [server for server in "abc" if "etcd_server_is_leader 1" in on(site, server, ETCD_METRICS)]
            stop_for(site, leaders[0], "etcd", seconds)


def test_a_reload_cuts_nothing_a_minute_later(site: LabSite) -> None:
    with held(site, 75):
        for server in site.session.site.servers:
            on(site, server.name, "systemctl reload haproxy nginx colonnade-endpoints")
