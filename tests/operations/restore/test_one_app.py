"""`restore --app` and `db export --beside` with the real PostgreSQL and pgBackRest. The app's units are left out."""

# ruff: noqa: S608

from __future__ import annotations

import asyncio
import re
import subprocess
from contextlib import nullcontext
from datetime import UTC, datetime
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from colonnade.components.databases.api import APPLY
from colonnade.components.shared.postgres.paths import AS_POSTGRES
from colonnade.errors import UserError
from colonnade.lab.host import environment
from colonnade.onhost.steps.kept_data import kept_sequences
from colonnade.operations.dumps import room
from colonnade.operations.opening.unfinished_restore import app_restore_mark
from colonnade.operations.restore import beside, one_app
from colonnade.operations.restore.replace_database import DatabaseReplacement
from colonnade.operations.restore.restore import RestoreRequest
from colonnade.operations.sequences.stopped_database import advance_counters
from colonnade.operations.sequences.targets import Former
from colonnade.remote import agent
from colonnade.remote.connection import Remote, Result
from colonnade.remote.fleet import Fleet
from tests.daemons.servers import designed_site
from tests.daemons.test_replacement import exchange
from tests.lab.aged_site import add_tables
from tests.operations.dumps.postgres_on_loopback import Postgres
from tests.operations.restore import test_programs
from tests.operations.restore.test_programs import container, root, server
from tests.postgres_paths import BIN

__all__ = ["container", "root", "server"]

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
AS_APP = "\\connect web web\n"
AS_SUPERUSER = "\\connect web\n"
AWKWARD = Path(__file__).with_name("awkward.sql").read_text()
OTHER_OWNERS = Path(__file__).with_name("other_owners.sql").read_text()
ALL_ROWS = """
SELECT format('SELECT %L, array_agg(r::text ORDER BY r::text) FROM ONLY %1$s AS r', oid::regclass) FROM pg_class
WHERE relkind IN ('r', 'm') AND relispopulated AND oid >= 16384
    AND oid NOT IN (SELECT objid FROM pg_depend WHERE deptype = 'e') ORDER BY relname \\gexec
SELECT oid::regclass::text FROM pg_class WHERE NOT relispopulated ORDER BY 1;
"""


class OnServer(Remote):
    """Its `connection` is the server."""

    feed, save = Postgres.feed, Postgres.save

    async def run(self, words, stdin=b""):
        command = ["nsenter", "--all", f"--target={self.connection.init}", "sh", "-c", words]
        done = await asyncio.to_thread(subprocess.run, command, input=stdin, capture_output=True, env=environment())
        return Result(done.returncode, done.stdout, done.stderr)

    async def stream(self, words, stdin, receive):
        result = await self.run(words, stdin)
        for line in result.output.splitlines():
            receive(line)
        return result.status, result.errors


@pytest.fixture
def session(server, tmp_path, monkeypatch):
    return open_session(server, tmp_path, monkeypatch)


def open_session(server, tmp_path, monkeypatch, app_keys=""):
    layout, logged = designed_site(tmp_path, "a", app_keys=app_keys).layout, []
    remote = OnServer(layout.site.servers[0], server, sudo=False)
    monkeypatch.setattr(agent, "exchange", exchange)
    for module, name in ((one_app, "open_operation"), (beside, "open_fleet")):
        monkeypatch.setattr(module, name, lambda *_, **__: nullcontext(Fleet({"a": remote})))
    for module, name in ((one_app, "find_primary"), (beside, "find_primary"), (beside, "find_replica")):
        monkeypatch.setattr(module, name, AsyncMock(return_value=remote))
    for name in ("show_page", "hide_page", "clear_stale"):
        monkeypatch.setattr(one_app, name, AsyncMock(return_value=[]))
    return SimpleNamespace(site=layout.site, layout=lambda: layout, visitor_cas="", log=logged.append, logged=logged)


def restore(session, moment):
    asyncio.run(one_app.restore_app(session, session.site.apps[0], moment, RestoreRequest(moment), yes=True))


def test_one_app_goes_back_and_forth_while_its_numbers_and_other_databases_stay(server, session, tmp_path):
    before_the_app = datetime.now(UTC)
    server.run(APPLY)
    server.ask(f"{AS_APP}CREATE TABLE invoices (id serial); CREATE TABLE other (); INSERT INTO invoices DEFAULT VALUES")
    moment = datetime.now(UTC)
    server.ask(f"{AS_APP}TRUNCATE invoices; SELECT setval('invoices_id_seq', 500); INSERT INTO invoices DEFAULT VALUES")
    server.write(1)

    with pytest.raises(UserError, match='database "web" does not exist'):
        restore(session, before_the_app)
    one_app.show_page.assert_not_called()

    restore(session, moment)
    assert server.ask(f"{AS_APP}TABLE invoices; SELECT nextval('invoices_id_seq')").split() == ["1", "502"]
    assert server.rows() == [1]
    one_app.clear_stale.assert_called_once()
    server.run(f"[ ! -e {app_restore_mark('web')} ]; [ ! -e /var/lib/postgresql/beside ]")

    (undo,) = re.findall(r'state before: colonnade restore --to "(.*)" --app web', "\n".join(session.logged))
    asyncio.run(beside.restore_beside(session, datetime.fromisoformat(undo)))
    app, dump = session.site.apps[0], tmp_path / "dump"
    with pytest.raises(UserError, match="has no table mistyped"):
        asyncio.run(beside.export_beside(session, app, ["invoices", "mistyped"], dump))
    asyncio.run(beside.export_beside(session, app, ["invoices"], dump))
    server.ask(f"{AS_APP}DROP TABLE invoices")
    load = "pg_restore -1 -O -f - | psql -U web -v ON_ERROR_STOP=1"
    asyncio.run(OnServer(session.site.servers[0], server, sudo=False).require(load, "failed", dump.read_bytes()))
    assert server.ask(f"{AS_APP}TABLE invoices") == "501"


def test_a_whole_database_goes_back_while_its_numbers_do_not(server, session):
    """The steps of `restore`, `restore --from-nothing`, `recover` and `take-over --lost` while Patroni is stopped."""
    server.run(APPLY)
    tables = """CREATE TABLE users (id serial PRIMARY KEY);
        CREATE TABLE dropped (id bigint GENERATED ALWAYS AS IDENTITY);
        CREATE TABLE kinds (id serial PRIMARY KEY); CREATE TABLE things (kind smallint REFERENCES kinds);
        ALTER DATABASE web SET default_transaction_read_only = on"""
    server.ask(AS_APP + tables)
    moment, writes = datetime.now(UTC), f"{AS_APP}SET default_transaction_read_only = off;\n"
    # A recovery stops at this commit, before the WAL of the sequence.
    server.write(1)
    server.ask(f"{writes}INSERT INTO users SELECT FROM generate_series(1, 50); ALTER TABLE dropped DROP id")
    server.archive()
    layout, remote = session.layout(), OnServer(session.site.servers[0], server, sudo=False)
    replacement = DatabaseReplacement(layout, Fleet({"a": remote}), "a", session.log)

    def next_ids(knowledge):
        former = asyncio.run(agent.ask(remote, kept_sequences))
        asyncio.run(advance_counters(layout, remote, former, knowledge, session.log))
        server.start()
        ids = server.ask(f"{writes}SELECT nextval('users_id_seq'), nextval('dropped_id_seq'), nextval('kinds_id_seq')")
        server.stop()
        return ids

    server.stop()
    # An interrupted restore is repeated, and then has the values from before its first attempt.
    for _ in range(2):
        asyncio.run(replacement._keep_sequences(remote))
        test_programs.restore(server, moment)
    assert next_ids(Former.COMPLETE) == "51|1000001|1"
    assert next_ids(Former.PARTIAL) == "1000052|2000003|3278"


def contents(server):
    """Returns the definitions, privileges and settings of the app's database, and the rows that it stores."""
    dump = server.run(f"{AS_POSTGRES} pg_dump --create --restrict-key=same web").stdout
    # A sequence comes back up to 32 values ahead, as after a crash.
    lines = [line for line in dump.splitlines() if "pg_catalog.setval" not in line]
    return [*lines, *server.ask(AS_SUPERUSER + ALL_ROWS).splitlines()]


def test_a_database_comes_back_with_all_that_a_plain_dump_would_lose_or_fail_at(server, session):
    server.run(APPLY)
    server.ask(AS_APP + AWKWARD)
    server.ask(AS_SUPERUSER + OTHER_OWNERS)
    server.ask(f"{AS_APP}CREATE VIEW audit_count AS SELECT count(*) FROM audit")
    then, moment = contents(server), datetime.now(UTC)
    server.ask(f"{AS_APP}DROP OWNED BY web CASCADE; ALTER DATABASE web RESET ALL")
    server.ask(f'{AS_SUPERUSER}DROP OWNED BY "Book keeping" CASCADE; DROP ROLE "Book keeping"')
    server.ask("REVOKE anna FROM contractor")
    server.ask("ALTER DATABASE web SET default_transaction_read_only = on")

    restore(session, moment)
    assert contents(server) == then
    (warning,) = (line for line in session.logged if "warning" in line)
    assert "the role Book keeping was dropped since" in warning
    assert server.ask(f"{AS_APP}SELECT books.who()") == "Book keeping"
    assert "permission denied" in server.ask(f"{AS_APP}DELETE FROM books.entries", check=False)
    assert "violates foreign key" in server.ask(f"{AS_APP}INSERT INTO events VALUES (9)", check=False)
    assert server.ask(f"{AS_APP}INSERT INTO totals VALUES (100) RETURNING gross") == "121"
    assert "violates check" in server.ask(f"{AS_APP}INSERT INTO child VALUES (1)", check=False)
    server.ask(f"{AS_APP}UPDATE stock SET n = 2; REFRESH MATERIALIZED VIEW ratios")
    assert server.ask(f"{AS_APP}TABLE ratios") == "5"
    server.run(f"{AS_POSTGRES} {BIN}/pg_amcheck --install-missing --heapallindexed --exclude-schema=tenant web")


def test_more_tables_than_the_lock_table_holds_come_back(server, session):
    server.start("max_locks_per_transaction = 10")
    server.run(APPLY)
    add_tables(lambda sql: server.ask(AS_APP + sql))
    assert "out of shared memory" in server.run(f"{AS_POSTGRES} pg_dump web", check=False).stdout
    moment = datetime.now(UTC)
    server.ask(f"{AS_APP}DROP TABLE tenant_1.table_1; SELECT setval('tenant_1.table_2_id_seq', 7)")

    restore(session, moment)
    next_values = "SELECT nextval('tenant_1.table_1_id_seq'), nextval('tenant_1.table_2_id_seq')"
    # Nobody knows how far the dropped sequence had come, so it skips a million values.
    assert server.ask(AS_APP + next_values) == "1000001|8"


def test_a_view_of_the_runs_and_a_sequence_that_has_outgrown_its_type_stop_no_restore(server, session):
    server.run(APPLY)
    runs = "CREATE SCHEMA colonnade; CREATE TABLE colonnade.runs (n int); CREATE VIEW runs AS TABLE colonnade.runs"
    server.ask(f"{AS_APP}{runs}; CREATE SEQUENCE small AS smallint; INSERT INTO runs VALUES (1)")
    moment = datetime.now(UTC)
    server.ask(f"{AS_APP}ALTER SEQUENCE small AS bigint; SELECT setval('small', 40000); UPDATE runs SET n = 2")

    restore(session, moment)
    assert server.ask(f"{AS_APP}TABLE runs") == "2"
    assert any("the sequence public.small goes back too" in line for line in session.logged)


BROKEN_INDEXES = """
CREATE FUNCTION key_of(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1; END';
CREATE TABLE t AS SELECT generate_series(1, 2) AS n;
CREATE UNIQUE INDEX is_unique ON t (key_of(n));
CREATE INDEX fails ON t ((1 / key_of(n)));
CREATE INDEX is_fine ON t (n);
ALTER TABLE t ADD CONSTRAINT excludes EXCLUDE (key_of(n) WITH =);
CREATE OR REPLACE FUNCTION key_of(int) RETURNS int IMMUTABLE RETURN $1 / 3;
"""
VALID_INDEXES = "SELECT indexrelid::regclass FROM pg_index WHERE indrelid = 't'::regclass AND indisvalid"


def test_indexes_that_the_rows_do_not_allow_stop_no_restore(server, session):
    server.run(APPLY)
    server.ask(AS_APP + BROKEN_INDEXES)
    moment = datetime.now(UTC)
    server.ask(f"{AS_APP}DROP TABLE t")

    restore(session, moment)
    warnings = "\n".join(line for line in session.logged if "warning" in line)
    assert re.search("public.fails cannot be built.*division by zero", warnings)
    assert sorted(re.findall(r"public\.(\w+) checks new rows", warnings)) == ["excludes", "is_unique"]
    assert sorted(server.ask(AS_APP + VALID_INDEXES).split()) == ["excludes", "is_fine", "is_unique"]
    assert server.ask(f"{AS_APP}SET enable_seqscan = off; SELECT count(*) FROM t WHERE key_of(n) = 0") == "2"
    for dropped, error in (("DROP INDEX is_unique", "exclusion"), ("ALTER TABLE t DROP CONSTRAINT excludes", "unique")):
        assert f"violates {error}" in server.ask(f"{AS_APP}BEGIN; {dropped}; INSERT INTO t VALUES (0)", check=False)
    server.ask(f"{AS_APP}INSERT INTO t VALUES (3)")


def test_a_load_that_fills_the_disk_is_given_up_while_the_app_serves(server, session, monkeypatch):
    server.run(APPLY)
    server.ask(f"{AS_APP}CREATE TABLE earlier ()")
    moment = datetime.now(UTC)
    server.ask(f"{AS_APP}CREATE TABLE later ()")
    # There is room before the load, and none during the load.
    monkeypatch.setattr(room, "missing_bytes", lambda free, disk, needed: 0 if needed else 1)
    monkeypatch.setattr(room, "INTERVAL", 0.3)

    with pytest.raises(UserError, match=r"a: has no room for the new database.*nothing was changed"):
        restore(session, moment)
    one_app.show_page.assert_not_called()
    server.ask(f"{AS_APP}TABLE later")
    assert server.ask("SELECT datname FROM pg_database WHERE datname LIKE 'colonnade%'") == ""
    server.run(f"[ ! -e {app_restore_mark('web')} ]; [ ! -e /var/lib/postgresql/beside ]")
