"""A migration that waits for a lock gives way where that is safe, never runs twice, and leaves no statement behind."""

from __future__ import annotations

import shlex
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from tests.lab.database import roles, sql
from tests.lab.machines import on
from tests.lab.releases import configured, rewritten
from tests.lab.sessions.clients import as_worker, running
from tests.lab.traffic import traffic
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]

MIGRATION = """
import os, psycopg
with psycopg.connect(os.environ["DATABASE_URL"], autocommit={autocommit}) as connection:
    connection.execute("SELECT pg_advisory_lock(1)")
    for statement in {statements!r}:
        connection.execute(statement)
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
def deploying(site, *statements, autocommit=False) -> Iterator[subprocess.Popen]:
    file = site.spec.parent.parent / "guestbook/guestbook/migrate.py"
    text = MIGRATION.format(statements=statements, autocommit=autocommit)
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


def in_database(site, *statements):
    return sql(site, roles(site)[0], "\\c web", *statements)


def is_running(site, statement):
    return statement in in_database(site, "SELECT query FROM pg_stat_activity WHERE state = 'active'").splitlines()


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


def test_a_migration_that_has_committed_keeps_waiting_and_runs_once(site):
    in_database(site, "SET ROLE web", "CREATE TABLE prices AS SELECT generate_series(1, 30) AS id, 5 AS amount")
    holder = BLOCKS.format(statement="SELECT * FROM prices AS held WHERE id = 30 FOR UPDATE")
    visitor = 'print("ready")\nask(new(), "UPDATE prices SET id = id WHERE id = 21")\nprint("served")'
    update = "UPDATE prices SET amount = amount * 100 WHERE id "
    batches = (f"{update}<= 20", "BEGIN", f"{update}> 20", "COMMIT")
    with running(site, "b", "holder", holder), deploying(site, *batches, autocommit=True) as deploy:
        assert "prices AS held" in line_with(deploy, "waits for process")
        with running(site, "c", "visitor", visitor) as waiting:
            assert "id = 21" in line_with(deploy, "1 query waits for migrate")
            assert batches[0] in line_with(deploy, "is not cancelled")
            command = line_with(deploy, "colonnade psql").partition("colonnade psql")[2]
            site.run("psql", "-e", "lab", *shlex.split(command))
            waiting.await_line("served")
        assert deploy.wait() == 0
    assert in_database(site, "SELECT DISTINCT amount FROM prices") == "500"


def test_a_migration_that_its_limit_ends_is_ended_in_postgresql(site):
    in_database(site, "SET ROLE web", "CREATE TABLE quiet ()")
    statement = "ALTER TABLE quiet ADD COLUMN never text"
    with (
        configured(site, "migrate_limit = 20"),
        running(site, "b", "report", BLOCKS.format(statement="TABLE quiet")),
        deploying(site, statement, autocommit=True) as deploy,
    ):
        assert "TABLE quiet" in line_with(deploy, "ended at migrate_limit, 20 s")
        assert not is_running(site, statement)
        assert deploy.wait() == 1


def test_a_migration_outlives_its_deploy_but_not_its_unit(site):
    in_database(site, "SET ROLE web", "CREATE TABLE stopped ()")
    statement = "ALTER TABLE stopped ADD COLUMN later text"
    with running(site, "b", "report", BLOCKS.format(statement="TABLE stopped")):
        with deploying(site, statement, autocommit=True) as deploy:
            line_with(deploy, "waits for process")
        assert is_running(site, statement)
        on(site, "a", "systemctl stop colonnade-migrate-web")
        until(lambda: not is_running(site, statement), "the statement goes on")
    with deploying(site, statement, autocommit=True) as deploy:
        assert statement in line_with(deploy, "in the interrupted deploy")
        assert deploy.wait() == 1
    assert "a deploy of web is unfinished" in site.run("status", "-e", "lab", check=False).stdout
    site.run("rollback", "-e", "lab")


def test_a_release_that_is_deployed_again_is_migrated_again(site):
    for _ in range(2):
        with deploying(site, "CREATE TABLE again ()") as deploy:
            line_with(deploy, "migrated on")
            assert deploy.wait() == 0
        site.run("rollback", "-e", "lab")
        in_database(site, "DROP TABLE again")


@pytest.mark.parametrize("variable", ["DATABASE_SESSION_URL", "DATABASE_URL"])
def test_the_statement_of_any_killed_client_ends(site, variable):
    """As when `limit` ends a job: its next run would overlap with it."""
    statement = "SELECT pg_sleep(600)"
    with running(site, "b", "killed", f'print("ready")\nask(new(), "{statement}")', variable):
        until(lambda: is_running(site, statement), "the statement has not begun")
    until(lambda: not is_running(site, statement), "the statement goes on", 120)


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
    assert in_database(site, "SELECT count(*) FROM pg_index WHERE NOT indisvalid") == "0"
