"""An app's database leaves the site as a file, and comes back from a file or from a running database."""

from __future__ import annotations

import asyncio
import shlex
from collections.abc import Iterator

import pytest

from colonnade.components.shared.postgres_paths import AS_POSTGRES
from colonnade.restore.dumps import import_script, source_of
from tests.lab.backups.queries import COUNT, ask
from tests.lab.machines import connected, on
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
LATER = "INSERT INTO customers (name) VALUES ('Grace')"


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


def test_a_broken_dump_changes_nothing(site: LabSite) -> None:
    count = ask(site, COUNT)
    (site.spec.parent / "broken.sql").write_text("CREATE TABLE half (id int);\nCREATE TABLE half (id int);\n")
    refused = site.run("db", "import", "broken.sql", "-e", "lab", "--yes", check=False)
    assert refused.returncode == 1
    assert "nothing was changed" in refused.stderr and 'relation "half" already exists' in refused.stderr
    assert ask(site, COUNT) == count


def test_an_upload_that_ends_early_changes_nothing(site: LabSite) -> None:
    """What arrived is correct SQL, and only the operator's computer knows that more was to come."""
    count = ask(site, COUNT)
    dump = site.spec.parent / "half.sql"
    dump.write_text("CREATE TABLE half (id int);\n")
    source = source_of(str(dump))
    words = f"{AS_POSTGRES} /bin/sh -c {shlex.quote(import_script('web', source))}"

    async def cut() -> None:
        async with connected(site, site.primary("patroni")) as primary:
            await primary.feed(words, source.head, dump, lambda size: None)

    asyncio.run(cut())
    assert ask(site, COUNT) == count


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
