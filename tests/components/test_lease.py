"""When a supervisor takes a lease, and what ends a supervisor that does not renew it."""

import inspect
import json
import shlex
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from queue import Queue
from types import SimpleNamespace

import pytest

from colonnade.onhost.lib import postgres_client
from colonnade.onhost.lib.postgres_client import NoAnswer
from colonnade.onhost.programs.app import job_runs
from colonnade.onhost.programs.app import run_with_lease as program
from colonnade.onhost.programs.app.run_with_lease import (
    CREATE,
    EXPIRY,
    HANDOVER,
    INTERVAL,
    READ,
    RENEW,
    TAKE,
    TERM,
    Lease,
    Row,
)
from tests.operations.dumps.conftest import databases as databases
from tests.operations.dumps.conftest import root as root
from tests.operations.dumps.conftest import running as running
from tests.operations.dumps.postgres_on_loopback import APP, wait_until

CLIENT = f"""
{inspect.getsource(postgres_client)}
import json, os, sys
from contextlib import closing
{inspect.getsource(job_runs.run_transaction)}
for statements, values in map(json.loads, sys.stdin):
    try:
        answer = run_transaction(*statements, **values)
    except NoAnswer as error:
        answer = str(error)
    print(json.dumps(answer), flush=True)
"""
HELD = Row("other", "b", 7, "", "first")
STOPS_ITSELF = """
import os, signal
from colonnade.onhost.programs.app.run_with_lease import KillTimer, now
KillTimer().set(now() + 0.2)
os.kill(os.getpid(), signal.SIGSTOP)
"""


class Site:
    """The servers `a` and `b`, each with its own connections to a real PostgreSQL. Only their clock is an imitation."""

    def __init__(self, postgres, clients):
        self.postgres, self.clients = postgres, clients
        self.a, self.b = Lease("bot", "a"), Lease("bot", "b")
        self.second, self.events = 0, {}
        self.before_take = lambda: None

    def run_transaction(self, *statements, **values):
        if TAKE in statements:
            self.before_take()
        client = self.clients[values["server"]]
        print(json.dumps([statements, values]), file=client.stdin, flush=True)
        rows = json.loads(client.stdout.readline())
        if isinstance(rows, str):
            raise NoAnswer(rows)
        return rows

    def sleep(self, seconds):
        self.second += seconds
        assert self.second < 200, "the lease is never taken"
        self.events.pop(self.second, lambda: None)()

    def take(self, lease, seen=None):
        """Takes the lease without waiting, and returns whether the statement has succeeded."""
        row = seen or lease.query(CREATE)
        return lease.query(TAKE, holder=row.holder, renewals=row.renewals).holder == lease.token


@pytest.fixture
def site(databases, monkeypatch):
    """The server `b` holds the lease."""
    postgres, pipe = databases.primary, subprocess.PIPE
    code = shlex.quote(CLIENT)
    words = postgres.words(f"COLONNADE_RUNS_URL='user={APP.name} dbname={APP.name}' python3 -c {code}")
    with ExitStack() as stack:
        clients = {
            name: stack.enter_context(subprocess.Popen(words, stdin=pipe, stdout=pipe, text=True)) for name in "ab"
        }
        site = Site(postgres, clients)
        monkeypatch.setattr(program, "run_transaction", site.run_transaction)
        monkeypatch.setattr(program, "now", lambda: site.second)
        monkeypatch.setattr(program, "time", SimpleNamespace(sleep=site.sleep))
        assert site.take(site.b)
        yield site


@pytest.mark.lab
def test_a_lease_is_taken_only_after_its_holder_has_stopped_renewing_it(site):
    site.events = dict.fromkeys((20, 40), lambda: site.b.query(RENEW))
    assert site.a.acquire() == 40 + EXPIRY
    # The former holder comes back.
    row = site.a.query(READ)
    assert (row.holder, row.server) == (site.a.token, "a")
    site.b.release()
    assert site.b.query(RENEW) == row


@pytest.mark.lab
def test_a_renewal_between_the_last_look_and_the_statement_that_takes_keeps_the_lease(site):
    site.before_take = lambda: site.second == EXPIRY and site.b.query(RENEW)
    assert site.a.acquire() == EXPIRY + INTERVAL + EXPIRY


@pytest.mark.lab
def test_of_two_servers_that_take_a_lease_at_once_only_one_gets_it(site):
    site.a, site.b = Lease("bot", "a"), Lease("bot", "b")
    seen, waiting = site.a.query(READ), "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'"
    with ThreadPoolExecutor() as threads, site.postgres.session("BEGIN; SELECT FROM colonnade.leases FOR UPDATE;"):
        attempts = [threads.submit(site.take, lease, seen) for lease in (site.a, site.b)]
        wait_until(lambda: site.postgres.sql(waiting) == "2")
    assert sorted(attempt.result() for attempt in attempts) == [False, True]


@pytest.mark.lab
@pytest.mark.parametrize(("server", "second"), [("b", 0), ("a", HANDOVER + 1)])
def test_a_released_lease_is_free_first_for_its_last_server_and_then_held_again(site, server, second):
    site.b.release()
    lease = Lease("bot", server)
    assert lease.acquire() == second
    assert lease.is_resumed == (server == "b")
    assert site.a.acquire() == second + EXPIRY


@pytest.mark.lab
def test_a_release_from_before_a_restart_of_the_database_does_not_count(site):
    """A failover or a restore can bring such a row back while a later holder runs."""
    site.b.release()
    site.postgres.control("restart")
    assert Lease("bot", "b").acquire() == EXPIRY


@pytest.mark.lab
def test_a_release_in_an_imported_copy_of_the_database_does_not_count(site):
    site.b.release()
    replace = "CREATE DATABASE copy TEMPLATE {0} OWNER {0}; DROP DATABASE {0}; ALTER DATABASE copy RENAME TO {0}"
    site.postgres.sql(replace.format(APP.name), "postgres")
    assert Lease("bot", "b").acquire() == EXPIRY


@pytest.mark.lab
def test_a_lease_that_is_taken_across_a_restart_of_the_database_does_not_count(site):
    site.before_take = lambda: site.second == EXPIRY and site.postgres.control("restart")
    assert site.a.acquire() == EXPIRY + INTERVAL + EXPIRY


@pytest.mark.lab
def test_the_wait_begins_again_after_the_database_was_away(site):
    connections = f"ALTER DATABASE {APP.name} ALLOW_CONNECTIONS"
    site.events = {
        20: lambda: site.postgres.sql(f"{connections} false", "postgres"),
        30: lambda: site.postgres.sql(f"{connections} true", "postgres"),
    }
    assert site.a.acquire() == 30 + EXPIRY


@pytest.mark.lab
def test_a_lease_whose_row_an_import_has_dropped_counts_as_held(site):
    site.postgres.sql("DROP SCHEMA colonnade CASCADE")
    assert site.a.acquire() == EXPIRY


@pytest.mark.lab
def test_each_process_has_a_lease_of_its_own(site):
    mail, bot = Lease("mail", "a"), site.b.query(READ)
    unheld = mail.query(CREATE)
    assert site.take(Lease("news", "a"))
    assert mail.query(READ) == unheld
    assert site.b.query(READ) == bot


def test_the_term_of_a_holder_ends_before_another_server_takes_its_lease():
    assert TERM + INTERVAL < EXPIRY


def test_only_a_confirmed_renewal_extends_the_term_and_from_its_beginning(monkeypatch):
    clock, lease, moments = SimpleNamespace(now=0), Lease("bot", "a"), []
    rows = iter([HELD._replace(holder=lease.token), None, HELD])

    def slow_query(statement):
        clock.now += 10
        return next(rows)

    monkeypatch.setattr(program, "now", lambda: clock.now)
    monkeypatch.setattr(program, "time", SimpleNamespace(sleep=lambda seconds: None))
    monkeypatch.setattr(lease, "query", slow_query)
    with pytest.raises(StopIteration):
        lease.keep(SimpleNamespace(set=moments.append))
    assert moments == [TERM, 20]


def test_a_renewal_that_is_not_answered_is_logged_before_the_kill(monkeypatch):
    lease, lines = Lease("bot", "a"), Queue()

    def hanging_query(statement):
        raise NoAnswer(lines.get(timeout=30))

    monkeypatch.setattr(program, "LATE", 0)
    monkeypatch.setattr(program, "time", SimpleNamespace(sleep=lambda seconds: None))
    monkeypatch.setattr(program, "print", lambda line, flush: lines.put(line), raising=False)
    monkeypatch.setattr(lease, "query", hanging_query)
    with pytest.raises(NoAnswer, match="bot: the database has not renewed its lease"):
        lease.keep(None)


@pytest.mark.skipif(sys.platform != "linux", reason="servers run Linux")
def test_the_kernel_kills_a_supervisor_that_is_stopped():
    assert subprocess.run([sys.executable, "-c", STOPS_ITSELF], timeout=30).returncode == -signal.SIGKILL


@pytest.mark.parametrize(
    ("server", "released_in", "seconds"),
    [("a", "", EXPIRY), ("b", "", EXPIRY), ("a", "earlier", EXPIRY), ("a", "now", 0), ("b", "now", HANDOVER)],
    ids=["held here", "held elsewhere", "released before a failover", "released here", "released elsewhere"],
)
def test_how_long_a_row_must_stay_unchanged_before_its_lease_is_taken(server, released_in, seconds):
    assert Lease("bot", "a").waiting_time(Row("token", server, 7, released_in, "now")) == seconds
