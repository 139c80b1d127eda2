"""What the guard of a migration concludes from the messages of a connection."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from colonnade.onhost.programs.app.migration_ledger import Session
from colonnade.onhost.programs.app.migration_relay import Messages

RECORD = 'INSERT INTO "django_migrations" ("app", "name") VALUES (1, 2)'
WRITE = "UPDATE prices SET amount = 1"


def session_after(*steps):
    """A step is a statement and PostgreSQL's answer: the status, after `!` for an error. Without one it still runs."""
    session = Session()
    session.received(b"Z", b"I")
    for statement, answer in steps:
        session.sent(b"Q", f"{statement}\0".encode())
        if answer.startswith("!"):
            session.received(b"E", b"")
        elif statement.startswith("ROLLBACK"):
            session.received(b"C", b"ROLLBACK\0")
        if answer:
            session.received(b"Z", answer[-1].encode())
    return session


def unrecorded(*steps, writers=("backfill", "Odd Name")):
    return session_after(*steps).unrecorded().suspect(writers)


@pytest.mark.parametrize(
    "statement",
    [
        "SELECT version FROM t FOR UPDATE",
        "/* app */ -- note\n select 1;",
        "SET a = 1; SHOW a",
        "WITH t AS (SELECT on_update FROM u) SELECT * FROM t",
        ";",
    ],
)
def test_reads_can_be_repeated(statement):
    assert unrecorded((statement, "I")) == ""


@pytest.mark.parametrize(
    "statement",
    [
        "SELECT 1; TRUNCATE t",
        "SELECT 1 INTO t",
        "SELECT BackFill (1)",
        'SELECT "Odd Name"()',
        "/* /* */ select */ TRUNCATE t",
        "-- a; select\nTRUNCATE t",
        "-- a\rTRUNCATE t --\nselect",
        "COMMIT PREPARED 'a'",
        "EXPLAIN ANALYZE EXECUTE a",
        "CALL a()",
        'INSERT INTO "schema_migrations" ("version", "dirty") VALUES (2, true)',
        f"{RECORD}; {WRITE}",
    ],
)
def test_all_else_counts_as_a_write(statement):
    assert unrecorded((statement, "I")) == statement


def test_without_the_catalogue_a_read_counts_as_a_write():
    assert unrecorded(("SELECT 1", "I"), writers=None) == "SELECT 1"


@pytest.mark.parametrize(
    "steps",
    [
        [("BEGIN", "T"), (WRITE, "T"), ("ALTER TABLE t", "")],
        [(f"BEGIN; {WRITE}", "")],
        [("BEGIN", "T"), (WRITE, "!E"), ("ROLLBACK", "I")],
        [("BEGIN", "T"), (WRITE, "T"), ("ROLLBACK TO SAVEPOINT a", "T")],
        [(WRITE, "I"), (RECORD, "I")],
        [(WRITE, "I"), ("BEGIN", "T"), (WRITE, "T"), (RECORD, "T"), ("COMMIT", "I")],
    ],
)
def test_what_is_open_undone_or_recorded_is_not_repeated(steps):
    assert unrecorded(*steps) == ""


@pytest.mark.parametrize(
    "steps",
    [
        [(WRITE, "")],
        # CREATE INDEX CONCURRENTLY leaves its index when it fails.
        [(WRITE, "!I")],
        [("BEGIN", "T"), (WRITE, "T"), ("COMMIT", "")],
        [("BEGIN", "T"), (WRITE, "T"), ("ALTER TABLE t; /* done */ END", "")],
        [("BEGIN", "T"), (WRITE, "T"), ("COMMIT AND CHAIN", "T"), ("ROLLBACK", "I")],
        [(WRITE, "I"), (RECORD, "")],
        [(WRITE, "I"), (RECORD, "!I")],
        [(WRITE, "I"), ("BEGIN", "T"), (RECORD, "T")],
        [(WRITE, "I"), ("BEGIN", "T"), (RECORD, "T"), ("ROLLBACK", "I")],
        [(WRITE, "I"), ("BEGIN", "T"), (RECORD, "T"), ("ROLLBACK TO SAVEPOINT a", "T"), ("COMMIT", "I")],
        [(WRITE, "I"), ("BEGIN", "T"), (RECORD, "T"), ("COMMIT", "!I")],
        # Alembic's autocommit_block commits the record of one migration with the beginning of the next.
        [("BEGIN", "T"), ("UPDATE alembic_version SET version_num='1'", "T"), (WRITE, "T"), ("COMMIT", "I")],
    ],
)
def test_what_may_have_committed_without_a_record_is(steps):
    assert unrecorded(*steps) == WRITE


def test_a_prepared_statement_counts_each_time_that_it_runs():
    session = session_after()
    session.sent(b"P", f"name\0{WRITE}\0\0\0".encode())
    for _ in range(2):
        assert session.unrecorded().write == ""
        for kind, body in (b"B", b"\0name\0\0\0"), (b"E", b"\0\0\0\0\0"), (b"S", b""):
            session.sent(kind, body)
        session.received(b"Z", b"I")
        assert session.unrecorded().write == WRITE
        session.sent(b"Q", f"{RECORD}\0".encode())
        session.received(b"Z", b"I")


@given(st.lists(st.tuples(st.sampled_from([b"Z", b"D"]), st.binary(max_size=20))), st.integers(1, 30))
def test_messages_are_found_wherever_the_stream_is_cut(sent, size):
    stream = b"".join(kind + (len(body) + 4).to_bytes(4) + body for kind, body in sent)
    messages = Messages(b"Z")
    pieces = (stream[start : start + size] for start in range(0, len(stream), size))
    found = [message for piece in pieces for message in messages.completed_by(piece)]
    assert found == [message for message in sent if message[0] == b"Z"]
