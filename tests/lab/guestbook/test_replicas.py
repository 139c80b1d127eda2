"""Reads follow the replicas in rotation, also those through connections that PgBouncer has open."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator

import pytest

from colonnade.components.local_proxy.api import SOCKET
from colonnade.components.pgbouncer.api import RECONNECT_SOCKET
from colonnade.components.shared.postgres.clients import POOLS_SOCKET
from tests.lab.browser import Browser
from tests.lab.machines import on
from tests.lab.sites import LabSite
from tests.lab.slow_daemons import slow
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
# The process that replays WAL. Patroni would undo pg_wal_replay_pause().
WAL_REPLAY = "-u postgres -f '^postgres: .*startup'"


@pytest.fixture
def servers(guestbook: LabSite) -> Iterator[dict[str, str]]:
    """Names of the database servers by their addresses. The site is healthy before and after."""
    guestbook.await_verdict()
    yield {guestbook.address_of(name): name for name in ("db1", "db2", "db3")}
    guestbook.await_verdict()


def readers(site: LabSite, servers: dict[str, str]) -> set[str]:
    """The database servers that answer some reads. No read may fail."""
    browser = Browser(site)
    return {servers[json.loads(browser.get(f"{url}whoami")[1])["replica"]] for url in site.addresses * 6}


def sql(site: LabSite, server: str, statement: str) -> None:
    on(site, server, f'runuser -u postgres -- psql -c "{statement}"')


def weight(site: LabSite, replica: str) -> int:
    return int(on(site, "app1", f"echo get weight replicas/{replica} | socat stdio {SOCKET}").split()[0])


def clients_of(site: LabSite, replica: str) -> list[str]:
    """The app servers that have a connection to it."""
    command = f"echo show stat | socat stdio {SOCKET} | grep ^replicas,{replica}, | cut -d, -f5"
    return [server for server in ("app1", "app2") if int(on(site, server, command))]


def test_reads_leave_replicas_that_lag_and_return(guestbook: LabSite, servers: dict[str, str]) -> None:
    primary = guestbook.primary("patroni")
    replicas = set(servers.values()) - {primary}
    until(lambda: readers(guestbook, servers) <= replicas, "replicas should answer reads", 45)
    try:
        for replica in replicas:
            on(guestbook, replica, f"pkill -STOP {WAL_REPLAY}")
        sql(guestbook, primary, "SELECT pg_logical_emit_message(true, 'test', repeat('x', 3000000))")
        until(lambda: readers(guestbook, servers) == {primary}, "replicas that lag still answer reads", 45)
    finally:
        for replica in replicas:
            on(guestbook, replica, f"pkill -CONT {WAL_REPLAY}")
    until(lambda: readers(guestbook, servers) <= replicas, "reads stay on the primary", 45)


def test_a_slow_replica_leaves_the_rotation_unless_all_are_slow(guestbook: LabSite, servers: dict[str, str]) -> None:
    replicas = set(servers.values()) - {guestbook.primary("patroni")}
    until(lambda: readers(guestbook, servers) <= replicas, "replicas should answer reads", 45)
    used = min(readers(guestbook, servers))
    (other,) = replicas - {used}
    client = clients_of(guestbook, used)[0]
    with slow(guestbook, used, "patroni"):
        until(lambda: weight(guestbook, used) == 0, "the slow replica stays in rotation", 45)
        until(lambda: readers(guestbook, servers) == {other}, "the slow replica still answers reads", 45)
        assert f"{used} is slow" in on(guestbook, client, "journalctl -q -u colonnade-endpoints -o cat --since=-2min")
        with slow(guestbook, other, "patroni"):
            until(lambda: weight(guestbook, used) == 1, "one slow replica gets all reads", 45)
    until(lambda: all(weight(guestbook, name) == 1 for name in replicas), "a replica stays out of rotation", 60)


def test_probes_and_patronis_loop_leave_no_line_in_the_journal_of_a_replica(
    guestbook: LabSite, servers: dict[str, str]
) -> None:
    replica = min(readers(guestbook, servers))
    # Eight probes, and two loops of Patroni.
    journal = on(guestbook, replica, "sleep 2; journalctl -q -u patroni -o cat --since=-2s")
    assert not re.search("GSS|SSL|startup packet|from client|no action", journal)


def test_reads_leave_a_drained_replica(guestbook: LabSite, servers: dict[str, str]) -> None:
    replicas = set(servers.values()) - {guestbook.primary("patroni")}
    until(lambda: readers(guestbook, servers) <= replicas, "replicas should answer reads", 45)
    used = min(readers(guestbook, servers))
    guestbook.run("drain", used, "-e", "lab")
    try:
        until(lambda: readers(guestbook, servers) == replicas - {used}, "the drained replica still answers reads", 45)
    finally:
        guestbook.run("undrain", used, "-e", "lab")


def test_other_users_cannot_make_pgbouncer_reconnect(guestbook: LabSite) -> None:
    output = on(guestbook, "app1", f"runuser -u nobody -- socat /dev/null UNIX-CONNECT:{RECONNECT_SOCKET} 2>&1 || true")
    assert "Permission denied" in output


def test_after_a_reload_pgbouncer_leaves_the_old_process(guestbook: LabSite, servers: dict[str, str]) -> None:
    """After a minute that process cuts what it still has, also in the middle of a transaction."""

    def processes() -> set[str]:
        # HAProxy binds a socket under a longer name and then renames it. `ss` shows the longer name.
        sockets = on(guestbook, "app1", "ss -Hxp state established")
        return set(re.findall(rf'{re.escape(POOLS_SOCKET)}.*"haproxy",pid=(\d+)', sockets))

    readers(guestbook, servers)
    old = processes()
    assert old
    on(guestbook, "app1", "systemctl reload colonnade-endpoints")
    until(lambda: not old & processes(), "connections to the primary stay with the old process", 45)
