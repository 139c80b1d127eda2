"""DATABASE_SESSION_URL is a connection to a plain PostgreSQL primary, wherever that is."""

from __future__ import annotations

import json
import shlex

import pytest

from tests.lab.database import PATRONICTL, roles, sql
from tests.lab.machines import lost, on
from tests.lab.passwords import rotate
from tests.lab.sessions.clients import BEHAVIOURS, as_worker, running
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]

RUN_ALL = BEHAVIOURS[BEHAVIOURS.index("def advisory_locks") :]
LISTENS = """
connection = new()
ask(connection, "LISTEN jobs")
print("ready")
try:
    while select.select([connection], [], []):
        connection.poll()
except psycopg2.OperationalError:
    print("ended")
"""
CONNECTS = """
import time
print("ready")
while True:
    try:
        connection = new()
    except psycopg2.OperationalError as error:
        print("refused", error)
        continue
    try:
        print(ask(connection, "SELECT host(inet_server_addr()) WHERE NOT pg_is_in_recovery()")[0][0])
    except TypeError:
        print("cut")
    connection.close()
    time.sleep(0.1)
"""


def test_programs_see_what_they_see_on_a_plain_postgresql(site):
    primary, replica, _ = roles(site)
    socket = "DATABASE_URL='host=/var/run/postgresql dbname=web'"
    plain = json.loads(
        on(site, primary, f"cd /; runuser -u postgres -- env {socket} python3 -c {shlex.quote(BEHAVIOURS)}")
    )
    assert plain["listen"] == ["x"]
    assert plain["cancelling"] == ["57014", [[1]]]
    assert json.loads(on(site, replica, as_worker(RUN_ALL, "DATABASE_SESSION_URL"))) == plain
    assert json.loads(site.run("exec", "-e", "lab", "--", "/usr/bin/python3", "-c", BEHAVIOURS).stdout) == plain
    pooled = json.loads(on(site, replica, as_worker(RUN_ALL)))
    assert (pooled["listen"], pooled["startup_options"], pooled["idle_transactions"]) == ([], "refused", [["1min"]])


@pytest.mark.parametrize(
    ("parameters", "message"),
    [
        ("password='wrong'", "password authentication failed"),
        ("user='postgres'", "password authentication failed"),
        ("dbname='postgres'", 'this app has "web"'),
        ("options='-c role=postgres'", "permission denied"),
        ("options='-c session_authorization=postgres'", "permission denied"),
    ],
)
def test_a_login_opens_the_apps_own_database_alone(site, parameters, message):
    code = f"try: new({parameters})\nexcept psycopg2.OperationalError as error: print(error)"
    assert message in on(site, "a", as_worker(code, "DATABASE_SESSION_URL"))


def test_new_sessions_wait_through_a_switchover_and_old_ones_end(site):
    former, server, _ = roles(site)
    with running(site, server, "listens", LISTENS) as old, running(site, server, "connects", CONNECTS) as new:
        on(site, former, f"{PATRONICTL} switchover --force --leader {former}")
        old.await_line("ended")
        site.await_verdict()
        new.await_line(site.address_of(site.primary("patroni")))
        assert site.primary("patroni") != former
        assert not [line for line in new.lines if line.startswith("refused")]


def test_sessions_outlive_a_reload_and_end_when_a_lost_primary_is_replaced(site):
    former, server, _ = roles(site)
    with running(site, server, "before", LISTENS) as before:
        on(site, server, "systemctl reload colonnade-endpoints; sleep 4")
        with running(site, server, "after", LISTENS) as after:
            assert "ended" not in before.lines
            # Keepalives would end them too, but only after 25 s.
            with lost(site, former):
                until(
                    lambda: "f" in {sql(site, name, "SELECT pg_is_in_recovery()") for name in "abc" if name != former},
                    "no failover",
                    60,
                )
                before.await_line("ended", 10)
                after.await_line("ended", 10)


def test_a_rotation_ends_the_sessions_of_the_old_password(site):
    with running(site, "a", "listens", LISTENS) as old:
        # Otherwise it waits for this client.
        rotate(site, "database", "--now")
        old.await_line("ended")
    assert on(site, "a", as_worker("print(ask(new(), 'SELECT user'))", "DATABASE_SESSION_URL")) == "[('web',)]\n"
