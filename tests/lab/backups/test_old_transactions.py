"""A site's monitors notice an old transaction on a replica, and the replica logs the replay that waits for it."""

from __future__ import annotations

import json
import shlex
from time import monotonic, sleep, time

import pytest

from tests.lab.backups.queries import ask
from tests.lab.database import journal, roles
from tests.lab.firing import ASK, RELOAD, RULES, impatient
from tests.lab.machines import on
from tests.lab.sites import LabSite

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
MONITOR = "a"
REPORT = "BEGIN; SELECT count(*) FROM reported; SELECT pg_sleep(600)"


def query(site: LabSite, promql: str) -> dict[str, float]:
    """Returns the value of each server."""
    command = f"{ASK.replace('/alerts', '/query')} --data-urlencode {shlex.quote(f'query={promql}')}"
    result = json.loads(on(site, MONITOR, command))["data"]["result"]
    return {series["metric"]["server"]: float(series["value"][1]) for series in result}


def wait_for_alerts(site: LabSite, servers: set[str]) -> None:
    deadline = monotonic() + 180
    while query(site, 'ALERTS{alertname="TransactionOld", alertstate="firing", datname="web"}').keys() != servers:
        assert monotonic() < deadline
        sleep(2)


def test_a_report_on_a_replica_is_an_alert_until_replay_cancels_it(site: LabSite) -> None:
    site.await_verdict()
    replica, since = roles(site)[1], time()
    ask(site, "CREATE TABLE reported (id int)")
    site.await_verdict()
    with impatient(site, MONITOR):
        on(site, MONITOR, f"sed -i 's/> 3600)/> 5)/' {RULES} && grep -q 'backend.*> 5)' {RULES} && {RELOAD}")
        on(site, replica, f"systemd-run --uid=postgres --collect psql -d web -c {shlex.quote(REPORT)}")
        wait_for_alerts(site, {replica})
        ask(site, "DROP TABLE reported")
        wait_for_alerts(site, set())
    logged = journal(site, replica, "patroni", since)
    assert "recovery still waiting" in logged and "conflict with recovery" in logged


def test_every_member_reports_its_transaction_ids_and_can_report_prepared_transactions(site: LabSite) -> None:
    members = set(roles(site))
    assert query(site, 'pg_database_wraparound_age_datfrozenxid_seconds{datname="web"} > 0').keys() == members
    assert query(site, "pg_exporter_user_queries_load_error + on (server) pg_exporter_last_scrape_error") == (
        dict.fromkeys(members, 0)
    )
