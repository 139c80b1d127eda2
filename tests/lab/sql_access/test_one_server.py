"""What a reader and a tunnel may do. On one server they reach the primary, where only their rights stop a write."""

import signal
import socket
import subprocess
from dataclasses import replace

import pytest

from tests.lab.backups.queries import ask
from tests.lab.conftest import standing
from tests.lab.machines import on
from tests.lab.sql_access.clients import has_ended, migrate, reading, ssh, tunnel, write_project
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
WRITABLE = "SET default_transaction_read_only = off;"
COUNT = "SELECT count(*) FROM orders"


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    with standing(write_project(tmp_path_factory.mktemp("sql"), "a")) as site:
        yield site


@pytest.fixture(scope="module")
def anna(site):
    with reading(site, "anna", "a") as client:
        until(lambda: client.ask(COUNT) == "3", "the tables of the first migration stay closed", 30)
        yield client


@pytest.fixture(scope="module")
def bi(site, anna):
    with reading(site, "bi", "a") as client:
        yield client


def test_a_reader_reads_its_tables_and_no_others(anna, bi):
    assert "COPY public.users" in anna.dump()
    assert "1\n2\n3\n" in bi.dump("--table=orders")
    assert "permission denied for table users" in bi.ask("TABLE users")
    assert 'database "api" does not exist' in replace(anna, database="api").ask("SELECT 1")


@pytest.mark.parametrize(
    "statement",
    [
        "DELETE FROM orders",
        "CREATE TABLE mine ()",
        "CREATE TEMP TABLE mine ()",
        "BEGIN; LOCK orders",
        "SELECT nextval('orders_id_seq')",
        "SELECT lo_create(0)",
        "SELECT pg_try_advisory_lock(1)",
        "SELECT pg_logical_emit_message(false, 'a', 'b')",
        "SELECT rolpassword FROM pg_authid",
        "SELECT subconninfo FROM pg_subscription",
        "SET ROLE web",
        "SET temp_file_limit = -1",
    ],
)
def test_a_reader_gets_no_more_by_turning_read_only_off(anna, statement):
    assert "permission denied" in anna.ask(WRITABLE + statement)


@pytest.mark.parametrize(
    ("words", "refusal"),
    [
        (["true"], "open failed"),
        (["-s", "sftp"], "open failed"),
        (["-W", "127.0.0.1:5432"], "administratively prohibited"),
        (["-W", "127.0.0.1:6433"], "administratively prohibited"),
        (["-N", "-R", "7000:127.0.0.1:7000"], "remote port forwarding failed"),
    ],
)
def test_a_readers_key_opens_nothing_else(site, words, refusal):
    done = subprocess.run([*ssh(site, "anna", "a"), *words], input="", text=True, capture_output=True, timeout=60)
    assert done.returncode == 255
    assert refusal in done.stderr


def test_a_readers_key_reaches_no_unix_socket(site, tmp_path):
    local = tmp_path / "socket"
    words = [*ssh(site, "anna", "a"), "-N", "-L", f"{local}:/run/postgresql/.s.PGSQL.5432"]
    with subprocess.Popen(words) as process, socket.socket(socket.AF_UNIX) as client:
        try:
            until(lambda: client.connect_ex(str(local)) == 0, "ssh does not listen")
            # PostgreSQL would wait a minute for the client's first message.
            client.settimeout(30)
            assert client.recv(1) == b""
        finally:
            process.terminate()


def test_each_port_takes_only_its_own_logins(site, anna, bi):
    password = site.session.vault.password("postgres/app/web")
    assert "authentication failed" in replace(anna, user="web", password=password).ask("SELECT 1")
    assert "authentication failed" in replace(bi, user=anna.user).ask("SELECT 1")
    at_apps_port = f"PGPASSWORD={anna.password} psql -h 127.0.0.1 -p 6433 -U {anna.user} web -c '' 2>&1 || true"
    assert "authentication failed" in on(site, "a", at_apps_port)


def test_a_reader_has_limits_on_connections_time_and_files(bi):
    assert bi.ask("SHOW temp_file_limit") == "1GB"
    with bi.open_transaction() as idle, bi.open_transaction() as busy:
        assert "too many connections" in bi.ask("SELECT 1")
        assert "terminating connection" in busy.communicate("SELECT pg_sleep(50);", timeout=60)[0]
        assert has_ended(idle)


def test_a_migration_ends_the_reader_in_its_way_and_rights_follow_the_names(site, anna, bi):
    with anna.open_transaction() as console:
        migrate(site, "DROP TABLE IF EXISTS former; ALTER TABLE orders RENAME TO former;")
        assert has_ended(console)
    until(lambda: bi.ask(COUNT) == "3", "the new table stays closed", 30)
    assert "permission denied" in bi.ask("TABLE former")
    assert anna.ask("SELECT count(*) FROM former") == "3"


def test_a_tunnel_has_the_apps_rights_behind_its_own_password(site):
    with tunnel(site) as client:
        assert client.ask("INSERT INTO users VALUES ('a') RETURNING session_user") == "web"
        for password in ("guess", site.session.vault.password("postgres/app/web")):
            assert "wrong password" in replace(client, password=password).ask("SELECT 1")
        assert "leads only to" in replace(client, database="api").ask("SELECT 1")
        taken = site.run("db", "tunnel", "--app", "web", "-e", "lab", "--port", str(client.port), check=False)
        assert "Address already in use" in taken.stderr
        with client.psql() as console:
            print("SELECT pg_sleep(100);", file=console.stdin, flush=True)
            sleeping = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
            until(lambda: client.ask(sleeping) == "1", "the query does not begin", 30)
            console.send_signal(signal.SIGINT)
            assert "canceling statement" in console.communicate(timeout=60)[0]
    events = site.run("events", "-e", "lab").stdout
    assert "db tunnel" in events
    assert client.password not in events


def test_a_read_only_tunnel_cannot_write(site):
    with tunnel(site, "--read-only") as client:
        assert "1\n2\n3\n" in client.dump()
        assert "permission denied" in client.ask(WRITABLE + "TRUNCATE orders")


def test_rights_survive_an_import_and_a_restore(site, bi, tmp_path):
    site.run("backup", "now", "-e", "lab")
    moment = ask(site, "SELECT clock_timestamp()", "--app", "web")
    dump = str(tmp_path / "web.dump")
    site.run("db", "export", dump, "--app", "web", "-e", "lab")
    for command in (("db", "import", dump, "--app", "web"), ("restore", "--to", moment)):
        site.run(*command, "--yes", "-e", "lab")
        until(lambda: bi.ask(COUNT) == "3", f"the reader cannot read after {command}", 30)
        assert "permission denied" in bi.ask("TABLE users")
        assert "permission denied" in bi.ask(f"{WRITABLE} SELECT lo_create(0)")


def test_a_function_with_the_apps_rights_is_closed_to_a_reader_until_the_app_grants_it(site, bi):
    body = "RETURN (SELECT count(*) || ' users' FROM users)"
    ask(site, f"CREATE FUNCTION count_users() RETURNS text SECURITY DEFINER {body}", "--app", "web")
    until(lambda: "permission denied for function" in bi.ask("SELECT count_users()"), "the function stays open", 30)
    counted = ask(site, "SELECT count_users()", "--app", "web")
    assert counted.endswith(" users")
    reader = bi.ask("SELECT current_user")
    ask(site, f'GRANT EXECUTE ON FUNCTION count_users TO "{reader}"', "--app", "web")
    assert bi.ask("SELECT count_users()") == counted


def test_a_restore_keeps_a_function_closed_to_a_reader_and_an_app_closed_to_visitors(site, bi):
    function = "CREATE FUNCTION hash() RETURNS text SECURITY DEFINER RETURN (SELECT max(password) FROM users)"
    ask(site, f"{function}; REVOKE EXECUTE ON FUNCTION hash FROM PUBLIC", "--app", "web")
    moment = ask(site, "SELECT clock_timestamp()", "--app", "web")
    for pause, app in ((["--pause"], ["--app", "web"]), ([], [])):
        site.run("maintenance", "on", *pause, "--app", "web", "-e", "lab")
        site.run("restore", "--to", moment, *app, "--yes", "-e", "lab")
        assert site.answered_status()["maintenance"] == ["web"]
        site.run("maintenance", "off", "-e", "lab")
        until(lambda: bi.ask(COUNT) == "3", "the reader cannot read after the restore", 30)
        assert "permission denied for function hash" in bi.ask("SELECT hash()")
