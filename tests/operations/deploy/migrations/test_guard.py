"""The guard cancels a migration only if a second run repeats nothing, and ends in PostgreSQL what has ended."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest
import uv

from colonnade.operations.deploy.migrations.migration_reports import may_repeat
from tests.golden.test_accepted import root  # noqa: F401 - a fixture
from tests.operations.deploy.migrations.database import APPS, running_database

pytestmark = pytest.mark.lab

PROJECTS = Path(__file__).with_name("projects")
PACKAGES = (
    "django==5.2.9",
    "psycopg[binary]==3.3.11",
    "alembic==1.20.1",
    "sqlalchemy==2.1.10",
    "psycopg2-binary==2.9.13",
)
COMMANDS = {
    "django": [sys.executable, "-m", "django", "migrate", "--settings=settings"],
    "rails": ["ruby", "migrate.rb"],
    "alembic": [sys.executable, "-m", "alembic", "upgrade", "head"],
}
"""Each project has two migrations. The first multiplies `prices` in three batches, the second alters `entries`."""
TABLES = """
CREATE TABLE prices (id int PRIMARY KEY, amount int);
INSERT INTO prices SELECT generate_series(1, 30), 5;
CREATE TABLE entries (id int);
CREATE FUNCTION to_cents() RETURNS int LANGUAGE sql AS 'UPDATE prices SET amount = amount * 100; SELECT 1';
CREATE VIEW in_cents AS SELECT to_cents();
"""
AMOUNTS = "SELECT DISTINCT amount FROM prices"
CENTS, ALTER = "UPDATE prices SET amount = amount * 100", "ALTER TABLE entries ADD COLUMN note text"
SCRIPT = f"""
import psycopg
def connect(): return psycopg.connect(autocommit=True)
CENTS, ALTER, connection = {CENTS!r}, {ALTER!r}, connect()
def alter(**options):
    with connection.transaction(): connection.execute(ALTER, **options)
"""


@pytest.fixture(scope="module")
def tools(tmp_path_factory):
    folder = tmp_path_factory.mktemp("tools")
    install = [uv.find_uv_bin(), "pip", "install", "--quiet", f"--python={sys.executable}", f"--target={folder}"]
    subprocess.run([*install, *PACKAGES], check=True)
    return folder


@pytest.fixture(scope="module")
def postgres(root, tmp_path_factory):  # noqa: F811
    with running_database(root, tmp_path_factory.mktemp("pg")) as database:
        yield database


@pytest.fixture
def database(postgres):
    admin = postgres.connect("postgres")
    for app in APPS:
        admin.run(f"DROP DATABASE IF EXISTS {app} (FORCE)")
        admin.run(f"CREATE DATABASE {app} OWNER {app}")
        postgres.connect(app).run(TABLES)
    return postgres


def script(code):
    return [sys.executable, "-c", SCRIPT + code]


def open_report(database, app="web"):
    report = database.connect(app)
    report.run("BEGIN; SELECT count(*) AS monthly_report FROM entries")
    return report


def queue_visitor(database, statement="SELECT * FROM entries", app="web"):
    database.await_lock_wait(app)
    return database.connect(app).start(statement)


@pytest.mark.parametrize("framework", COMMANDS)
def test_a_migration_that_has_committed_a_batch_keeps_waiting(database, tools, framework):
    holder = database.connect()
    holder.run("BEGIN; SELECT * FROM prices WHERE id = 30 FOR UPDATE")
    with database.migrating(COMMANDS[framework], tools, PROJECTS / framework) as run:
        visitor = queue_visitor(database, "UPDATE prices SET amount = amount WHERE id = 21")
        decision = run.decision()
        holder.run("COMMIT")
        assert run.finish() == 0
    visitor.result(60)
    assert holder.column(AMOUNTS) == [500]
    assert decision["held_up"] == ["UPDATE prices SET amount = amount WHERE id = 21"]
    assert [blocker["pid"] for blocker in decision["blockers"]] == [holder.connection.get_server_pid()]


@pytest.mark.parametrize("framework", COMMANDS)
def test_after_a_recorded_migration_the_next_one_gives_way_and_runs_again(database, tools, framework):
    report = open_report(database)
    # The first run applies a migration before it waits, and the second does not.
    for _ in range(2):
        with database.migrating(COMMANDS[framework], tools, PROJECTS / framework) as run:
            visitor = queue_visitor(database)
            assert run.decision()["event"] == "cancelled"
            visitor.result(60)
            assert run.finish() != 0
            assert may_repeat(run.reports)
    report.run("COMMIT")
    with database.migrating(COMMANDS[framework], tools, PROJECTS / framework) as run:
        assert run.finish() == 0
    assert report.column(AMOUNTS) == [500]
    assert report.column("SELECT count(note) FROM entries") == [0]


@pytest.mark.parametrize(
    ("code", "named"),
    [
        ("connection.execute(CENTS); alter()", CENTS),
        ("other = connect(); other.execute(CENTS); other.close(); alter()", CENTS),
        ("other = connect(); other.execute(CENTS, prepare=True); alter(binary=True)", CENTS),
        ("connection.execute('SELECT to_cents()'); alter()", "SELECT to_cents()"),
        ("connection.execute('SELECT * FROM in_cents'); alter()", "in_cents"),
        ("connection.execute(f'WITH changed AS ({CENTS}) SELECT 1'); alter()", "WITH changed"),
        ("connection.execute(f'BEGIN; {CENTS}; COMMIT; BEGIN; {ALTER}'); connection.commit()", CENTS),
        ("connection.execute(f'DO $$ BEGIN {CENTS}; COMMIT; {ALTER}; END $$')", "DO $$"),
        ("with connection.pipeline(): connection.execute(CENTS); connection.commit(); alter()", CENTS),
    ],
)
def test_no_way_to_commit_escapes_the_guard(database, tools, code, named):
    report = open_report(database)
    with database.migrating(script(code), tools) as run:
        queue_visitor(database)
        assert named in run.decision().get("unrecorded", "")
        report.run("COMMIT")
        assert run.finish() == 0
    assert report.column(AMOUNTS) == [500]


@pytest.mark.parametrize(
    "code",
    [
        "with connection.transaction(): connection.execute(CENTS); alter()",
        "with connection.transaction(force_rollback=True): connection.execute(CENTS)\nalter(binary=True)",
        # A tool that ignores the error cannot go on.
        "try: alter()\nexcept psycopg.Error: connect().execute(CENTS)",
        "other = psycopg.connect(); other.execute(CENTS)\ntry: alter()\nexcept psycopg.Error: other.commit()",
    ],
)
def test_a_cancelled_run_leaves_nothing(database, tools, code):
    report = open_report(database)
    with database.migrating(script(code), tools) as run:
        visitor = queue_visitor(database)
        assert run.decision()["event"] == "cancelled"
        visitor.result(60)
        assert run.finish() != 0
        assert may_repeat(run.reports)
    assert report.column(AMOUNTS) == [5]


def test_each_app_has_a_guard_of_its_own(database, tools):
    reports = [open_report(database, app) for app in APPS]
    with (
        database.migrating(script("alter()"), tools, app="web") as clean,
        database.migrating(script("connection.execute(CENTS); alter()"), tools, app="shop") as half_done,
    ):
        for app in APPS:
            queue_visitor(database, app=app)
        assert clean.decision()["event"] == "cancelled"
        assert clean.finish() != 0
        assert half_done.decision()["event"] == "waits"
        reports[1].run("COMMIT")
        assert half_done.finish() == 0


def test_a_killed_migration_is_ended_in_postgresql(database, tools):
    """Otherwise its statement would hold visitors up, and commit when it gets its lock."""
    report = open_report(database)
    with database.migrating(script("connection.execute(ALTER)"), tools) as run:
        visitor = queue_visitor(database)
        run.tool.kill()
        run.finish()
        assert run.reports[-1] == {"event": "ended", "unrecorded": ALTER, "is_over": True}
    visitor.result(60)
    report.run("COMMIT")
    assert report.column("SELECT count(*) FROM information_schema.columns WHERE column_name = 'note'") == [0]


def test_large_messages_pass_unchanged(database, tools):
    code = """
text = "".join(map(str, range(1_000_000)))
assert connection.execute("SELECT %s::text", [text]).fetchone() == (text,)
with connection.cursor().copy("COPY entries FROM STDIN") as copy:
    for number in range(200_000): copy.write_row([number])
assert connection.execute("SELECT id FROM entries ORDER BY id").fetchall() == [(n,) for n in range(200_000)]
"""
    with database.migrating(script(code), tools) as run:
        assert run.finish() == 0
        assert not may_repeat(run.reports)


@pytest.fixture
def only_worker(database):
    """Takes the last of the app's connections."""
    admin, worker = database.connect("postgres"), database.connect()
    admin.run("ALTER ROLE web CONNECTION LIMIT 1")
    yield worker
    admin.run("ALTER ROLE web CONNECTION LIMIT -1; ALTER ROLE web RESET ALL")


@pytest.mark.parametrize("framework", COMMANDS)
def test_without_a_free_connection_a_migration_uses_the_reserve(database, tools, only_worker, framework):
    only_worker.run("ALTER ROLE web SET statement_timeout = '1min'")
    with database.migrating(COMMANDS[framework], tools, PROJECTS / framework) as run:
        assert run.finish() == 0
    assert only_worker.column(AMOUNTS) == [500]
    assert only_worker.column("SELECT DISTINCT tableowner FROM pg_tables WHERE schemaname = 'public'") == ["web"]


def test_a_role_with_its_own_search_path_has_no_reserve(database, tools, only_worker):
    only_worker.run("ALTER ROLE web SET search_path = tenant")
    with database.migrating(script("connection.execute(CENTS)"), tools) as run:
        assert run.finish() == 1
    assert only_worker.column(AMOUNTS) == [5]
