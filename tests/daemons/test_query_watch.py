"""The queries of workers end with `timeout`, in sessions and through PgBouncer. Those of other units do not."""

from __future__ import annotations

import shlex
from collections.abc import Iterator
from pathlib import Path

import pytest

from colonnade.components.databases.query_watch import PROGRAM, resources
from colonnade.components.local_proxy import MAKE_POOLS_FOLDER
from colonnade.components.pgbouncer import CONFIG
from colonnade.components.shared.postgres.clients import POOLS_SOCKET, REPLICA_PORT, app_logins
from colonnade.model.resources import File
from tests.daemons.database import database
from tests.daemons.servers import AS_POSTGRES, Container, designed_site
from tests.daemons.test_pool import AS_POOL, AS_PROXY, add_app
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]
LIMITED = 'path = ".", wsgi = "shop:app", limit_requests = true, timeout = 2'
APPS = f"""
apps.pooled = {{ {LIMITED}, prefix = "/pooled" }}
apps.plain = {{ {LIMITED}, prefix = "/plain", database = {{ pool = "session" }} }}
"""
ENDED = "terminating connection"


@pytest.fixture(scope="module")
def layout(tmp_path_factory):
    return designed_site(tmp_path_factory.mktemp("spec"), "a", APPS).layout


@pytest.fixture(scope="module")
def server(root, layout, tmp_path_factory) -> Iterator[Container]:
    with database(root, tmp_path_factory.mktemp("site"), "a", APPS) as running:
        (primary,) = running.await_whole()
        for app in ("pooled", "plain", "web"):
            add_app(primary, app)
        for file in resources(layout):
            if isinstance(file, File):
                primary.run(f"install -D /dev/stdin {file.path}", file.data)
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
def test_only_the_work_of_workers_ends(server, layout, app):
    worker, sleep = f"colonnade-{app}@1b", "SELECT pg_sleep(7)"
    clients = {
        "nameless": psql(layout, app, "", sleep, "SELECT 'whole'"),
        "process": psql(layout, app, f"colonnade-{app}-queue@1", sleep, "SELECT 'whole'"),
        "other": psql(layout, "web", "colonnade-web@1", sleep, "SELECT 'whole'"),
        "kept": psql(layout, app, worker, r"\! sleep 7", "SELECT 'whole'"),
        "moving": psql(layout, app, worker, "BEGIN", *["SELECT pg_sleep(0.2)"] * 35, "SELECT 'whole'"),
    }
    # The pool's connection has a worker's name when the next client gets it.
    server.run(psql(layout, app, worker, "SELECT"))
    for name, command in clients.items():
        server.start(app + name, command)
    assert ENDED in server.attempt(psql(layout, app, worker, "SELECT pg_sleep(100)")).stderr.decode()
    server.start("idle", psql(layout, app, worker, "BEGIN", r"\! sleep 100"))
    until(lambda: f"{worker}: an idle transaction has outlasted" in server.log("watch"), "the transaction stays")
    until(lambda: all(server.log(app + name) for name in clients), "a client has not ended")
    assert {name: server.log(app + name) for name in clients} == dict.fromkeys(clients, "whole")


def test_the_oldest_unused_connections_end_when_few_are_left(server, layout):
    def queries() -> list[str]:
        return server.sql("SELECT query FROM pg_stat_activity WHERE usename = 'plain' ORDER BY state_change").split(
            "\n"
        )

    def leak(query: str, unit: str = "colonnade-plain@1") -> None:
        server.start("leak", psql(layout, "plain", unit, query, r"\! sleep 100"))
        until(lambda: query in queries(), "no connection")

    used, leaked = ["LISTEN news", "SELECT pg_advisory_lock(1)"], [f"SELECT {number}" for number in range(6)]
    server.sql("ALTER ROLE plain CONNECTION LIMIT 10")
    leak("SELECT 'process'", "colonnade-plain-queue@1")
    for query in used + leaked[:-1]:
        leak(query)
    server.sql("SELECT pg_sleep(13)")
    assert len(queries()) == 8
    leak(leaked[-1])
    until(lambda: queries() == ["SELECT 'process'", *used, *leaked[2:]], "other connections are left")
