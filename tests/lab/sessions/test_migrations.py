"""A migration that waits for a lock does not stop the site."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from tests.lab.database import roles, sql
from tests.lab.machines import on
from tests.lab.releases import rewritten
from tests.lab.sessions.clients import as_worker, running
from tests.lab.traffic import traffic

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]

MIGRATION = """
import os, psycopg
with psycopg.connect(os.environ["DATABASE_URL"], autocommit={autocommit}) as connection:
    connection.execute("SELECT pg_advisory_lock(1)")
    connection.execute({statement!r}, binary={extended})
"""
BLOCKS = """
import time
connection = new()
ask(connection, "BEGIN; {statement}")
print("ready")
time.sleep(600)
"""
REPORT = BLOCKS.format(statement="SELECT count(*) AS monthly_report FROM entries")
PREPARES = """
import sys
sys.path.insert(0, "/srv/colonnade/web/current/site")
import psycopg
with psycopg.connect(os.environ["DATABASE_URL"]) as connection:
    print(len(connection.execute("SELECT * FROM entries LIMIT 1", prepare=True).description))
"""
# Without the guard, writes wait until the blocker ends, or for 60 s.
STALLED = 15


@contextmanager
def deploying(site, statement, *, autocommit=False, extended=False) -> Iterator[subprocess.Popen]:
    file = site.spec.parent.parent / "guestbook/guestbook/migrate.py"
    text = MIGRATION.format(statement=statement, autocommit=autocommit, extended=extended)
    command = [site.command, "deploy", "-e", "lab"]
    with (
        rewritten(file, text),
        subprocess.Popen(command, cwd=site.spec.parent, text=True, stderr=subprocess.PIPE) as deploy,
    ):
        try:
            yield deploy
        finally:
            deploy.terminate()


def line_with(deploy, text):
    for line in deploy.stderr:
        print(line, end="")
        if text in line:
            return line
    pytest.fail(f"the deploy has ended without: {text}")


def test_a_blocked_migration_gives_way_to_visitors_and_is_tried_again(site):
    columns = int(on(site, "a", as_worker(PREPARES)))
    statement = f"ALTER TABLE entries ADD COLUMN note{columns} text"
    with traffic(site) as visitors, running(site, "b", "report", REPORT), deploying(site, statement) as deploy:
        line = line_with(deploy, "tried again in 8 s")
        assert statement in line
        assert "idle in transaction" in line
        assert "monthly_report" in line
        assert int(on(site, "a", as_worker(PREPARES))) == columns
        on(site, "b", "systemctl stop report")
        line_with(deploy, "migrated on")
        assert {int(on(site, "a", as_worker(PREPARES))) for _ in range(5)} == {columns + 1}
        assert deploy.wait() == 0
    print(f"longest gap between writes: {visitors.seen.longest_gap:.1f} s")
    assert visitors.seen.failures == []
    assert visitors.seen.longest_gap < STALLED


@pytest.mark.parametrize("extended", [False, True])
def test_a_statement_outside_a_transaction_is_not_repeated(site, extended):
    statement = "ALTER TABLE entries ADD COLUMN never text"
    with (
        traffic(site) as visitors,
        running(site, "b", "report", REPORT),
        deploying(site, statement, autocommit=True, extended=extended) as deploy,
    ):
        assert "monthly_report" in line_with(deploy, "may be half done")
        assert deploy.wait() == 1
    assert visitors.seen.failures == []


def test_an_index_that_is_built_concurrently_may_wait(site):
    writer = BLOCKS.format(statement="UPDATE entries SET name = name WHERE false")
    statement = "CREATE INDEX CONCURRENTLY ON entries (name)"
    with (
        traffic(site) as visitors,
        running(site, "b", "writer", writer),
        deploying(site, statement, autocommit=True) as deploy,
    ):
        assert "UPDATE entries" in line_with(deploy, "waits for process")
        visitors.await_writes(40)
        on(site, "b", "systemctl stop writer")
        assert deploy.wait() == 0
    assert visitors.seen.failures == []
    assert sql(site, roles(site)[0], "\\c web", "SELECT count(*) FROM pg_index WHERE NOT indisvalid") == "0"
