"""A migration is tried on real rows, and the site notices nothing."""

from __future__ import annotations

import json

import pytest

from tests.lab.backups.queries import ask
from tests.lab.machines import on
from tests.lab.releases import releases, rewritten

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]

MIGRATION = """
import os, socket, psycopg
from urllib.parse import urlsplit
assert socket.socket().connect_ex(("127.0.0.1", urlsplit(os.environ["REDIS_URL"]).port)), "it reaches the cache"
with psycopg.connect(os.environ["DATABASE_URL"], autocommit=True) as connection:
    for statement in {statements!r}:
        connection.execute(statement)
"""
# The running database stands for any other.
FOREIGN_TABLE = """
CREATE EXTENSION postgres_fdw;
CREATE SERVER live FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '/var/run/postgresql', port '5432', dbname 'web');
CREATE USER MAPPING FOR postgres SERVER live;
CREATE FOREIGN TABLE outside (n int) SERVER live OPTIONS (table_name 'twins');
CREATE FUNCTION empty_outside() RETURNS void SECURITY DEFINER LANGUAGE sql AS 'DELETE FROM outside'
"""


def rehearsed(site, *statements, output="text"):
    with rewritten(site.spec.parent.parent / "guestbook/guestbook/migrate.py", MIGRATION.format(statements=statements)):
        return site.run("deploy", "--rehearse", "-e", "lab", "-o", output, check=False)


def live_releases(site):
    return [release["release"] for release in releases(site)["releases"] if release["live_on"]]


def test_a_rehearsal_shows_locks_and_what_fails_only_on_real_rows(site):
    ask(
        site,
        "CREATE TABLE twins AS SELECT 1 AS n FROM generate_series(1, 2); CREATE TABLE quiet (n int)",
        "--app",
        "web",
    )
    before = live_releases(site)

    done = rehearsed(
        site,
        "ALTER TABLE entries ADD COLUMN rehearsed text; SELECT pg_sleep(1)",
        "CREATE INDEX ON twins (n); SELECT pg_sleep(1)",
        "CREATE INDEX CONCURRENTLY ON quiet (n)",
        "CREATE TABLE later (n int); DELETE FROM twins; SELECT pg_sleep(0.1)",
        output="json",
    )
    assert done.returncode == 0, done.stdout + done.stderr
    (result,) = json.loads(done.stdout)["rehearsals"]
    locks = {lock["table"]: (lock["against_reads"], lock["against_writes"]) for lock in result["locks"]}
    assert result["passed"] and result["seconds"] > 2 and locks.keys() == {"entries", "twins"}
    assert min(locks["entries"]) > 0.5 and locks["twins"][0] is None and locks["twins"][1] > 0.5

    failed = rehearsed(site, "CREATE UNIQUE INDEX ON twins (n)")
    assert failed.returncode == 1 and "failed after" in failed.stdout and "is duplicated" in failed.stdout

    ask(site, FOREIGN_TABLE, "--app", "web", "--admin")
    assert ask(site, "SELECT count(*) FROM outside", "--app", "web", "--admin") == "2"
    cut_off = rehearsed(site, "SELECT empty_outside()")
    assert cut_off.returncode == 1 and "Network is unreachable" in cut_off.stdout
    ask(site, "DROP FUNCTION empty_outside; DROP EXTENSION postgres_fdw CASCADE", "--app", "web", "--admin")

    assert ask(site, "SELECT count(*), to_regclass('later') FROM twins", "--app", "web") == "2|"
    assert live_releases(site) == before
    for server in site.session.site.by_name:
        assert on(site, server, "ip netns; ls /var/lib/postgresql | grep rehearsal || true") == ""
    ask(site, "DROP TABLE twins, quiet", "--app", "web")
