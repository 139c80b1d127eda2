"""The conversion of a follower's data, with the real PostgreSQL. Here both databases have the same version."""

from __future__ import annotations

import asyncio
import time
from types import SimpleNamespace

import pytest

from colonnade.components.databases.api import APPLY
from colonnade.components.pgbackrest.api import CONVERT, FOLLOW, REHEARSAL_PORT, REHEARSAL_SOCKETS
from colonnade.components.shared.postgres.paths import AS_POSTGRES
from colonnade.errors import UserError
from colonnade.onhost.lib import standby_paths as standby
from colonnade.onhost.lib.wal import parse_position
from colonnade.operations.standby import conversion
from colonnade.remote.fleet import Fleet
from colonnade.spec import load
from tests.operations.restore.server import SETTINGS, SPEC
from tests.operations.restore.test_one_app import AS_APP, AS_SUPERUSER, AWKWARD, OTHER_OWNERS, OnServer, contents
from tests.operations.restore.test_programs import change_settings, container, install_follower, root, server
from tests.postgres_paths import DATA
from tests.sites import design_of

__all__ = ["container", "root", "server"]

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
MORE = """
CREATE ROLE gone NOLOGIN; CREATE DATABASE "of gone" OWNER gone TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE 'sv';
GRANT CONNECT ON DATABASE "of gone" TO web WITH GRANT OPTION;
\\connect web web
CREATE TABLE changed (n serial PRIMARY KEY); INSERT INTO changed DEFAULT VALUES;
SELECT lo_put(lo_from_bytea(9000, ''), 10000, 'behind a hole');
"""
CHANGES = {
    "UPDATE changed SET n = 2": "rows of public.changed",
    "SELECT nextval('changed_n_seq')": "sequence public.changed_n_seq",
    "GRANT SELECT (n) ON changed TO gone": "privileges of table column public.changed.n",
    "SELECT lo_put(9000, 10000, 'B')": "large objects",
    "ALTER TABLE changed DROP CONSTRAINT changed_pkey": "index public.changed_pkey",
}


@pytest.fixture
def servers(server, tmp_path):
    (tmp_path / "colonnade.toml").write_text(SPEC)
    layout, logged = design_of(load(tmp_path / "colonnade.toml").site).layout, []
    databases = Fleet({"a": OnServer(layout.site.servers[0], server, sudo=False)})
    install_follower(server)
    server.run(APPLY)
    yield SimpleNamespace(
        site=layout.site, layout=layout, databases=databases, session=SimpleNamespace(log=logged.append)
    )
    server.run(f"systemctl stop {standby.FOLLOWER}; {CONVERT} stop; rm -rf {standby.STANDS_BY} {standby.STATE}")


def follow(server):
    """Makes the server a follower of its own archive, and returns where that ends."""
    server.write(1)
    position = parse_position(server.ask("SELECT pg_current_wal_lsn()"))
    server.archive()
    server.stop()
    server.run(f"""cp -a /var/lib/pgbackrest /tmp/partner; mv /tmp/partner /var/lib/pgbackrest/partner
        touch {standby.STANDS_BY} {standby.DISPENSABLE}; {FOLLOW} restore""")
    await_follower(server)
    return {"timeline": 1, "position": position}


def await_follower(server):
    deadline = time.monotonic() + 90
    while (answer := server.ask("SELECT n FROM rows", standby.FOLLOWER_SOCKETS, check=False)) != "1":
        assert time.monotonic() < deadline, answer
        time.sleep(0.5)


def test_all_that_a_plain_dump_would_lose_is_converted_and_each_difference_is_seen(server, servers):
    server.ask(AS_APP + AWKWARD)
    server.ask(AS_SUPERUSER + OTHER_OWNERS)
    server.ask(MORE)
    before = contents(server)
    follower = follow(server)

    asyncio.run(conversion.convert(servers, "a", follower))
    await_follower(server)
    database = conversion._Conversion(servers, servers.databases.remotes["a"], 1).new("web")
    fingerprint = dict(asyncio.run(database.records(conversion.FINGERPRINT)))
    for change, what in CHANGES.items():
        server.ask(f"\\connect web\n{change}", REHEARSAL_SOCKETS, REHEARSAL_PORT)
        earlier, fingerprint = fingerprint, dict(asyncio.run(database.records(conversion.FINGERPRINT)))
        assert [line.partition(":")[0] for line in conversion.differences(earlier, fingerprint)] == [what]

    asyncio.run(conversion.convert(servers, "a", follower))
    server.run(f"{CONVERT} finish; {FOLLOW} promote 1; {FOLLOW} promote 1; [ ! -e {standby.CONVERTED} ]")
    server.run(f"echo 'local all all trust' | {AS_POSTGRES} tee {DATA}/pg_hba.conf")
    server.start(SETTINGS, "archive_mode = off")
    assert sorted(contents(server)) == sorted(before)
    assert server.rows() == [1]
    assert server.ask("SELECT rolcanlogin FROM pg_roles WHERE rolname = 'gone'") == "f"


def test_a_conversion_is_refused_if_it_would_lose_something(server, servers):
    server.start("max_prepared_transactions = 2")
    server.back_up()
    server.ask("BEGIN; INSERT INTO rows VALUES (2); PREPARE TRANSACTION 'open'")
    follower = follow(server)
    with pytest.raises(UserError, match="the copy ends at"):
        asyncio.run(conversion.convert(servers, "a", follower | {"position": 1 << 40}))
    with pytest.raises(UserError, match="would lose the prepared transaction open"):
        asyncio.run(conversion.convert(servers, "a", follower))
    await_follower(server)


def test_older_data_is_never_promoted_and_a_replica_discards_it(server, servers):
    follow(server)
    change_settings(server, bin="/usr/lib/postgresql/42/bin")
    assert "has not been converted" in server.run(f"{FOLLOW} promote 1", check=False).stdout
    await_follower(server)
    assert server.run(f"{FOLLOW} replica; {FOLLOW} replica; ls -A {DATA}").stdout == ""
