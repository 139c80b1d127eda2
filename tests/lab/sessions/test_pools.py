"""What `pool` and `connections` decide, and what `doctor` says of an app on the wrong pool."""

from __future__ import annotations

import json

import pytest

from tests.lab.database import roles, sql
from tests.lab.machines import on
from tests.lab.releases import applied
from tests.lab.sessions.clients import as_worker, running
from tests.lab.traffic import traffic

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]

SESSION_STATE = """
for statement in (
    "SELECT pg_advisory_lock(8), pg_advisory_unlock(8)", "LISTEN jobs", "SET app.tenant = 'secret'",
    "SELECT set_config('app.tenant', 'secret', false)", "CREATE TEMP TABLE mine (n int); DROP TABLE mine",
):
    assert not isinstance(ask(new(), statement), str)
"""
HARMLESS = """
for statement in (
    "SELECT pg_advisory_xact_lock(8)", "BEGIN; SET LOCAL work_mem = '8MB'; COMMIT", "SET TIME ZONE 'UTC'",
    "BEGIN; CREATE TEMP TABLE mine (n int) ON COMMIT DROP; COMMIT",
):
    assert not isinstance(ask(new(), statement), str)
"""
FILLS = """
import time
held = []
try:
    while True:
        held.append(new())
except psycopg2.OperationalError as error:
    print(error)
print("ready")
time.sleep(600)
"""
READS = """
connection = new(options="-c statement_timeout=20s")
threading.Timer(1, connection.cancel).start()
print(json.dumps([ask(connection, "SELECT pg_is_in_recovery()"), ask(connection, "SELECT pg_sleep(15)")]))
"""


def pooling_findings(site):
    printed = site.run("doctor", "-e", "lab", "-o", "json", check=False).stdout
    return [json.dumps(finding) for finding in json.loads(printed)["findings"] if "pool" in json.dumps(finding)]


def test_doctor_names_session_state_on_the_pool_and_nowhere_else(site):
    for server in "abc":
        sql(site, server, "SELECT pg_stat_statements_reset()")
    on(site, "a", as_worker(SESSION_STATE, "DATABASE_SESSION_URL"))
    on(site, "a", as_worker(HARMLESS))
    assert pooling_findings(site) == []
    on(site, "a", as_worker(SESSION_STATE))
    findings = pooling_findings(site)
    for statement in ("pg_advisory_lock", "LISTEN jobs", "SET app.tenant", "CREATE TEMP TABLE mine"):
        (finding,) = [finding for finding in findings if statement in finding]
        assert "[apps.web.database]" in finding
    assert any("set_config" in finding for finding in findings)
    assert "secret" not in "".join(findings)


def test_workers_change_to_sessions_unnoticed_and_stay_within_their_budget(site):
    primary = roles(site)[0]
    with applied(site, '[apps.web.database]\npool = "session"\nconnections = 70'):
        assert "web may have 70 of 100 connections" in site.run("check", "-e", "lab").stdout
        with traffic(site) as visitors:
            visitors.await_writes(10)
            clients = "SELECT count(*) FROM pg_stat_ssl WHERE client_dn LIKE '%sessions@%'"
            assert int(sql(site, primary, clients)) > 0
        assert visitors.seen.failures == []
        assert json.loads(on(site, "a", as_worker(READS, "DATABASE_REPLICA_URL"))) == [[[True]], "57014"]
        with running(site, "a", "fills", FILLS) as filling:
            assert "raise connections in [apps.web.database]" in filling.lines[0]
            count = "SELECT count(*) FROM pg_stat_activity WHERE usename = 'web'"
            assert 60 < int(site.run("psql", "-e", "lab", "--admin", "--", "-Atc", count).stdout) <= 70
