"""Runs on a server: prints as JSON what programs see of PostgreSQL at DATABASE_URL."""

import json
import os
import select
import threading

import psycopg2


def new(**parameters):
    connection = psycopg2.connect(os.environ["DATABASE_URL"], **parameters)
    connection.autocommit = True
    return connection


def ask(connection, statement):
    """The rows, or the SQLSTATE."""
    cursor = connection.cursor()
    try:
        cursor.execute(statement)
    except psycopg2.Error as error:
        return error.pgcode
    return cursor.fetchall() if cursor.description else None


def advisory_locks(a, b):
    ask(a, "SELECT pg_advisory_lock(7)")
    return ask(b, "SELECT pg_try_advisory_lock(7)"), ask(a, "SELECT pg_advisory_unlock(7)")


def listen(a, b):
    ask(a, "LISTEN jobs")
    ask(b, "NOTIFY jobs, 'x'")
    select.select([a], [], [], 5)
    a.poll()
    return [notification.payload for notification in a.notifies]


def settings(a, b):
    ask(a, "SET search_path = tenant")
    seen = ask(b, "SHOW search_path"), ask(a, "SHOW search_path")
    ask(a, "RESET search_path")
    return seen


def temporary_tables(a, b):
    ask(a, "CREATE TEMPORARY TABLE mine AS SELECT 1")
    seen = ask(b, "TABLE mine"), ask(a, "TABLE mine")
    ask(a, "DROP TABLE mine")
    return seen


def held_cursors(a, b):
    ask(a, "DECLARE held CURSOR WITH HOLD FOR SELECT generate_series(1, 3)")
    return ask(b, "FETCH held"), ask(a, "FETCH held"), ask(a, "CLOSE held")


def prepared_statements(a, b):
    ask(a, "PREPARE twice(int) AS SELECT 2 * $1")
    return ask(b, "EXECUTE twice(2)"), ask(a, "EXECUTE twice(2)"), ask(a, "DEALLOCATE twice")


def cancelling(a, b):
    threading.Timer(1, a.cancel).start()
    return ask(a, "SELECT pg_sleep(20)"), ask(a, "SELECT 1")


def startup_options(a, b):
    try:
        limited = new(options="-c statement_timeout=1s -c search_path=a,b", application_name="größe")
    except psycopg2.OperationalError:
        return "refused"
    return [ask(limited, text) for text in ("SELECT pg_sleep(20)", "SHOW search_path", "SHOW application_name")]


def idle_transactions(a, b):
    return ask(a, "SHOW idle_in_transaction_session_timeout")


def large_messages(a, b):
    return len(ask(a, f"SELECT '{'x' * 3_000_000}'")[0][0])


ALL = (
    advisory_locks, listen, settings, temporary_tables, held_cursors, prepared_statements, cancelling, startup_options,
    idle_transactions, large_messages,
)  # fmt: skip

if __name__ == "__main__":
    print(json.dumps({behaviour.__name__: behaviour(new(), new()) for behaviour in ALL}))
