"""An app's queries on a site of one server: through the Unix sockets of PgBouncer, the local proxy and PostgreSQL."""

from __future__ import annotations

import shlex
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor, wait
from dataclasses import dataclass

import pytest

from colonnade.components import local_proxy, pgbouncer
from colonnade.components.shared.haproxy_admin import NOTHING
from colonnade.components.shared.postgres.clients import POOLS_FOLDER, PRIMARY_PORT, SOCKET_FOLDERS, Client, app_logins
from colonnade.model.scripts import sql_script
from colonnade.model.vault import Login
from tests.daemons.database import database
from tests.daemons.servers import AS_POSTGRES, Container, designed_site
from tests.daemons.test_pool import AS_POOL, AS_PROXY, add_app
from tests.lab.waiting import until
from tests.postgres_paths import DATA

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]
OTHER_APP = '[apps.api]\npath = "."\ncommand = "serve"\nprefix = "/api"\ndatabase.pool = "session"'
AS_APP = "setpriv --reuid=app-web --regid=app-web --init-groups"
POSTMASTER = f"$(head -n 1 {DATA}/postmaster.pid)"
# It writes, so it fails on a PostgreSQL that is not promoted yet.
WAY = "SELECT coalesce(client_dn, 'socket') FROM pg_stat_ssl WHERE pid = pg_backend_pid() AND txid_current() > 0"


@dataclass(frozen=True)
class Site:
    server: Container
    login: Login
    """Of web, which uses the pool."""
    api: Login
    """Of an app that uses sessions."""

    def query(self, sql: str = WAY, account: str = AS_APP, **changes: object) -> str:
        """Return the answer or the error. `changes` replace parts of the app's address and login."""
        login = {"user": self.login.user, "password": self.login.password}
        parts = {"host": SOCKET_FOLDERS[Client.POOLS], "port": 6432, "dbname": "web", **login, **changes}
        address = " ".join(f"{name}={value}" for name, value in parts.items())
        return self.server.run(f"{account} psql -AtXw '{address}' -c {shlex.quote(sql)} 2>&1 || true")

    def session(self, sql: str = WAY, **changes: object) -> str:
        login = {"dbname": "api", "user": self.api.user, "password": self.api.password}
        return self.query(sql, host=SOCKET_FOLDERS[Client.SESSIONS], port=6433, **(login | changes))

    def console(self, command: str) -> str:
        return self.server.run(f"{AS_POOL} psql -AtX -d pgbouncer -c '{command}' 2>&1 || true")

    def start_pgbouncer(self) -> None:
        self.server.start("pgbouncer", f"{AS_POOL} pgbouncer {pgbouncer.CONFIG}")
        until(lambda: self.query() == "socket", "the pool does not answer through the sockets")

    def use_hba(self, edit: str) -> None:
        self.server.run(f"cd {DATA}; {edit}")
        self.server.sql("SELECT pg_reload_conf(), pg_sleep(0.5)")
        self.console("RECONNECT")


@pytest.fixture(scope="module")
def site(root, tmp_path_factory) -> Iterator[Site]:
    folder = tmp_path_factory.mktemp("sockets")
    with database(root, folder, "a", OTHER_APP) as running:
        (server,) = running.await_whole()
        for app in ("web", "api"):
            add_app(server, app)
        server.sql("CREATE EXTENSION IF NOT EXISTS pg_stat_statements")
        layout = designed_site(folder, "a", OTHER_APP).layout
        # What systemd and `apply` do.
        server.run(
            f"""install -d -o {local_proxy.USER} /run/colonnade-endpoints
            {"; ".join(local_proxy.make_socket_folders(layout.site))}
            {NOTHING.format(file=local_proxy.DRAINED)}
            mode=$(sed -n 's/^RuntimeDirectoryMode=//p' /etc/systemd/system/pgbouncer.service.d/* | tail -n 1)
            install -d -o pgbouncer -m $mode {pgbouncer.SOCKETS}"""
        )
        server.start("proxy", f"{AS_PROXY} haproxy -db -f {local_proxy.CONFIG}")
        logins = app_logins(layout)
        site = Site(server, logins["web"][0], logins["api"][0])
        try:
            site.start_pgbouncer()
            yield site
        finally:
            print(server.log("proxy")[-3000:], server.log("pgbouncer")[-3000:])


@pytest.mark.parametrize("signal", ["INT", "KILL"], ids=["shutdown", "crash"])
def test_queries_wait_until_postgresql_is_back(site, signal):
    server = site.server
    assert site.query() == "socket"
    # Patroni would start PostgreSQL before the queries are sent.
    server.run(f"kill -STOP $(cat /run/patroni.pid); kill -{signal} {POSTMASTER}")
    with ThreadPoolExecutor(4) as threads:
        try:
            until(lambda: site.console("SHOW SERVERS") == "", "PgBouncer keeps its connections")
            queries = [threads.submit(query) for query in (site.session, site.query, site.query, site.query)]
            until(lambda: site.console("SHOW CLIENTS").count("|waiting") == 3, "the queries do not wait")
            assert not wait(queries, timeout=1).done
        finally:
            server.run("kill -CONT $(cat /run/patroni.pid)")
        assert [query.result() for query in queries] == ["socket"] * 4


def test_the_proxy_shows_a_certificate_until_postgresql_knows_its_user(site):
    """So it is during an upgrade, which changes the proxy and PgBouncer before pg_hba.conf."""
    site.use_hba("cp pg_hba.conf /run/hba; sed -i '/map=proxy/d; /^local.*endpoint-check/d' pg_hba.conf")
    try:
        assert site.query().endswith("CN=pgbouncer@a")
        assert site.session().endswith("CN=sessions@a")
    finally:
        site.use_hba("cat /run/hba >pg_hba.conf")
    assert site.query() == site.session() == "socket"


def test_an_app_gets_its_own_database_with_its_password_and_nothing_else(site):
    assert site.query("SELECT current_user", dbname="web_replica") == "web"
    assert "authentication failed" in site.query(password="wrong")
    assert "authentication failed" in site.query(dbname="api", user="api")
    assert "no authentication method" in site.query(dbname="api")
    assert "authentication failed" in site.session(password=site.login.password)
    assert 'this app has "api"' in site.session(dbname="web")
    assert "FATAL" in site.query("SHOW POOLS", dbname="pgbouncer", user="pgbouncer")
    assert "Permission denied" in site.query(host=POOLS_FOLDER, port=PRIMARY_PORT, user="web")
    assert "Peer authentication failed" in site.query(host="/run/postgresql", port=5432, user="web")
    assert "rejects" in site.query(account=AS_POOL, host=POOLS_FOLDER, port=PRIMARY_PORT, dbname="postgres")
    assert not site.server.succeeds(f"{AS_APP} ls {pgbouncer.SOCKETS}")


def test_only_its_own_app_may_connect_to_the_socket_of_a_cache(site):
    connect = f"{AS_APP} socat -u /dev/null UNIX-CONNECT:/run/colonnade-endpoints"
    assert site.server.succeeds(f"{connect}/cache-web/valkey.sock")
    assert "Permission denied" in site.server.run(f"{connect}/cache-api/valkey.sock 2>&1 || true")


def test_doctor_can_tell_the_pool_of_an_app_from_its_sessions(site):
    site.query("SELECT set_config('search_path', 'tenant', false)")
    report = site.server.run(f"{AS_POSTGRES} psql -AtX", sql_script("components/patroni", "session-state").encode())
    assert "set_config('search_path', …, false)" in report
    assert site.session(dbname="web", user=site.login.user, password=site.login.password).endswith("CN=sessions@a")


def test_pgbouncer_replaces_the_socket_that_its_crash_has_left(site):
    site.server.run("kill -KILL $(cat /run/pgbouncer.pid)")
    until(lambda: "Connection refused" in site.query(), "PgBouncer still answers")
    site.start_pgbouncer()
