"""`db export`, `db import` and `db copy` on real PostgreSQL: no row is lost, and a mask leaves no real value."""

from __future__ import annotations

import asyncio
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest.mock import AsyncMock

import pytest

from colonnade.components.shared.postgres.paths import IMPORT_DATABASE
from colonnade.errors import UserError
from colonnade.operations.dumps import copy_data, dump_export
from colonnade.operations.dumps import dumps as import_export
from colonnade.operations.dumps.carry_over import carry_runs, carry_sequences
from colonnade.operations.dumps.sources import source_of
from colonnade.operations.sequences.targets import Former
from tests.operations.dumps.postgres_on_loopback import APP, Postgres, wait_until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]
USERS = """CREATE TABLE users (id serial PRIMARY KEY, email text);
    INSERT INTO users (email) SELECT n % 250 || '@real.example' FROM generate_series(1, 500) AS n;"""
MASK = "UPDATE users SET email = id || '@masked.example';"
REAL = "SELECT count(*) FROM {} AS whole_row WHERE whole_row::text ~ '@real'"


def export_and_import(session, tmp_path):
    asyncio.run(import_export.export_database(session, APP, tmp_path / "dump"))
    asyncio.run(import_export.import_database(session, APP, source_of(str(tmp_path / "dump")), yes=True))


def from_primary(session):
    return "".join(line for line in session.logged if line.startswith("reads from the primary"))


def test_a_dump_with_timescaledb_is_refused(session, tmp_path):
    dump = tmp_path / "dump.sql"
    extension = "CREATE EXTENSION IF NOT EXISTS timescaledb WITH SCHEMA public;"
    dump.write_text(f"-- PostgreSQL database dump\n{extension}\n-- PostgreSQL database dump complete\n")
    with pytest.raises(UserError, match="only a superuser can load"):
        asyncio.run(import_export.import_database(session, APP, source_of(str(dump)), yes=True))


def test_a_replica_gives_large_objects_views_and_sequences(session, databases, tmp_path):
    more = """SELECT lo_from_bytea(4711, 'picture'); CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM users;
        CREATE SEQUENCE invoices; ALTER SEQUENCE invoices RESTART 5000"""
    databases.primary.sql(USERS + more, user="web")
    export_and_import(session, tmp_path)
    question = (
        "SELECT encode(lo_get(4711), 'escape'), (TABLE total), nextval('invoices'), nextval('users_id_seq') > 500"
    )
    assert databases.primary.sql(question, user="web") == "picture|500|5000|t"
    assert not from_primary(session)


def test_several_sessions_load_an_archive_whole_or_not_at_all(session, databases, tmp_path):
    more = """CREATE TABLE "drop" AS SELECT id FROM users; ALTER TABLE "drop" ADD FOREIGN KEY (id) REFERENCES users;
        CREATE MATERIALIZED VIEW by_key AS SELECT id, email FROM users GROUP BY id; CREATE INDEX found ON by_key (id);
        COMMENT ON INDEX found IS 'kept'; CREATE POLICY few ON "drop" USING (id < 3);
        ALTER TABLE "drop" ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY"""
    trigger = """CREATE FUNCTION watch() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END';
        CREATE EVENT TRIGGER watch ON sql_drop EXECUTE FUNCTION watch()"""
    databases.primary.sql(USERS + more, user="web")
    databases.primary.sql(trigger)
    export_and_import(session, tmp_path)
    dump = tmp_path / "dump"
    dump.write_bytes(dump.read_bytes()[:-200])
    with pytest.raises(UserError, match="could not be loaded; nothing was changed"):
        asyncio.run(import_export.import_database(session, APP, source_of(str(dump)), yes=True))
    question = """SELECT count(*), (SELECT count(*) FROM by_key), obj_description('found'::regclass),
        (SELECT convalidated FROM pg_constraint WHERE contype = 'f') FROM "drop\""""
    assert databases.primary.sql(question, user="web") == "2|500|kept|t"
    assert any(line.endswith(": event triggers") for line in session.logged)
    assert not databases.primary.shell("find ~postgres -maxdepth 1 -name 'import.*'")


def test_an_import_gives_no_id_out_twice_and_opens_nothing(session, databases, tmp_path):
    closed = """CREATE FUNCTION pay() RETURNS int SECURITY DEFINER RETURN 1; REVOKE ALL ON FUNCTION pay FROM PUBLIC;
        CREATE FUNCTION price() RETURNS int RETURN 1; ALTER DEFAULT PRIVILEGES REVOKE ALL ON FUNCTIONS FROM PUBLIC"""
    databases.primary.sql(USERS + closed, user="web")
    databases.primary.sql("REVOKE ALL ON FUNCTION pg_sleep(float8) FROM PUBLIC")
    asyncio.run(import_export.export_database(session, APP, tmp_path / "dump"))
    databases.primary.sql("SELECT setval('users_id_seq', 900)")

    def import_dump():
        asyncio.run(import_export.import_database(session, APP, source_of(str(tmp_path / "dump")), yes=True))

    import_export.empty_cache.side_effect = [UserError("web", "its Valkey has no primary"), None]
    with pytest.raises(UserError, match="Valkey"):
        import_dump()
    assert databases.primary.sql("SELECT nextval('users_id_seq')", user="web") == "901"
    import_dump()
    assert databases.primary.sql("SELECT nextval('users_id_seq'), pay()", user="web") == "902|1"
    databases.primary.sql("CREATE FUNCTION later() RETURNS int RETURN 1", user="web")
    may_call = "SELECT has_function_privilege('prometheus', '{}()', 'EXECUTE')"
    assert [databases.primary.sql(may_call.format(name)) for name in ("pay", "later", "price")] == ["f", "f", "t"]
    assert any("REVOKE for pg_sleep:" in line for line in session.logged)


@pytest.mark.parametrize("more", ["", "CREATE TABLE colonnade.leases ()"], ids=["the same tables", "a new table"])
def test_an_earlier_state_keeps_the_present_sequences_and_runs_of_jobs(databases, more):
    earlier = "CREATE SEQUENCE down INCREMENT -1; CREATE SEQUENCE gone START 7; CREATE SCHEMA colonnade"
    databases.primary.sql(f"{USERS} {earlier}; CREATE TABLE colonnade.runs AS SELECT 1 AS run", user="web")
    databases.primary.sql(f'CREATE DATABASE "{IMPORT_DATABASE}" TEMPLATE web OWNER web', "postgres")
    later = """SELECT setval('users_id_seq', 900), setval('down', -90); DELETE FROM users;
        DROP SEQUENCE gone; CREATE SEQUENCE new; UPDATE colonnade.runs SET run = 2"""
    databases.primary.sql(f"{later}; {more}", user="web")
    asyncio.run(carry_runs(databases.primary, APP.name))
    asyncio.run(carry_sequences(databases.primary, APP.name, Former.COMPLETE, print))
    question = "SELECT count(*), nextval('users_id_seq'), nextval('down'), nextval('gone'), (TABLE colonnade.runs)"
    answer = databases.primary.sql(f"{question} FROM users", IMPORT_DATABASE, "web")
    databases.primary.sql(f'DROP DATABASE "{IMPORT_DATABASE}"', "postgres")
    assert answer == "500|901|-91|1000007|2"


def test_unlogged_tables_are_exported_and_an_import_warns_of_them(session, databases, tmp_path):
    databases.primary.sql(USERS.replace("TABLE", "UNLOGGED TABLE"), user="web")
    databases.wait_for_replica()
    export_and_import(session, tmp_path)
    assert databases.primary.sql("SELECT count(*), nextval('users_id_seq') FROM users") == "500|501"
    assert "unlogged: public.users" in from_primary(session)
    assert any("a switchover" in line and "public.users" in line for line in session.logged)


def test_a_replica_that_lags_costs_no_row(session, databases, tmp_path):
    databases.replica.sql("SELECT pg_wal_replay_pause()")
    try:
        databases.primary.sql(USERS, user="web")
        asyncio.run(import_export.export_database(session, APP, tmp_path / "dump"))
    finally:
        databases.replica.sql("SELECT pg_wal_replay_resume()")
    assert (
        databases.primary.attempt("pg_restore -f - | grep -c @real", (tmp_path / "dump").read_bytes()).text == "500\n"
    )
    assert "lacks the newest commits" in from_primary(session)


def test_a_replica_is_enough_while_it_hears_from_a_primary_that_cannot_be_reached(
    session, databases, tmp_path, monkeypatch
):
    """As in 0.3.0, but only with all rows."""
    monkeypatch.setattr(import_export, "find_primary", AsyncMock(side_effect=UserError("a", "cannot be reached")))
    primary, replica, dump = databases.primary, databases.replica, tmp_path / "dump"

    def export():
        with ThreadPoolExecutor() as pool:
            exported = pool.submit(asyncio.run, import_export.export_database(session, APP, dump))
            # An idle primary would send its next message after 30 s.
            wait_until(lambda: primary.sql("SELECT txid_current()") and exported.done())
            exported.result()

    replica.sql("SELECT pg_wal_replay_pause()")
    try:
        primary.sql(USERS, user="web")
        with monkeypatch.context() as patch, pytest.raises(UserError, match="may lack the newest commits"):
            patch.setattr(dump_export, "NEXT_MESSAGE", 2 - dump_export.CATCH_UP)
            export()
    finally:
        replica.sql("SELECT pg_wal_replay_resume()")
    export()
    assert primary.attempt("pg_restore -f - | grep -c @real", dump.read_bytes()).text == "500\n"
    dump.unlink()
    primary.sql("CREATE UNLOGGED TABLE cache AS SELECT 1 AS key", user="web")
    with pytest.raises(UserError, match=r"unlogged \(public\.cache\)"):
        export()
    assert not dump.exists()


def test_a_conflict_with_recovery_does_not_end_the_export(session, databases, tmp_path, monkeypatch):
    primary, replica, save = databases.primary, databases.replica, Postgres.save
    large = "CREATE TABLE large AS SELECT md5(n::text) FROM generate_series(1, 50000) AS n"
    primary.sql(USERS + large, user="web")
    databases.wait_for_replica()
    dumps = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'pg_dump' AND query ~ '^COPY'"

    async def read_slowly(postgres, words, target, on_progress):
        if postgres == replica:
            words = f"set -o pipefail; {words} | (until [ -e /tmp/go ]; do sleep 0.1; done; cat)"
        return await save(postgres, words, target, on_progress)

    monkeypatch.setattr(Postgres, "save", read_slowly)
    with ThreadPoolExecutor() as pool:
        exported = pool.submit(export_and_import, session, tmp_path)
        try:
            wait_until(lambda: replica.sql(dumps) == "1")
            primary.sql("ALTER TABLE users ADD name text")
            databases.wait_for_replica()
        finally:
            primary.shell("touch /tmp/go")
        exported.result()
    assert "the export failed on b" in from_primary(session)
    assert primary.sql("SELECT count(*), count(name), (SELECT count(*) FROM large) FROM users") == "500|0|50000"


def test_a_replica_with_unlogged_tables_is_no_source(session, databases):
    databases.primary.sql("CREATE UNLOGGED TABLE cache AS SELECT 1 AS key", user="web")
    databases.wait_for_replica()
    source = source_of(f"postgresql://web@127.0.0.1:{databases.replica.port}/web")
    with pytest.raises(UserError, match=r"is a replica.*public\.cache"):
        asyncio.run(import_export.import_database(session, APP, source, yes=True))


def test_a_dump_that_ends_inside_a_transaction_replaces_nothing(session, databases, tmp_path):
    databases.primary.sql(USERS, user="web")
    (tmp_path / "dump.sql").write_text("BEGIN;\nCREATE TABLE half (id int);\n")
    with pytest.raises(UserError, match="COMMIT is missing") as refused:
        asyncio.run(import_export.import_database(session, APP, source_of(str(tmp_path / "dump.sql")), yes=True))
    assert "nothing was changed" in refused.value.problem
    assert databases.primary.sql("SELECT count(*) FROM users") == "500"


@pytest.fixture
def copy(session, databases, tmp_path, monkeypatch):
    """Creates the users and more, and copies the database with a mask."""
    monkeypatch.chdir(tmp_path)

    def run(sql, mask=MASK):
        databases.primary.sql(USERS + sql, user="web")
        databases.wait_for_replica()
        Path("mask.sql").write_text(mask)
        asyncio.run(copy_data.copy_data(session, session, APP, Path("mask.sql"), yes=True))

    return run


def test_a_mask_reaches_rows_that_a_policy_hides_and_the_policy_stays(copy, databases):
    copy("""ALTER TABLE users ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
        CREATE POLICY tenant ON users USING (id = 1)""")
    assert databases.primary.sql(REAL.format("users")) == "0"
    assert databases.primary.sql("SELECT count(*) FROM users", user="web") == "1"


def test_materialized_views_have_the_masked_values(copy, databases):
    copy("""CREATE MATERIALIZED VIEW emails AS SELECT email FROM users; CREATE VIEW plain AS TABLE emails;
        CREATE MATERIALIZED VIEW again AS TABLE plain""")
    assert [databases.primary.sql(REAL.format(view)) for view in ("emails", "again")] == ["0", "0"]
    assert databases.primary.sql("SELECT count(*) FROM again") == "500"


@pytest.mark.parametrize("mask", [MASK, "TRUNCATE users", "DELETE FROM users"])
def test_statistics_have_no_real_value(copy, databases, mask):
    copy("CREATE INDEX ON users (lower(email)); CREATE STATISTICS pairs (mcv) ON (id % 2), email FROM users", mask)
    assert [databases.primary.sql(REAL.format(view)) for view in ("pg_stats", "pg_stats_ext")] == ["0", "0"]
    analyzed = databases.primary.sql("SELECT count(*) FROM pg_stats WHERE tablename = 'users'")
    assert analyzed == ("2" if mask == MASK else "0")


def test_a_mask_without_its_commit_fails(copy, databases):
    with pytest.raises(UserError, match="COMMIT is missing"):
        copy("", f"BEGIN; {MASK}")
    assert databases.primary.sql("SELECT count(*) FROM pg_database WHERE datname ~ '^colonnade'") == "0"


def test_the_rows_that_a_mask_changed_are_printed_also_those_of_its_triggers(copy, session):
    audit = """CREATE TABLE audit (email text); CREATE TABLE tokens AS SELECT generate_series(1, 3);
        CREATE TABLE untouched AS SELECT 1;
        CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql
            AS 'BEGIN INSERT INTO audit VALUES (OLD.email); RETURN NEW; END';
        CREATE TRIGGER noted AFTER UPDATE ON users FOR EACH ROW EXECUTE FUNCTION note()"""
    copy(audit, "BEGIN; UPDATE users SET email = '' WHERE id > 20; COMMIT; TRUNCATE tokens")
    assert [line for line in session.logged if "mask.sql" in line] == [
        "mask.sql: public.audit had 0 rows: 480 added, 0 unchanged",
        "mask.sql: public.tokens had 3 rows: 3 deleted, 0 unchanged",
        "mask.sql: public.users had 500 rows: 480 changed, 20 unchanged",
    ]


def test_a_mask_that_changes_nothing_is_named(copy, session):
    copy("", f"BEGIN; {MASK} ROLLBACK")
    assert "warning: mask.sql has changed no row" in session.logged
