"""A worker's overdue work ends when it harms another, in sessions and through PgBouncer. Other units' does not."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator
from pathlib import Path

import pytest

from colonnade.components.databases.readers import reader_resources, readers_sql
from colonnade.components.databases.session_watch import PROGRAM, resources
from colonnade.components.local_proxy import MAKE_POOLS_FOLDER
from colonnade.components.pgbouncer import CONFIG
from colonnade.components.shared.postgres.clients import POOLS_SOCKET, REPLICA_PORT, app_logins
from colonnade.components.shared.postgres.psql import with_values
from colonnade.components.shared.postgres.readers import readers_of
from colonnade.model.resources import File
from colonnade.model.scripts import sql_script
from tests.daemons.database import database
from tests.daemons.servers import AS_POSTGRES, Container, designed_site
from tests.daemons.test_pool import AS_POOL, AS_PROXY, add_app
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]
LIMITED = 'path = ".", wsgi = "shop:app", timeout = 2'
KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl"
APPS = f"""
apps.pooled = {{ {LIMITED}, prefix = "/pooled", database.pool = "transaction" }}
apps.plain = {{ {LIMITED}, prefix = "/plain" }}
apps.read = {{ {LIMITED}, prefix = "/read", database.readers.bi = {{ ssh_key = "{KEY}", limit = 1 }} }}
"""
LOCKS = "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND granted"
ENDED = "terminating connection"


@pytest.fixture(scope="module")
def layout(tmp_path_factory):
    return designed_site(tmp_path_factory.mktemp("spec"), "a", APPS).layout


@pytest.fixture(scope="module")
def server(root, layout, tmp_path_factory) -> Iterator[Container]:
    with database(root, tmp_path_factory.mktemp("site"), "a", APPS) as running:
        (primary,) = running.await_whole()
        for app in ("pooled", "plain", "read", "web"):
            add_app(primary, app)
        for file in (*resources(layout), *reader_resources(layout.site)):
            if isinstance(file, File):
                primary.run(f"install -D /dev/stdin {file.path}", file.data)
        primary.run(f"{AS_POSTGRES} psql -X -v ON_ERROR_STOP=1", readers_sql(layout.site).encode())
        primary.write("/run/inside.py", Path(__file__).with_name("inside_pool.py").read_text())
        primary.run(f"install -d -o pgbouncer /run/pgbouncer; {MAKE_POOLS_FOLDER}")
        listeners = f"{primary.address} {REPLICA_PORT} {POOLS_SOCKET}"
        primary.start("proxy", f"{AS_PROXY} python3 /run/inside.py proxy {listeners}")
        primary.start("pgbouncer", f"{AS_POOL} pgbouncer {CONFIG}")
        primary.start("watch", f"{AS_POSTGRES} {PROGRAM}")
        until(lambda: primary.succeeds(psql(layout, "pooled", "", "SELECT")), "the pool does not answer")
        yield primary
        print(primary.log("watch"))


def psql(layout, app: str, unit: str, *commands: str) -> str:
    """Return the command of a client in a unit. With an empty name, the client sends no name."""
    login = app_logins(layout)[app][0]
    way = f"env PGHOST=127.0.0.1 PGPORT=6432 PGUSER={login.user} PGPASSWORD={login.password}"
    if app != "pooled":
        way = f"{AS_PROXY} env PGUSER={app}"
    return f"{way} PGAPPNAME={unit} psql -AtXq -d {app} " + " ".join(f"-c {shlex.quote(text)}" for text in commands)


@pytest.mark.parametrize("app", ["plain", "pooled"])
def test_only_the_overdue_work_of_workers_that_blocks_another_ends(server, layout, app):
    worker = f"colonnade-{app}@1b"
    sleep = "SELECT pg_sleep(7)"
    # The pool's connection has a worker's name when the next client gets it.
    server.run(psql(layout, app, worker, "SELECT"))
    clients = {
        "nameless": ("", sleep),
        "process": (f"colonnade-{app}-queue@1", sleep),
        "moving": (worker, *["SELECT pg_sleep(0.2)"] * 35),
        "query": (worker, "SELECT pg_sleep(100)"),
        "idle": (worker, r"\! sleep 100"),
    }
    for key, (name, (unit, *work)) in enumerate(clients.items()):
        lock = f"SELECT pg_advisory_xact_lock({key})"
        server.start(app + name, psql(layout, app, unit, "BEGIN", lock, *work, "SELECT 'whole'"))
        until(lambda key=key: server.sql(f"{LOCKS} AND objid = {key}") == "1", "the client has no lock")
        server.start("waiter", psql(layout, app, worker, lock))
        if unit != worker or name == "moving":
            until(lambda name=name: server.log(app + name) == "whole", "the client has not ended well")
    for work in ("a query", "an idle transaction"):
        line = rf"{worker}: colonnade has ended {work} after .*: it has blocked another query"
        until(lambda line=line: re.search(line, server.log("watch")), f"{work} stays")
    assert ENDED in server.log(app + "query")
    assert server.log("watch").count(f"{worker}: ") == 2


@pytest.mark.parametrize("app", ["plain", "pooled"])
def test_overdue_work_that_harms_nobody_goes_on(server, layout, app):
    work = ("BEGIN", "SELECT pg_sleep(4)", r"\! sleep 4", "SELECT 'whole'")
    assert server.run(psql(layout, app, f"colonnade-{app}@1", *work)).strip() == "whole"


def test_a_reader_gets_new_tables_and_cannot_lift_its_limit(server, layout):
    (reader,) = readers_of(layout.site)
    server.run(psql(layout, "read", "", "CREATE TABLE later ()"))
    may_read = f"SELECT has_table_privilege('{reader.role}', 'later', 'SELECT')"
    until(lambda: server.run(psql(layout, "read", "", may_read)) == "t", "the reader gets no right")
    # On a site, a reader comes through the local proxy.
    server.run(f"sed -i '1i local read {reader.role} trust' {server.sql('SHOW hba_file')}")
    server.sql("SELECT pg_reload_conf()")
    login = f"psql -AtXq -U {reader.role} -d read"
    until(lambda: server.succeeds(f"{login} -c SELECT"), "the reader cannot log in")
    done = server.attempt(f"{login} -c 'SET statement_timeout = 0' -c 'SELECT pg_sleep(100)'")
    assert ENDED in done.stderr.decode()
    line = f"ended a session of {reader.role}: its transaction has passed its limit"
    until(lambda: line in server.log("watch"), "the watch gives no reason")


def test_connections_are_freed_only_when_none_is_left(server, layout):
    def queries() -> list[str]:
        rows = server.sql("SELECT query FROM pg_stat_activity WHERE usename = 'plain' ORDER BY state_change")
        return rows.split("\n")

    def leak(query: str, unit: str = "colonnade-plain@1") -> None:
        server.start("leak", psql(layout, "plain", unit, query, r"\! sleep 100"))
        until(lambda: query in queries(), "no connection")

    def free_connections() -> None:
        sql = sql_script("operations/deploy/servers", "unused-connections")
        server.run(f"{AS_POSTGRES} psql -X", with_values(sql, app="plain", workers="colonnade-plain@"))

    used = ["LISTEN news", "SELECT pg_advisory_lock(100)"]
    unused = [f"SELECT {number}" for number in range(5)]
    server.sql("ALTER ROLE plain CONNECTION LIMIT 10")
    leak("SELECT 'process'", "colonnade-plain-queue@1")
    for query in (*used, *unused, "BEGIN"):
        leak(query)
    server.sql("SELECT pg_sleep(11)")
    free_connections()
    assert len(queries()) == 9
    leak("SELECT 5")
    until(lambda: "BEGIN" not in queries(), "the watch leaves the transaction")
    assert "the app has no connection left of 10" in server.log("watch")
    leak("SELECT 6")
    server.sql("SELECT pg_sleep(3)")
    assert len(queries()) == 10
    free_connections()
    left = ["SELECT 'process'", *used, *unused[2:], "SELECT 5", "SELECT 6"]
    until(lambda: queries() == left, "a command leaves other connections")
