"""When a supervisor takes a lease, and what ends a supervisor that does not renew it."""

import signal
import subprocess
import sys
from types import SimpleNamespace

import pytest

from colonnade.components.app.programs import run_with_lease as program
from colonnade.components.app.programs.run_with_lease import EXPIRY, HANDOVER, INTERVAL, TAKE, TERM, Lease, Row

HELD = Row("other", "b", 7, "", "first")
STOPS_ITSELF = """
import os, signal
from colonnade.components.app.programs.run_with_lease import KillTimer, now
KillTimer().set(now() + 0.2)
os.kill(os.getpid(), signal.SIGSTOP)
"""


def taken_at(monkeypatch, row_at):
    """Returns the second at which the server `a` has the lease, if the database has `row_at(second)`."""
    clock, lease = SimpleNamespace(now=0), Lease("bot", "a")

    def sleep(seconds):
        clock.now += seconds
        assert clock.now < 1000

    def query(statement, **seen):
        row = row_at(clock.now)
        if statement == TAKE and seen == {"holder": row.holder, "renewals": row.renewals}:
            return row._replace(holder=lease.token)
        return row

    monkeypatch.setattr(program, "now", lambda: clock.now)
    monkeypatch.setattr(program, "time", SimpleNamespace(sleep=sleep))
    monkeypatch.setattr(lease, "query", query)
    return lease.acquire()


@pytest.mark.parametrize(
    ("row_at", "second"),
    [
        pytest.param(lambda now: HELD._replace(renewals=min(now, 100)), 100 + EXPIRY, id="the holder is lost"),
        pytest.param(lambda now: None if 20 <= now < 30 else HELD, 30 + EXPIRY, id="the database was away"),
        pytest.param(lambda now: HELD._replace(era="next") if now >= 20 else HELD, 20 + EXPIRY, id="a failover"),
        pytest.param(lambda now: HELD._replace(released_in="first"), HANDOVER + 1, id="released elsewhere"),
        pytest.param(lambda now: HELD._replace(released_in="first", server="a"), 0, id="released here"),
        pytest.param(lambda now: HELD._replace(released_in="past", server="a"), EXPIRY, id="a restored release"),
        pytest.param(lambda now: Row("", "", 0, "", "first"), EXPIRY, id="an import has dropped the row"),
    ],
)
def test_a_lease_is_taken_only_when_its_holder_must_have_ended(monkeypatch, row_at, second):
    assert TERM + INTERVAL < EXPIRY
    assert taken_at(monkeypatch, row_at) == second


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


@pytest.mark.skipif(sys.platform != "linux", reason="servers run Linux")
def test_the_kernel_kills_a_supervisor_that_is_stopped():
    assert subprocess.run([sys.executable, "-c", STOPS_ITSELF], timeout=30).returncode == -signal.SIGKILL
