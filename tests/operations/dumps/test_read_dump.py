"""What the filter takes out of a dump, and what it must not touch."""

from __future__ import annotations

from pathlib import Path

import pytest

from colonnade.onhost.programs.databases.read_dump import Refused, filtered, head

HEROKU = Path(__file__).with_name("heroku.sql").read_bytes()


def passed(sql: bytes, missed: set[str] | None = None) -> bytes:
    return b"".join(filtered(sql.splitlines(keepends=True), set() if missed is None else missed))[:-1]


def test_the_head_has_extensions_and_locale() -> None:
    extensions = {"citext": "heroku_ext", "pg_stat_statements": "heroku_ext"}
    assert head(HEROKU.splitlines(keepends=True)) == {"extensions": extensions, "locale": "en_US.UTF-8"}
    icu = b"CREATE DATABASE a LOCALE_PROVIDER = icu LOCALE = 'C' ICU_LOCALE = 'de';"
    assert head([icu, b'create extension "uuid-ossp";']) == {"extensions": {"uuid-ossp": "public"}, "locale": "de"}


@pytest.mark.parametrize("newline", [b"\n", b"\r\n"])
def test_the_old_server_is_left_out_and_lines_keep_their_numbers(newline: bytes) -> None:
    missed, dump = set[str](), HEROKU.replace(b"\n", newline)
    lines = passed(dump, missed).splitlines()
    for word in (b"heroku_admin", b"reporting", b"d41k", b"restrict", b"later_version", b"_stats", b"COMMENT", b"fast"):
        assert word in dump and word not in b"".join(lines)
    kept = [b"ALTER TABLE users OWNER TO u8f2k;", b"GRANT ALL ON users TO u8f2k;\tada@example.com"]
    assert [line for line in lines if b"u8f2k" in line] == kept
    assert lines.index(kept[1]) == dump.splitlines().index(kept[1])
    assert missed == {"event triggers"}


@pytest.mark.parametrize(
    "sql",
    [
        b"INSERT INTO a VALUES ('it''s;\nGRANT a TO b;\n\\connect c\n');",
        b"INSERT INTO a VALUES (E'\\';\nGRANT a TO b;', 'c:\\');\nSELECT 1;",
        b"SET standard_conforming_strings = off; SELECT '\\'; GRANT a TO b;';",
        b'CREATE TABLE "a;\nGRANT a TO b;" (price$usd$ int); SELECT 1;',
        b"/* /* ; */ GRANT a TO b; */ SELECT -- it's\n1 /* ' */;",
        b"CREATE FUNCTION f() RETURNS int BEGIN ATOMIC SELECT 1; SELECT $1; END;",
        b"CREATE TABLE a (); ALTER TABLE a DROP COLUMN b; DROP TABLE a;",
        b"ALTER TABLE a ADD b int, OWNER TO web;",
        b"CREATE USER MAPPING FOR web SERVER other;",
        b"SET search_path = shop; SET hnsw.ef_search = 9; SET TIME ZONE 'UTC';",
        b"COPY a FROM stdin;\n\\\\.\n-- PostgreSQL database dump\n\xff'\n\\.\n",
    ],
)
def test_text_bodies_and_rows_stay_as_they_are(sql: bytes) -> None:
    assert passed(sql + b"\nGRANT x TO y;") == sql + b"\n"


def test_what_cleans_the_old_database_is_left_out() -> None:
    cleaning = b"ALTER TABLE ONLY a DROP CONSTRAINT b;DROP TABLE a;DROP SCHEMA public;"
    assert passed(cleaning + b"CREATE SCHEMA public;") == b"CREATE SCHEMA IF NOT EXISTS public;"


def test_a_dump_is_refused_wherever_it_is_cut() -> None:
    for length in range(HEROKU.index(b"dump complete") + len(b"dump complet")):
        with pytest.raises(Refused):
            passed(HEROKU[:length])


@pytest.mark.parametrize(
    ("sql", "problem"),
    [
        (b"-- PostgreSQL database cluster dump\nSELECT 1;", "pg_dumpall"),
        (b"\\i more.sql\n", r"psql command \\i"),
        (b"SELECT 1 \\gexec\n", "psql command inside"),
        (b"COPY a FROM stdin;\n1\n", "ends early"),
        (b"DELETE FROM a", "ends early"),
    ],
)
def test_what_is_no_dump_of_one_database(sql: bytes, problem: str) -> None:
    with pytest.raises(Refused, match=problem):
        passed(sql)


def test_what_was_closed_to_all_roles_stays_closed() -> None:
    closed = b"REVOKE ALL ON FUNCTION public.pay(amount integer)\nFROM PUBLIC;"
    assert closed in passed(closed) and passed(closed).count(b"\n") == 1
    later = b"REVOKE ALL ON FUNCTIONS FROM PUBLIC;"
    assert passed(b'ALTER DEFAULT PRIVILEGES FOR ROLE "old app" ' + later) == b"ALTER DEFAULT PRIVILEGES " + later


@pytest.mark.parametrize(
    ("sql", "warnings"),
    [
        (b"REVOKE CONNECT ON DATABASE old FROM PUBLIC;", 0),
        (b"REVOKE ALL ON FUNCTION pg_catalog.pg_try_advisory_xact_lock(bigint) FROM PUBLIC;", 0),
        (b"GRANT ALL ON FUNCTION public.pay() TO PUBLIC;", 0),
        (b"REVOKE ALL ON TABLE public.audit FROM u8f2k;", 1),
        (b"SECURITY LABEL FOR anon ON COLUMN users.email IS 'MASKED WITH VALUE NULL';", 1),
    ],
)
def test_other_privileges_are_left_out_and_a_lost_protection_is_named(sql: bytes, warnings: int) -> None:
    missed = set[str]()
    assert (passed(sql, missed), len(missed)) == (b"", warnings)
