"""`db follow` between real PostgreSQL servers makes both databases equal, or says what differs."""

from __future__ import annotations

import asyncio

import pytest

from colonnade.errors import Exit, UserError
from colonnade.operations.dumps import dumps as import_export
from colonnade.operations.dumps.sources import source_of
from tests.operations.dumps.postgres_on_loopback import APP, Postgres, wait_until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]
OWNER, SUPERUSER = (source_of(f"postgresql://{user}@127.0.0.1:5434/web") for user in ("web", "postgres"))
ORDERS = "CREATE TABLE orders (id serial PRIMARY KEY, total int); INSERT INTO orders (total) VALUES (5), (7);"
FOLLOWS = "SELECT count(*) FROM pg_subscription"


def follow(session, databases, sql="", source=OWNER):
    databases.old.sql(ORDERS + sql, user="web")
    asyncio.run(import_export.follow_database(session, APP, source, yes=True))
    wait_until(lambda: databases.primary.sql("SELECT bool_and(srsubstate = 'r') FROM pg_subscription_rel") == "t")


def finish(session, source=OWNER, **options):
    asyncio.run(import_export.finish_following(session, APP, source, **options))


@pytest.mark.parametrize(
    ("sql", "problem"),
    [
        ("SELECT lo_from_bytea(0, 'picture')", r"large objects \(1\)"),
        ("ALTER TABLE orders ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY", "row security: public.orders"),
        ("CREATE TABLE log (line text)", "without a primary key: (public.)?log"),
    ],
    ids=["large object", "row security", "no key"],
)
def test_what_cannot_become_equal_is_refused_before_anything_is_replaced(session, databases, sql, problem):
    databases.primary.sql("CREATE TABLE kept ()")
    with pytest.raises(UserError, match=problem):
        follow(session, databases, sql)
    assert databases.primary.sql("SELECT count(*) FROM kept") == "0"


def test_unlogged_tables_are_named_before_the_question_and_at_the_end(session, databases):
    warning = "warning: the rows of unlogged tables stay in 127.0.0.1/web: public.cache"
    databases.old.sql("CREATE UNLOGGED TABLE cache AS SELECT 1 AS key", user="web")
    with pytest.raises(UserError, match="confirmation required"):
        asyncio.run(import_export.follow_database(session, APP, OWNER))
    assert warning in session.logged
    follow(session, databases)
    session.logged.clear()
    finish(session)
    assert warning in session.logged


def test_materialized_views_are_filled_as_in_the_old_database(session, databases):
    views = """
        CREATE MATERIALIZED VIEW sums AS SELECT sum(total) FROM orders;
        CREATE FUNCTION read_sum() RETURNS bigint LANGUAGE plpgsql AS 'BEGIN RETURN (TABLE public.sums); END';
        CREATE MATERIALIZED VIEW doubled AS SELECT 2 * read_sum();
        CREATE MATERIALIZED VIEW unused AS SELECT 1 / 0 WITH NO DATA"""
    follow(session, databases, views)
    finish(session)
    assert databases.primary.sql("TABLE sums; TABLE doubled", user="web").split() == ["12", "24"]


def test_sequences_go_on_where_the_old_ones_are(session, databases):
    follow(session, databases, 'CREATE SEQUENCE "Invoices"; CREATE SEQUENCE down INCREMENT -1')
    databases.old.sql("""ALTER SEQUENCE "Invoices" RESTART 5000; SELECT nextval('down'), nextval('down')""")
    finish(session)
    values = """SELECT nextval('orders_id_seq'), nextval('"Invoices"'), nextval('down')"""
    assert databases.primary.sql(values) == databases.old.sql(values) == "3|5000|-3"


def test_partitions_and_children_arrive_and_tables_of_extensions_are_left_out(session, databases):
    databases.old.sql("CREATE EXTENSION citext; CREATE TABLE own (id int); ALTER EXTENSION citext ADD TABLE own")
    tables = """
        CREATE TABLE parts (id int PRIMARY KEY) PARTITION BY RANGE (id); CREATE TABLE rest PARTITION OF parts DEFAULT;
        CREATE TABLE "größe" (PRIMARY KEY (id)) INHERITS (orders); CREATE UNLOGGED TABLE drafts () INHERITS (orders);
        INSERT INTO parts VALUES (1); INSERT INTO "größe" (total) VALUES (1)"""
    follow(session, databases, tables, SUPERUSER)
    finish(session, SUPERUSER)
    assert "nothing is missing of 4 rows" in session.logged


def test_the_old_database_hears_of_a_row_only_when_a_replica_has_it(session, databases):
    follow(session, databases)
    databases.replica.control("stop")
    try:
        end = databases.old.sql("INSERT INTO orders (total) VALUES (9); SELECT pg_current_wal_lsn()")
        confirmed = f"SELECT confirmed_flush_lsn >= '{end}' FROM pg_replication_slots"  # noqa: S608
        waits = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND backend_type ~ 'logical'"
        wait_until(lambda: databases.primary.sql(waits) == "1" or databases.old.sql(confirmed) == "t")
        assert databases.old.sql(confirmed) == "f"
    finally:
        databases.replica.control("start")
    wait_until(lambda: databases.old.sql(confirmed) == "t")


@pytest.mark.parametrize(
    ("side", "sql", "difference"),
    [
        ("primary", "DELETE FROM orders WHERE id = 1", "public.orders: 2 there, 1 here"),
        ("old", "CREATE TABLE later AS SELECT 1", "public.later: the table is missing here"),
        ("old", "ALTER TABLE orders ADD tax int DEFAULT 19", "public.orders: columns are missing here: tax"),
        ("old", "SELECT lo_from_bytea(0, 'picture')", "large objects: 1 there, 0 here"),
    ],
    ids=["row", "table", "column", "large object"],
)
def test_it_does_not_finish_while_data_is_missing(session, databases, side, sql, difference):
    follow(session, databases)
    getattr(databases, side).sql(sql, user="web")
    with pytest.raises(UserError, match="missing here") as refused:
        finish(session)
    assert refused.value.detail == difference
    assert databases.primary.sql(FOLLOWS) == "1"


def test_rows_that_only_this_site_has_need_a_yes_and_keep_their_numbers(session, databases):
    follow(session, databases)
    databases.primary.sql("INSERT INTO orders VALUES (setval('orders_id_seq', 50))")
    with pytest.raises(UserError) as refused:
        finish(session)
    assert refused.value.exit_code == Exit.NEEDS_CONFIRMATION
    assert "warning: more rows here in public.orders: 2 there, 3 here" in session.logged
    finish(session, yes=True)
    assert databases.primary.sql(f"SELECT nextval('orders_id_seq'), ({FOLLOWS})") == "51|0"
    with pytest.raises(UserError, match="follows no database"):
        finish(session)


def test_it_does_not_finish_while_the_old_database_is_written_to(session, databases, monkeypatch):
    follow(session, databases)
    run, old = Postgres.run, databases.old

    async def after_an_update(postgres, words, stdin=b""):
        old.sql("UPDATE orders SET total = total + 1")
        return await run(postgres, words, stdin)

    with monkeypatch.context() as patch:
        patch.setattr(Postgres, "run", after_an_update)
        with pytest.raises(UserError, match="is still written to"):
            finish(session)
    finish(session)
    assert databases.primary.sql("SELECT sum(total) FROM orders") == old.sql("SELECT sum(total) FROM orders")
