"""A commit that waits for a replica stays invisible, whatever happens to its client and whichever guard finds it."""

from __future__ import annotations

import shlex

import pytest

from colonnade.components.databases.session_watch import PROGRAM, resources
from colonnade.model.resources import File
from colonnade.onhost.lib.sessions import ending_sessions
from tests.daemons.servers import AS_POSTGRES, containers, designed_site
from tests.lab.waiting import until
from tests.postgres_paths import BIN

pytestmark = [pytest.mark.lab, pytest.mark.timeout(300)]
APP = 'apps.hooks = { path = ".", wsgi = "shop:app", limit_requests = true, timeout = 2, prefix = "/hooks" }'
# No such replica connects.
SETTINGS = "-c synchronous_standby_names=replica -c client_connection_check_interval=100ms"
WORKER = f"{AS_POSTGRES} env PGAPPNAME=colonnade-hooks@1 psql -AtX -U hooks -d postgres"
INSERT = "INSERT INTO events VALUES (1) ON CONFLICT DO NOTHING"
WAITING = "SELECT pid FROM pg_stat_activity WHERE wait_event = 'SyncRep'"


def test_a_repeated_request_is_not_acknowledged_while_the_first_commit_waits(root, tmp_path):
    design = designed_site(tmp_path, "a", APP)
    with containers(root, design) as started:
        server = started["a"]
        for file in resources(design.layout):
            if isinstance(file, File):
                server.run(f"install -D /dev/stdin {file.path}", file.data)
        server.run(f"install -d -o postgres /run/postgresql /run/data; {AS_POSTGRES} {BIN}/initdb -N /run/data")
        server.run(f"{AS_POSTGRES} {BIN}/pg_ctl -D /run/data -l /run/data/log -o {shlex.quote(SETTINGS)} start")
        table = "CREATE TABLE events (id int PRIMARY KEY); GRANT ALL ON events TO hooks"
        server.sql("SET synchronous_commit = local", "CREATE ROLE hooks LOGIN", table)
        server.start("watch", f"{AS_POSTGRES} {PROGRAM}")

        server.start("first", f"{WORKER} -c '{INSERT}'")
        until(lambda: server.sql(WAITING), "the commit does not wait")
        server.run("kill -KILL $(cat /run/first.pid)")
        server.start("repeated", f"{WORKER} -c '{INSERT}'")
        # A query that begins later and blocks another in the same way shows that the guard has judged the commit.
        server.start("holder", f"{WORKER} -c 'SELECT pg_advisory_lock(1), pg_sleep(600)'")
        until(lambda: server.sql("SELECT 1 FROM pg_locks WHERE locktype = 'advisory'"), "the query has no lock")
        server.start("waiter", f"{WORKER} -c 'SELECT pg_advisory_lock(1)'")
        until(lambda: "terminating connection" in server.log("holder"), "the guard ends no query", 60)

        assert server.sql(ending_sessions(WAITING, 2000)).endswith("|f")
        assert server.sql("TABLE events") == server.log("repeated") == ""
        server.sql(f"SELECT pg_terminate_backend(({WAITING}))")
        until(lambda: server.log("repeated") == "INSERT 0 0", "to end the session does no harm")
