"""The SQL that `doctor` and the runbooks advise ends its fault, on a real primary and replica."""

# ruff: noqa: S608

from __future__ import annotations

import asyncio
import subprocess
from contextlib import contextmanager
from functools import partial

import pytest

from colonnade.components.databases.analyze import PROGRAM as ANALYZE
from colonnade.components.databases.readers import WATCH
from colonnade.components.patroni.diagnostics import diagnostics
from colonnade.components.shared.postgres.paths import AS_POSTGRES
from colonnade.components.shared.postgres.psql import PSQL
from colonnade.operations.dumps.copy_data import copy_data
from tests.advice.doctor import Doctor
from tests.advice.runbooks import ADVICE, advised
from tests.daemons.servers import designed_site
from tests.docs.pages import ROOT
from tests.lab.aged_site import add_tables
from tests.lab.sql_access.clients import has_ended
from tests.operations.dumps.conftest import databases, root, running, session
from tests.operations.dumps.postgres_on_loopback import APP, LOCKS, wait_until
from tests.sites import file_of

__all__ = ["databases", "root", "running", "session"]

pytestmark = [pytest.mark.lab, pytest.mark.timeout(400)]
KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl"
KEYS = f'database.readers.bi = {{ ssh_key = "{KEY}", limit = 1 }}'
READER = "web-bi-reader"
CREATE_RUNS = (ROOT / "src/colonnade/onhost/programs/app/create-runs.sql").read_text()
SNAPSHOT = "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1;"
FILL_QUEUE = "CREATE TABLE queue WITH (autovacuum_enabled = off) AS SELECT generate_series(1, 120000) AS n"
# Otherwise a session's counts may arrive after those of the next VACUUM.
FLUSH = "SELECT pg_stat_force_next_flush()"
QUEUE = f"{FILL_QUEUE}; {FLUSH}"
DEAD = "SELECT n_dead_tup FROM pg_stat_all_tables WHERE relid = {}"
LONG_VALUES = """CREATE TABLE documents (id int, body text); ALTER TABLE documents ALTER body SET STORAGE EXTERNAL;
INSERT INTO documents SELECT n, repeat('x', 20000) FROM generate_series(1, 200) AS n;"""


@pytest.fixture(scope="module")
def design(running, tmp_path_factory):
    running.primary.sql(f'CREATE USER "{READER}"')
    # Each test decides when vacuum runs.
    for member in (running.primary, running.replica):
        member.sql("ALTER SYSTEM SET autovacuum_naptime = '1d'; SELECT pg_reload_conf()", "postgres")
    return designed_site(tmp_path_factory.mktemp("site"), "abc", app_keys=KEYS)


@pytest.fixture
def doctor(design, databases):
    return Doctor(design.layout, databases.primary, (databases.replica,))


@pytest.fixture
def primary(databases):
    return databases.primary


@contextmanager
def console(postgres, statements, user="web", database="web"):
    """Yields an open psql that has run the statements."""
    words, pipe = postgres.words(f"psql -AtqX -U {user} -d {database}"), subprocess.PIPE
    with subprocess.Popen(words, stdin=pipe, stdout=pipe, stderr=subprocess.STDOUT, text=True) as psql:
        print(statements, r"\echo ready", file=psql.stdin, flush=True)
        assert "ready\n" in iter(psql.stdout.readline, "")
        yield psql


@pytest.mark.parametrize("sql", sorted({each.sql for each in ADVICE if each.sql and not each.is_step}))
def test_each_query_that_a_runbook_looks_at_runs(running, sql):
    running.primary.sql(f"BEGIN; {CREATE_RUNS}; {sql}; ROLLBACK", "postgres")


def test_sessions_that_a_runbook_ends(primary):
    with console(primary, "BEGIN; SELECT 1;") as idle, console(primary, "") as innocent:
        primary.sql(advised("DatabaseConnectionsFull", "pg_terminate_backend"))
        assert has_ended(idle)
        assert not has_ended(innocent)
    oldest = "SELECT pid FROM pg_stat_activity WHERE usename = 'web' AND xact_start IS NOT NULL"
    with console(primary, SNAPSHOT) as old:
        primary.sql(advised("TransactionOld", "pg_terminate_backend", PID=primary.sql(oldest)))
        assert has_ended(old)
    with console(primary, "") as slow:
        print("SELECT pg_sleep(200);", file=slow.stdin, flush=True)
        wait_until(lambda: primary.sql(oldest))
        primary.sql(advised("QueriesWait", "pg_terminate_backend", PID=primary.sql(oldest)))
        assert has_ended(slow)


def test_the_app_ends_its_prepared_transactions_as_the_runbook_says(primary):
    for name in ("kept", "undone"):
        primary.sql(f"BEGIN; CREATE TABLE {name} (); PREPARE TRANSACTION '{name}'", user="web")
    primary.sql(advised("PreparedTransactionOld", "COMMIT PREPARED", GID="kept"), user="web")
    primary.sql(advised("PreparedTransactionOld", "ROLLBACK PREPARED", GID="undone"), user="web")
    assert primary.sql("TABLE pg_prepared_xacts; SELECT to_regclass('kept'), to_regclass('undone')") == "kept|"


def test_invalid_indexes(doctor, primary):
    primary.sql(
        """CREATE TABLE "Users" (id int, mail text, is_active boolean DEFAULT true);
        INSERT INTO "Users" VALUES (0, 'A@x'), (2, 'a@x'), (3, NULL), (4, NULL);
        INSERT INTO "Users" VALUES (5, 'b@x', false), (6, 'b@x', false);
        CREATE TABLE events (day int) PARTITION BY LIST (day); CREATE TABLE rest PARTITION OF events DEFAULT;
        CREATE INDEX by_day ON ONLY events (day)""",
        user="web",
    )
    unique = 'CREATE UNIQUE INDEX CONCURRENTLY by_mail ON "Users" (lower(mail)) WHERE is_active'
    for failing in (unique, *["REINDEX INDEX CONCURRENTLY by_mail"] * 2):
        assert primary.attempt(f"{PSQL} -U web", failing.encode()).status
    problems = {
        problem.text.split()[1].removeprefix("public."): problem for problem in doctor.problems("invalid indexes")
    }
    assert problems.keys() == {"by_day", "by_mail", "by_mail_ccnew", "by_mail_ccnew1"}

    duplicates = doctor.follow(problems["by_mail"], "HAVING count(*) > 1")
    assert "a@x" in duplicates and "(1 row)" in duplicates
    primary.sql('DELETE FROM "Users" WHERE id = 2')
    doctor.follow(problems["by_mail"], "REINDEX INDEX CONCURRENTLY")
    doctor.follow(problems["by_mail_ccnew"], "DROP INDEX CONCURRENTLY")
    doctor.follow(problems["by_mail_ccnew1"], "DROP INDEX CONCURRENTLY")
    doctor.follow(problems["by_day"], "DROP INDEX ")
    assert doctor.problems("invalid indexes") == []
    assert primary.sql("SELECT count(*) FROM pg_indexes WHERE schemaname = 'public'") == "3"


def test_changed_collations(doctor, primary):
    primary.sql(
        """CREATE SCHEMA "Shop"; CREATE COLLATION "Shop".german (provider = icu, locale = 'de');
        CREATE TABLE names (name text COLLATE "Shop".german PRIMARY KEY);
        UPDATE pg_collation SET collversion = '1' WHERE collname = 'german';
        CREATE DATABASE "Other" TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE 'de';
        UPDATE pg_database SET datcollversion = '1' WHERE datname = 'Other'"""
    )
    of_database, of_column = sorted(doctor.problems("collations"), key=lambda problem: problem.text)
    doctor.follow(of_database, "REINDEX DATABASE", "REFRESH COLLATION VERSION")
    doctor.follow(of_column, "REINDEX DATABASE", "REFRESH VERSION")
    assert doctor.problems("collations") == []
    primary.sql('DROP DATABASE "Other"')


@pytest.mark.parametrize(
    "rows",
    ["CREATE TABLE documents AS SELECT generate_series(1, 100000) AS id;", LONG_VALUES],
    ids=["short rows", "long values"],
)
def test_bloat(doctor, primary, rows):
    from_two_megabytes = ("131072", "256")
    primary.sql(f"{rows} VACUUM ANALYZE documents")
    assert doctor.problems("bloat", from_two_megabytes) == []
    primary.sql(f"DELETE FROM documents WHERE id % 20 > 0; {FLUSH}")
    # VACUUM FULL copies the deleted rows until the replica has reported that it no longer needs them.
    dead = DEAD.format("'documents'::regclass")
    wait_until(lambda: primary.sql(f"VACUUM ANALYZE documents; {dead}") == "0")
    (problem,) = doctor.problems("bloat", from_two_megabytes)
    doctor.follow(problem, "VACUUM (FULL")
    assert doctor.problems("bloat", from_two_megabytes) == []


def test_integer_keys(doctor, primary):
    primary.sql(
        """CREATE TABLE unused (id serial);
        CREATE TABLE young (id serial);
        CREATE TABLE "Orders" (id integer GENERATED BY DEFAULT AS IDENTITY);
        CREATE SEQUENCE wide;
        CREATE TABLE narrow_column (id integer DEFAULT nextval('wide'), shard smallint DEFAULT nextval('wide') % 4);
        CREATE TABLE narrow_sequence (id serial);
        ALTER TABLE narrow_sequence ALTER id TYPE bigint;
        CREATE TABLE parents (id bigserial PRIMARY KEY);
        CREATE TABLE children (parent integer REFERENCES parents);
        SELECT setval('young_id_seq', 1000000000), setval('"Orders_id_seq"', 2147483600), setval('wide', 1200000000),
            setval('narrow_sequence_id_seq', 1200000000), setval('parents_id_seq', 3000000000)"""
    )
    problems = doctor.problems("integer keys")
    days = {problem.text.split()[2].removeprefix("public."): problem.days for problem in problems}
    assert days == {'"Orders".id': 0, "children.parent": 0, "narrow_column.id": None, "narrow_sequence.id": None}
    assert "has 47 of its 2,147,483,647 values left" in problems[0].text
    doctor.follow(problems[0], "ALTER SEQUENCE", "ALTER TABLE")
    for problem in problems[1:]:
        doctor.follow(problem)
    assert doctor.problems("integer keys") == []


def test_7000_tables_are_examined_exported_and_copied(doctor, databases, primary, session, tmp_path):
    add_tables(lambda sql: primary.sql(sql, user="web"))
    primary.sql("INSERT INTO tenant_140.table_50 (value) VALUES (7)", user="web")
    names = [each.name for each in diagnostics(doctor.layout, primary.server) if "psql" in each.command]
    assert {name: doctor.problems(name) for name in names} == {name: [] for name in names}
    with_64_locks = ("::int,", "::int * 0 + 64,")
    (problem,) = doctor.problems("locks for a dump", with_64_locks)
    assert problem.days == 0
    assert problem.hint.startswith(f"max_locks_per_transaction = {LOCKS} ")

    databases.wait_for_replica()
    mask = tmp_path / "mask.sql"
    mask.write_text("UPDATE tenant_140.table_50 SET value = 8")
    asyncio.run(copy_data(session, session, APP, mask, yes=True))
    assert not [line for line in session.logged if line.startswith("reads from the primary")]
    assert primary.sql("SELECT count(*), (SELECT value FROM tenant_140.table_50) FROM pg_sequence") == "7000|8"


def test_statements_that_need_a_session(doctor, primary):
    primary.sql("SET pg_stat_statements.track_utility = on; SET ROLE web; LISTEN jobs")
    (problem,) = (problem for problem in doctor.problems("pooling") if "listens" in problem.text)
    doctor.follow(problem, "pg_stat_statements_reset")
    assert not [problem for problem in doctor.problems("pooling") if "listens" in problem.text]


def empty_queue(primary):
    """Deletes the queue's rows, and vacuums it. Returns how many dead rows are left."""
    primary.sql(f"DELETE FROM queue; {FLUSH}; VACUUM queue")
    return int(primary.sql(DEAD.format("'queue'::regclass")))


def test_dead_rows_that_vacuum_has_not_looked_at(doctor, primary):
    primary.sql(f"{QUEUE}; DELETE FROM queue; {FLUSH}")
    (problem,) = doctor.problems("dead rows")
    doctor.follow(problem, "VACUUM (VERBOSE)")
    assert doctor.problems("dead rows") == []


def test_a_reader_of_another_database_on_a_replica_holds_vacuum_back(doctor, databases, primary):
    primary.sql(QUEUE)
    databases.wait_for_replica()
    with (
        console(databases.replica, SNAPSHOT, READER, "postgres") as reader,
        console(primary, SNAPSHOT, "web", "postgres"),
    ):
        wait_until(lambda: primary.sql("SELECT backend_xmin FROM pg_stat_replication"))
        assert empty_queue(primary) == 120000
        (problem,) = doctor.problems("dead rows")
        assert problem.text.endswith("of the reader bi on b")
        doctor.follow(problem, "pg_terminate_backend")
        assert has_ended(reader)
    wait_until(lambda: not empty_queue(primary))
    assert doctor.problems("dead rows") == []


def test_a_session_holds_vacuum_back(doctor, primary):
    primary.sql(QUEUE)
    with console(primary, SNAPSHOT):
        assert empty_queue(primary) == 120000
        (problem,) = doctor.problems("dead rows")
        assert problem.text.endswith("of web on a")
        doctor.follow(problem, "pg_terminate_backend")
        wait_until(lambda: not empty_queue(primary))


def test_a_prepared_transaction_holds_vacuum_back(doctor, primary):
    primary.sql(f"{QUEUE}; BEGIN; CREATE TABLE forgotten (); PREPARE TRANSACTION 'it''s $HOME'")
    assert empty_queue(primary) == 120000
    (problem,) = doctor.problems("dead rows")
    days_later = ("FROM prepared)", "FROM prepared) - 200000")
    assert [old.hint for old in doctor.problems("open transactions", days_later)] == [problem.hint]
    doctor.follow(problem, "ROLLBACK PREPARED")
    wait_until(lambda: not empty_queue(primary))


def test_the_slot_of_a_lost_replica_holds_vacuum_back(doctor, databases, primary):
    replica = databases.replica
    primary.sql(f"{QUEUE}; SELECT pg_create_physical_replication_slot('stray')")
    replica.sql("ALTER SYSTEM SET primary_slot_name = stray; SELECT pg_reload_conf()", "postgres")
    wait_until(lambda: primary.sql("SELECT xmin FROM pg_replication_slots"))
    replica.sql("ALTER SYSTEM RESET primary_slot_name; SELECT pg_reload_conf()", "postgres")
    wait_until(lambda: doctor.problems("replication slots"))
    assert empty_queue(primary) == 120000

    (problem,) = doctor.problems("dead rows")
    assert problem.text.endswith("because of the replication slot stray")
    assert [slot.hint for slot in doctor.problems("replication slots")] == [problem.hint]
    doctor.follow(problem, "pg_drop_replication_slot")
    wait_until(lambda: not empty_queue(primary))
    assert doctor.problems("replication slots") == []


def test_a_temporary_table_keeps_old_transaction_ids(doctor, primary):
    """Its age is set in the catalog: tests/operations/dumps/test_vacuum_alerts.py skips real transaction IDs."""
    old = "(pg_current_xact_id()::text::bigint + (1::bigint << 32) - 600000000)::text::xid"
    with console(primary, "CREATE TEMPORARY TABLE scratch (n int);"):
        primary.sql(f"UPDATE pg_class SET relfrozenxid = {old} WHERE relname = 'scratch'")
        primary.sql(f"UPDATE pg_database SET datfrozenxid = {old} WHERE datname = 'web'")
        primary.shell(advised("WraparoundNear", "vacuumdb"))
        (problem,) = doctor.problems("transaction wraparound")
        assert "a temporary table of process" in problem.text
        doctor.follow(problem, "pg_terminate_backend")
    wait_until(lambda: not primary.sql("SELECT 1 FROM pg_class WHERE relname = 'scratch'"))
    for problem in doctor.problems("transaction wraparound"):
        doctor.follow(problem, "vacuumdb --all --freeze")
    assert doctor.problems("transaction wraparound") == []


def test_a_readers_limit_ends_a_loop_that_commits(design, databases):
    replica = databases.replica
    watch = file_of(design, "b", WATCH).encode()
    with console(replica, "SET statement_timeout = 0;", READER) as reader:
        loop = "DO $$ BEGIN FOR n IN 1..600 LOOP PERFORM pg_sleep(0.1); COMMIT; END LOOP; END $$;"
        print(loop, file=reader.stdin, flush=True)
        assert "its query has passed its limit" in replica.shell(f"{AS_POSTGRES} psql -AtqX", watch.decode())
        assert has_ended(reader)


def test_dead_rows_are_counted_anew_after_a_promotion(databases, primary):
    """The replica is a primary afterwards, so no later test can use it."""
    replica, analyze = databases.replica, f"{AS_POSTGRES} {ANALYZE} 2>&1"
    primary.sql(f"{LONG_VALUES} CREATE TABLE notes AS SELECT generate_series(1, 50000) AS n; {QUEUE}; VACUUM ANALYZE")
    primary.sql("DELETE FROM notes WHERE n % 3 = 0; DELETE FROM documents WHERE id > 100; CREATE TABLE small (n int)")
    assert "public." not in primary.shell(analyze)
    databases.wait_for_replica()
    assert replica.shell(analyze) == ""
    replica.control("promote")
    notes, live_values = DEAD.format("'notes'::regclass"), "SELECT reltuples FROM pg_class WHERE oid = {}"
    toast = "(SELECT reltoastrelid FROM pg_class WHERE relname = 'documents')"
    assert (replica.sql(notes), replica.sql(live_values.format(toast))) == ("0", "2200")

    # A slow ANALYZE gives way to a migration, and is repeated in the next round.
    slow = "CREATE FUNCTION slow(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS"
    replica.sql(f"{slow} 'BEGIN RETURN $1; END'; CREATE INDEX slowly ON notes (slow(n))")
    replica.sql(f"{slow.replace('CREATE', 'CREATE OR REPLACE')} 'BEGIN PERFORM pg_sleep(200); RETURN $1; END'")
    with subprocess.Popen(replica.words(analyze), stdout=subprocess.PIPE, text=True) as first_round:
        wait_until(lambda: replica.sql("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'"))
        replica.sql("SET lock_timeout = '100s'; DROP INDEX slowly")
        assert "canceling statement" in first_round.communicate(timeout=100)[0]
    assert "public.notes" in replica.shell(analyze)
    assert replica.sql(notes) == "16666"
    assert float(replica.sql(live_values.format(toast))) == pytest.approx(1100, rel=0.1)
    assert replica.sql("SELECT relname FROM pg_stat_user_tables WHERE last_analyze IS NOT NULL") == "notes"
    assert "public." not in replica.shell(analyze)


def test_multixact_members(design, running):
    postgres = running.old
    doctor, sql = Doctor(design.layout, postgres), partial(postgres.sql, database="postgres")
    multixact = """CREATE TABLE shared AS SELECT 1 AS n;
        BEGIN; SELECT FROM shared FOR KEY SHARE; SAVEPOINT inner_one; SELECT FROM shared FOR UPDATE; COMMIT;
        DROP TABLE shared;"""
    # Without this transaction, autovacuum would free the members at once.
    sql("CREATE TABLE held AS SELECT 1 AS n; BEGIN; UPDATE held SET n = 2; PREPARE TRANSACTION 'held'")
    sql(f"{multixact * 2} ALTER SYSTEM SET autovacuum_naptime = '1s'")
    postgres.control("stop")
    # 3.6 billion members later. A file has 52,352 members.
    files, folder = 68_800, f"{postgres.data}/pg_multixact/members"
    postgres.shell(f"cd {folder} && seq {files} | xargs printf '%04X\\n' | {AS_POSTGRES} xargs touch")
    postgres.shell(f"{AS_POSTGRES} truncate -s 256K {folder}/{files:04X}")
    postgres.shell(f"{AS_POSTGRES} pg_resetwal -O {files * 52352 + 1} {postgres.data}")
    postgres.control("start")
    sql(multixact * 2)

    (problem,) = doctor.problems("transaction wraparound")
    assert (problem.text.partition(": ")[2], problem.days) == ("84% are used", 0)
    (held,) = doctor.problems("transaction wraparound", ("FROM prepared)", "FROM prepared) - 4000"))
    doctor.follow(held, "ROLLBACK PREPARED")
    doctor.follow(problem, "vacuumdb --all --freeze")
    wait_until(lambda: not doctor.problems("transaction wraparound"))
