"""The direct path: an app's workers reach the primary, and only the primary, without the local proxy."""

from __future__ import annotations

import pytest

from tests.lab.conftest import example
from tests.lab.database import PATRONICTL, roles, sql
from tests.lab.drilled import recovered_run
from tests.lab.machines import lost, on
from tests.lab.passwords import rotate
from tests.lab.sessions.clients import as_worker, running
from tests.lab.sessions.test_sessions import CONNECTS, LISTENS
from tests.lab.sites import POOLED
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]

URL = "DATABASE_URL"
WAY = """
print(*ask(new(), "SELECT client_dn, host(inet_server_addr()) FROM pg_stat_ssl WHERE pid = pg_backend_pid()")[0])
"""
READS = """
import time
connection = new()
print("ready")
while isinstance(ask(connection, "SELECT 1"), list):
    time.sleep(0.05)
print("ended")
"""


def with_direct_path(site):
    text = site.spec.read_text().replace(POOLED, 'env.DATABASE_URL = "${DATABASE_DIRECT_URL}"\n')
    text = text.replace("\nread = ", "\nrate = 5\nread = ")
    site.spec.write_text(text + '\n[apps.other]\npath = "../guestbook"\nasgi = "guestbook.main:app"\nprefix = "/o"\n')


@pytest.fixture(scope="module")
def three_servers(tmp_path_factory):
    with example("trio", tmp_path_factory, with_direct_path) as site:
        yield site


def await_direct(site, login="web"):
    expected = f"/CN=direct@{login} {site.address_of(site.primary('patroni'))}\n"
    for server in "abc":
        until(lambda server=server: on(site, server, as_worker(WAY)) == expected, f"{server} uses the proxy", 10)


def refusal(site, server, parameters):
    return on(site, server, as_worker(f"try: new({parameters})\nexcept psycopg2.Error as error: print(error)"))


def test_workers_reach_the_primary_also_after_a_reload_of_the_firewall(site):
    await_direct(site)
    assert "/CN=direct@web" in on(site, "a", f"systemctl reload nftables; {as_worker(WAY)}")
    direct = "SELECT count(*) > 0 FROM pg_stat_activity JOIN pg_stat_ssl USING (pid) WHERE client_dn = '/CN=direct@web'"
    assert sql(site, site.primary("patroni"), direct) == "t"
    command = site.run("exec", "-e", "lab", "--app", "web", "--", "sh", "-c", 'echo "${DATABASE_URL#*@}"')
    assert command.stdout == "127.0.0.1:6433/web\n"


def test_the_path_opens_nothing_but_the_apps_own_database_on_the_primary(site):
    primary, replica, other = roles(site)
    for server in (primary, replica, other):
        assert "refused" in refusal(site, server, f"host='{site.address_of(replica)}', port=5432")
    only_primary = f"host='{site.address_of(primary)}', port=5432"
    assert refusal(site, replica, only_primary) == ""
    for login in ("user='other', dbname='other'", "user='web-reserve'", "user='postgres'", "dbname='other'"):
        assert "FATAL" in refusal(site, replica, f"{only_primary}, {login}")
    as_other = "runuser -u app-other --"
    connect = f"{as_other} timeout 3 bash -c ': </dev/tcp/{site.address_of(primary)}/5432'"
    read = f"{as_other} cat /etc/colonnade/tls/direct-web/web/server.pem"
    on(site, replica, f"cd /; ! {connect} && ! {read}")


def test_new_sessions_wait_through_a_switchover_and_then_go_straight_again(site):
    former, server, _ = roles(site)
    with running(site, server, "listens", LISTENS, URL) as old, running(site, server, "new", CONNECTS, URL) as new:
        on(site, former, f"{PATRONICTL} switchover --force --leader {former}")
        old.await_line("ended")
        site.await_verdict()
        new.await_line(site.address_of(site.primary("patroni")))
        assert not [line for line in new.lines if line.startswith("refused")]
    await_direct(site)


def test_sessions_outlive_a_pause_and_a_reload_and_end_when_a_lost_primary_is_replaced(site):
    former, server, _ = roles(site)
    with running(site, server, "listens", LISTENS, URL) as old:
        on(site, former, "kill -STOP $(systemctl show -P MainPID patroni); sleep 3; systemctl kill -s CONT patroni")
        on(site, server, "systemctl reload colonnade-endpoints; sleep 4")
        assert "ended" not in old.lines
        with lost(site, former):
            until(lambda: site.primary("patroni") != former, "no failover", 60)
            # Keepalives would end it too, but only after 25 s.
            old.await_line("ended", 3)
    await_direct(site)


def test_a_former_primary_that_still_runs_answers_no_query(site):
    """Its Patroni and its own fence are frozen, so only the steering ends the sessions, also on its own server."""
    former, server, _ = roles(site)
    freeze = "kill -{0} $(systemctl show -P MainPID patroni) $(systemctl show -P MainPID colonnade-failover)"
    with running(site, server, "far", READS, URL) as far, running(site, former, "near", READS, URL) as near:
        on(site, former, freeze.format("STOP"))
        try:
            far.await_line("ended", 40)
            near.await_line("ended", 5)
            assert sql(site, former, "SELECT pg_is_in_recovery()") == "f"
            assert site.address_of(former) not in on(site, former, as_worker(WAY))
        finally:
            on(site, former, freeze.format("CONT"))


@pytest.mark.parametrize("drill", ["postgres-killed", "primary-paused", "primary-cut", "primary-lost"])
def test_a_drill_loses_nothing_and_fails_only_requests_in_flight(site, tmp_path, drill):
    await_direct(site)
    # A connection that the proxy has held stays there.
    site.run("restart", "-e", "lab", "--app", "web")
    run = recovered_run(site, tmp_path, drill)
    assert [finding for finding in run["findings"] if finding["verdict"] == "fail"] == []
    assert {measure["name"]: measure["value"] for measure in run["measures"]}["failed_not_in_flight"] == 0


def test_a_rotation_ends_the_old_sessions_and_the_old_key(site):
    keys = "/etc/colonnade/tls/direct-web"
    on(site, "a", f"install -o app-web -m 600 {keys}/web/server.pem /run/old.pem")
    with running(site, "a", "listens", LISTENS, URL) as old:
        rotate(site, "database", "web", "--now")
        old.await_line("ended", 3)
    await_direct(site, "web-2")
    assert "certificate authentication failed" in refusal(site, "a", "sslcert='/run/old.pem', sslkey='/run/old.pem'")
    assert refusal(site, "a", "host='/run/colonnade-endpoints', port=6433") == ""
