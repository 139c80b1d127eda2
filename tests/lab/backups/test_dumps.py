"""An app's database leaves the site as a file, and comes back from a file or from a running database."""

from __future__ import annotations

import base64
import shlex
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from colonnade.operations.dumps import copy_data
from colonnade.operations.operator import Operator
from colonnade.operations.session import load_session
from tests.lab.backups.queries import COUNT, ask
from tests.lab.connections import complete
from tests.lab.database import PATRONICTL, sql
from tests.lab.machines import on
from tests.lab.sites import LabSite

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
CONNECTION = "export PGHOST=127.0.0.1 PGPORT=5599 PGUSER=old PGPASSWORD=s3\\'cret PGDATABASE=postgres"
URL = "postgresql://old:s3%27cret@127.0.0.1:5599/postgres?sslmode=disable"
START = """
set -e
PATH=$PATH:/usr/lib/postgresql/17/bin
as() { setpriv --reuid=postgres --regid=postgres --init-groups "$@"; }
echo "s3'cret" >/tmp/old-password && chmod 644 /tmp/old-password
as initdb -D /tmp/old -U old -A scram-sha-256 --pwfile=/tmp/old-password >/dev/null
options="-p 5599 -k /tmp -c wal_level=logical -c listen_addresses=127.0.0.1"
as pg_ctl -D /tmp/old -w -l /tmp/old/log -o "$options" start >/dev/null
"""
CUSTOMERS = "CREATE TABLE customers (id serial PRIMARY KEY, name text); INSERT INTO customers (name) VALUES ('Ada')"
OF_OTHERS = """
CREATE ROLE reader; GRANT SELECT ON customers TO reader; CREATE EXTENSION pg_stat_statements; CREATE EXTENSION citext;
CREATE SCHEMA audit AUTHORIZATION reader; CREATE TABLE audit.log AS SELECT lo_from_bytea(4711, 'picture'), ''::citext"""
HEROKU = Path(__file__).parents[2] / "operations/dumps/heroku.sql"
LATER = "INSERT INTO customers (name) VALUES ('Grace')"
HIDDEN_USERS = """
CREATE TABLE people AS SELECT n || '@real.example' AS email FROM generate_series(1, 500) AS n;
CREATE MATERIALIZED VIEW emails AS TABLE people;
ALTER TABLE people ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY"""


def test_an_export_can_be_imported(site: LabSite) -> None:
    count = ask(site, COUNT)
    target = site.spec.parent / "web.dump"
    target.unlink(missing_ok=True)
    site.run("db", "export", "web.dump", "-e", "lab")
    assert target.stat().st_mode & 0o777 == 0o600
    ask(site, "DELETE FROM entries")
    site.run("db", "import", "web.dump", "-e", "lab", "--yes")
    assert ask(site, COUNT) == count
    owner = "SELECT DISTINCT tableowner FROM pg_tables WHERE schemaname = 'public'"
    assert ask(site, owner) == "web"


@pytest.mark.parametrize(
    ("dump", "message"),
    [
        ("CREATE TABLE half (id int);\n" * 2, 'relation "half" already exists'),
        ("--\n-- PostgreSQL database dump\n--\nCREATE TABLE half (id int);\n", "ends early"),
        ("CREATE EXTENSION IF NOT EXISTS vector WITH SCHEMA public;\n", 'extensions = ["vector"]'),
        ("RESET ROLE; RESET SESSION AUTHORIZATION; SELECT count(*) FROM pg_authid;\n", "permission denied"),
        ("\\i more.sql\n", "has the psql command"),
    ],
    ids=["broken", "truncated", "extension", "superuser", "meta-command"],
)
def test_what_is_refused_changes_nothing(site: LabSite, dump: str, message: str) -> None:
    count = ask(site, COUNT)
    (site.spec.parent / "refused.sql").write_text(dump)
    refused = site.run("db", "import", "refused.sql", "-e", "lab", "--yes", check=False)
    assert refused.returncode == 1 and message in refused.stderr and "nothing was changed" in refused.stderr
    assert ask(site, COUNT) == count
    assert ask(site, "SELECT count(*) FROM pg_database WHERE datname LIKE 'colonnade-%'") == "0"


def test_a_dump_from_heroku_loads(site: LabSite) -> None:
    ask(site, "ALTER DATABASE web SET timezone = 'Asia/Tokyo'")
    loaded = site.run("db", "import", str(HEROKU), "-e", "lab", "--yes").stderr
    assert "sorted text" not in loaded and "event triggers" in loaded
    assert ask(site, "SELECT note FROM users WHERE email = 'ADA@example.com'") == "GRANT ALL ON users TO u8f2k;"
    assert "OWNER TO u8f2k" in ask(site, "SELECT prosrc FROM pg_proc WHERE proname = 'hand_over'")
    assert ask(site, "SHOW timezone") == "Asia/Tokyo"
    ask(site, "ALTER DATABASE web RESET ALL")


def ask_old(site: LabSite, server: str, statement: str) -> None:
    on(site, server, shlex.join(("/bin/sh", "-c", f"{CONNECTION}; psql -qc {shlex.quote(statement)}")))


@pytest.fixture
def old_server(site: LabSite) -> Iterator[str]:
    """A PostgreSQL of its own on the primary's server plays the old site."""
    primary = site.primary("patroni")
    on(site, primary, shlex.join(("/bin/sh", "-c", START)))
    ask_old(site, primary, CUSTOMERS)
    yield primary
    on(site, primary, "/bin/sh -c 'kill $(head -n 1 /tmp/old/postmaster.pid); rm -rf /tmp/old'")


@pytest.mark.parametrize(
    "command",
    [
        "pg_dump --clean --create | gzip >dump",
        "pg_dump -Fc | gzip >dump",
        "pg_dump -Ft -f dump",
        "pg_dump -Fd -f dump",
        "pg_dump -Fd -f 2026 && tar -czf dump 2026",
    ],
)
def test_each_format_loads_with_owners_and_grants(site: LabSite, old_server: str, tmp_path: Path, command: str) -> None:
    ask_old(site, old_server, OF_OTHERS)
    packed = on(site, old_server, f"{CONNECTION}; mkdir /tmp/old/out && cd $_ && {command} && tar -c dump | base64")
    subprocess.run(("tar", "-x"), input=base64.b64decode(packed), cwd=tmp_path, check=True)
    ask(site, "DROP TABLE IF EXISTS customers")
    site.run("db", "import", str(tmp_path / "dump"), "-e", "lab", "--yes")
    assert ask(site, "SELECT name, encode(lo_get(4711), 'escape') FROM customers, audit.log") == "Ada|picture"


def test_a_running_database_is_copied_by_its_url(site: LabSite, old_server: str) -> None:
    moved = site.run("db", "import", URL, "-e", "lab", "--yes")
    assert "cret" not in moved.stdout + moved.stderr
    assert ask(site, "SELECT name FROM customers") == "Ada"


def test_a_database_that_cannot_pause_is_followed(site: LabSite, old_server: str) -> None:
    site.run("db", "follow", URL, "-e", "lab", "--yes")
    # The old schema has changed, so it begins anew.
    site.run("db", "follow", URL, "-e", "lab", "--yes")
    ask_old(site, old_server, LATER)
    finished = site.run("db", "follow", "--finish", URL, "-e", "lab")
    assert "cret" not in finished.stdout + finished.stderr
    assert ask(site, "SELECT string_agg(name, ' ' ORDER BY id) FROM customers") == "Ada Grace"
    # Rows that are written from now on get numbers of their own.
    assert ask(site, "INSERT INTO customers (name) VALUES ('Joan') RETURNING id") == "3"
    assert ask(site, "SELECT count(*) FROM pg_subscription", "--admin") == "0"


def test_an_old_site_that_does_not_answer_changes_nothing(site: LabSite) -> None:
    refused = site.run("db", "import", "postgresql://x:s3cret@127.0.0.1:1/z", "-e", "lab", "--yes", check=False)
    assert refused.returncode == 1 and "nothing was changed" in refused.stderr and "s3cret" not in refused.stderr
    assert ask(site, "SELECT name FROM customers WHERE id = 1") == "Ada"


def switch_over(site: LabSite, candidate: str) -> None:
    on(site, candidate, f"{PATRONICTL} switchover --force --leader {site.primary('patroni')} --candidate {candidate}")
    site.await_verdict()
    assert site.primary("patroni") == candidate


def test_following_outlasts_switchovers_and_ends_with_a_comparison(site: LabSite, old_server: str) -> None:
    ask_old(site, old_server, "CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM customers")
    ask_old(site, old_server, "CREATE UNLOGGED TABLE drafts AS SELECT 1 AS id")
    assert "unlogged tables stay" in site.run("db", "follow", URL, "-e", "lab", "--yes").stderr
    # Only this server reaches the old database, so the primary must come back.
    switch_over(site, other_than(site, old_server))
    ask_old(site, old_server, LATER)
    switch_over(site, old_server)
    ask_old(site, old_server, "CREATE TABLE later AS SELECT 1 AS id")
    refused = site.run("db", "follow", "--finish", URL, "-e", "lab", check=False)
    assert refused.returncode == 1 and "public.later: the table is missing here" in refused.stderr
    ask(site, "CREATE TABLE later AS SELECT 1 AS id")
    assert "nothing is missing of 3 rows" in site.run("db", "follow", "--finish", URL, "-e", "lab").stderr
    assert ask(site, "TABLE total") == "2"


def other_than(site: LabSite, server: str) -> str:
    return next(other.name for other in site.session.site.servers if other.name != server)


def test_an_export_has_the_unlogged_rows_that_a_switchover_empties(site: LabSite, tmp_path: Path) -> None:
    ask(site, "DROP TABLE IF EXISTS drafts")
    assert "from the primary" not in site.run("db", "export", str(tmp_path / "logged"), "-e", "lab").stderr
    ask(site, "CREATE UNLOGGED TABLE drafts AS SELECT generate_series(1, 1000) AS id")
    assert "from the primary" in site.run("db", "export", str(tmp_path / "all"), "-e", "lab").stderr
    switch_over(site, other_than(site, site.primary("patroni")))
    assert ask(site, "SELECT count(*) FROM drafts") == "0"
    assert "a switchover" in site.run("db", "import", str(tmp_path / "all"), "-e", "lab", "--yes").stderr
    assert ask(site, "SELECT count(*) FROM drafts") == "1000"
    ask(site, "DROP TABLE drafts")


def test_a_mask_leaves_no_real_value(site: LabSite, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The site is copied onto itself. test_one_server.py copies to a second site."""
    ask(site, HIDDEN_USERS)
    (tmp_path / "mask.sql").write_text("UPDATE people SET email = 'masked'")
    monkeypatch.setattr(copy_data, "_original", lambda source, target, app: app)
    lines: list[str] = []
    session = load_session(site.spec, "lab", Operator(log=lines.append))
    complete(copy_data.copy_data(session, session, session.site.apps[0], tmp_path / "mask.sql", yes=True))
    assert f"{tmp_path}/mask.sql: public.people had 500 rows: 500 changed, 0 unchanged" in lines
    for relation in ("people", "emails", "pg_stats"):
        real = f"SELECT count(*) FROM {relation} AS whole WHERE whole::text ~ '@real'"  # noqa: S608
        assert sql(site, site.primary("patroni"), r"\c web", real) == "0"
    assert ask(site, "SELECT count(*) FROM people") == "0"
    site.run("db", "start-jobs", "-e", "lab")
    ask(site, "DROP TABLE people CASCADE")
