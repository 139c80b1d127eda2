"""PgBouncer replaces its server connections, and refuses no query because of it."""

from __future__ import annotations

import json
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

import pytest

from colonnade.components.local_proxy import MAKE_POOLS_FOLDER
from colonnade.components.pgbouncer import CONFIG
from colonnade.components.pgbouncer.reconnect import PROGRAM
from colonnade.components.shared.postgres.clients import POOLS_SOCKET, REPLICA_PORT, app_logins
from tests.daemons.database import database
from tests.daemons.servers import Container, designed_site
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]
AS_POOL = "setpriv --reuid=pgbouncer --regid=pgbouncer --init-groups env PGHOST=/run/pgbouncer PGPORT=6432"
AS_PROXY = "setpriv --reuid=colonnade-endpoints --regid=colonnade-endpoints --groups=www-data"
RECONNECT = f"echo all | {AS_POOL} {PROGRAM} web_replica"
UNIT_FILES = "/usr/lib/systemd/system/pgbouncer.service /etc/systemd/system/pgbouncer.service.d/*"
# With another connect_query, as with another certificate, PgBouncer replaces all connections.
RELOAD = f"""sed -i "s/connect_query='/connect_query='SELECT;/" {CONFIG}
    {AS_POOL} MAINPID=$(cat /run/pgbouncer.pid) sh -c "$(sed -n 's/^ExecReload=//p' {UNIT_FILES} | tail -n 1)" """
ACTIONS = pytest.mark.parametrize("action", [RECONNECT, RELOAD], ids=["reconnect", "reload"])
BACKEND = "SELECT pg_backend_pid()"
UNTIL_RELEASED = f"{BACKEND} FROM pg_advisory_xact_lock_shared(1)"
HOLDER = "FROM pg_locks WHERE locktype = 'advisory' AND mode = 'ExclusiveLock'"


@dataclass(frozen=True)
class Pool:
    server: Container
    login: str

    def query(self, sql: str, database: str = "web") -> str:
        return self.server.run(f"{self.login} psql -AtX -d {database} -c '{sql}' 2>&1 || true")

    def show(self, what: str) -> str:
        return self.server.run(f"{AS_POOL} psql -AtX -d pgbouncer -c 'SHOW {what}'")

    def lifetime(self) -> str:
        return self.show("CONFIG").partition("\nserver_lifetime|")[2].partition("|")[0]

    def has_console(self) -> bool:
        """Whether a program besides this query is connected to the console."""
        return self.show("CLIENTS").count("|pgbouncer|pgbouncer|") > 1

    def block_queries(self) -> None:
        self.server.start("lock", "runuser -u postgres -- psql web -c 'SELECT pg_advisory_lock(1), pg_sleep(600)'")
        until(lambda: bool(self.server.sql(f"SELECT pid {HOLDER}")), "the lock is not taken")

    def release_queries(self) -> None:
        self.server.sql(f"SELECT pg_terminate_backend(pid) {HOLDER}")


def add_app(primary: Container, name: str) -> None:
    primary.sql(
        f"CREATE ROLE {name} LOGIN",
        f"CREATE DATABASE {name} OWNER {name}",
        f"GRANT SET ON PARAMETER pg_stat_statements.track_planning, pg_stat_statements.track_utility TO {name}",
    )


@pytest.fixture(scope="module")
def server(root, tmp_path_factory) -> Iterator[Container]:
    with database(root, tmp_path_factory.mktemp("pool"), "a") as running:
        (primary,) = running.await_whole()
        add_app(primary, "web")
        primary.write("/run/inside.py", Path(__file__).with_name("inside_pool.py").read_text())
        primary.run("install -d -o pgbouncer /run/pgbouncer")
        primary.run(MAKE_POOLS_FOLDER)
        listeners = f"{primary.address} {REPLICA_PORT} {POOLS_SOCKET}"
        primary.start("proxy", f"{AS_PROXY} python3 /run/inside.py proxy {listeners}")
        yield primary


@pytest.fixture
def pool(server, tmp_path) -> Iterator[Pool]:
    login = app_logins(designed_site(tmp_path, "a").layout)["web"][0]
    pool = Pool(server, f"env PGHOST=127.0.0.1 PGPORT=6432 PGUSER={login.user} PGPASSWORD={login.password}")
    server.start("pgbouncer", f"{AS_POOL} pgbouncer {CONFIG}")
    try:
        until(lambda: pool.query(BACKEND).isdigit(), "the pool does not answer")
        yield pool
    finally:
        print(server.log("pgbouncer")[-3000:])
        server.run("cd /run; kill -KILL $(cat pgbouncer.pid); rm -f hold-logins stop go connected pgbouncer.log")
        pool.release_queries()


@pytest.fixture
def threads() -> Iterator[ThreadPoolExecutor]:
    executor = ThreadPoolExecutor(16)
    yield executor
    executor.shutdown(wait=False)


def hold_a_login(pool: Pool, threads: ThreadPoolExecutor):
    """Return a transaction on the pool's only connection, and a query that waits for a second one, as in a failover."""
    pool.block_queries()
    running = threads.submit(pool.query, UNTIL_RELEASED)
    until(lambda: "|active|" in pool.show("SERVERS"), "the transaction does not begin")
    pool.server.run("touch /run/hold-logins")
    waiting = threads.submit(pool.query, BACKEND)
    until(lambda: "|new|" in pool.show("SERVERS"), "no login begins")
    return running, waiting


@ACTIONS
def test_queries_wait_for_a_login_that_is_held(pool, threads, action):
    later = threads.submit(pool.server.run, f"{pool.login} python3 /run/inside.py later")
    until(lambda: pool.server.succeeds("test -e /run/connected"), "the clients do not connect")
    running, waiting = hold_a_login(pool, threads)
    acting = threads.submit(pool.server.run, action)
    until(
        lambda: acting.done() or pool.lifetime() == "0" or (action == RELOAD and pool.has_console()), "it does nothing"
    )
    pool.release_queries()
    old_backend = running.result()
    pool.server.run("touch /run/go")
    until(lambda: later.done() or pool.show("CLIENTS").count("|waiting|") >= 5, "the queries are not sent")
    pool.server.run("rm /run/hold-logins")
    acting.result()
    answers = [waiting.result(), *json.loads(later.result())]
    assert [answer for answer in (old_backend, *answers) if not answer.isdigit()] == []
    assert pool.query(BACKEND) not in (old_backend, "")
    if action == RECONNECT:
        assert old_backend not in answers
    assert pool.lifetime() == "600"


@ACTIONS
def test_a_long_transaction_ends_undisturbed_and_holds_no_other_query_back(pool, threads, action):
    pool.block_queries()
    running = threads.submit(pool.query, UNTIL_RELEASED)
    until(lambda: "|active|" in pool.show("SERVERS"), "the transaction does not begin")
    pool.server.run(action)
    new_backend = pool.query(BACKEND)
    assert new_backend.isdigit() and pool.query(BACKEND) == new_backend
    pool.release_queries()
    old_backend = running.result()
    until(
        lambda: str(int(old_backend)) not in pool.server.sql("SELECT pid FROM pg_stat_activity").split(),
        "the old connection stays",
    )


@ACTIONS
def test_pools_that_grow_all_the_time_refuse_nothing(pool, threads, action):
    clients = threads.submit(pool.server.run, f"{pool.login} python3 /run/inside.py clients")
    for _ in range(12):
        both = [threads.submit(pool.server.run, script) for script in (action, RECONNECT)]
        for done in both:
            done.result()
    pool.server.run("touch /run/stop")
    seen = json.loads(clients.result())
    assert seen["errors"] == []
    # Without a replacement there would be eight.
    assert seen["backends"] > 12


def test_reads_keep_their_connection_while_a_login_is_held_and_a_killed_run_is_undone(pool, threads):
    running, waiting = hold_a_login(pool, threads)
    pool.server.run("echo all >/run/request")
    pool.server.start("reconnect", f"{AS_POOL} sh -c 'exec {PROGRAM} web_replica </run/request'")
    until(lambda: pool.lifetime() == "0", "the old connection is not ended")
    pool.server.run("kill -KILL $(cat /run/reconnect.pid); rm /run/hold-logins")
    assert int(pool.query(BACKEND, "web_replica")) == int(pool.query(BACKEND, "web_replica"))
    pool.server.run(f"{AS_POOL} {PROGRAM} --reset")
    assert pool.lifetime() == "600" and "\nmax_db_connections|0|" in pool.show("CONFIG")
    pool.release_queries()
    assert waiting.result().isdigit() and running.result().isdigit()
