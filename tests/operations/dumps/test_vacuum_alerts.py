"""The alerts for old transactions and wraparound fire on what the real exporter reads from a primary and a replica."""

from __future__ import annotations

import json
import re

import pytest

from colonnade.components.shared.postgres.paths import AS_POSTGRES
from tests.operations.dumps.postgres_on_loopback import wait_until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]
NAMES = ("TransactionOld", "PreparedTransactionOld", "WraparoundNear")
# With the options of a server, but without its address and TLS.
EXPORTER = """. /etc/default/prometheus-postgres-exporter; export DATA_SOURCE_NAME
options=$(echo $ARGS | sed 's/--web[^ ]*//g')
prometheus-postgres-exporter $options --web.listen-address=127.0.0.1:1$PGPORT >/dev/null 2>&1 &"""
PROMETHEUS = "cd /tmp; cat >prometheus.yml; prometheus --config.file=prometheus.yml >prometheus.log 2>&1 &"
RULES = "/etc/prometheus/rules/colonnade.yml"


@pytest.fixture(scope="module")
def firing(running):
    """Returns the alerts that fire. An hour lasts two seconds here: tests/rules has the real times."""
    members, primary = (running.primary, running.replica), running.primary
    rules = re.sub(r" for: \w+", " for: 0s", primary.shell(f"cat {RULES}")).replace("> 3600", "> 2")
    primary.shell(f"cat >{RULES}", re.sub(r"interval: \w+", "interval: 1s", rules))
    for member in members:
        member.shell(EXPORTER)
    targets = [{"targets": [f"127.0.0.1:1{m.port}"], "labels": {"server": m.server.name}} for m in members]
    scrapes = [{"job_name": "postgres", "static_configs": targets}]
    times = {"scrape_interval": "3s", "evaluation_interval": "1s"}
    primary.shell(PROMETHEUS, json.dumps({"global": times, "rule_files": [RULES], "scrape_configs": scrapes}))

    def alerts():
        answer = primary.attempt("curl -sf 127.0.0.1:9090/api/v1/alerts")
        labels = [] if answer.status else [alert["labels"] for alert in json.loads(answer.text)["data"]["alerts"]]
        keys = ("alertname", "severity", "datname", "server")
        return {" ".join(own[key] for key in keys if key in own) for own in labels if own["alertname"] in NAMES}

    return alerts


@pytest.mark.parametrize("member", ["primary", "replica"])
def test_an_idle_transaction_on_any_member(running, firing, member):
    postgres = getattr(running, member)
    alert = f"TransactionOld warning web {postgres.server.name}"
    with postgres.session("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1;"):
        wait_until(lambda: alert in firing())
    wait_until(lambda: alert not in firing())


def test_a_prepared_transaction_until_it_is_rolled_back(running, firing):
    primary = running.primary
    primary.sql("BEGIN; CREATE TABLE forgotten (); PREPARE TRANSACTION 'left'")
    wait_until(lambda: firing() == {"PreparedTransactionOld warning web"})
    primary.sql("ROLLBACK PREPARED 'left'")
    wait_until(lambda: not firing())


def test_wraparound_until_the_runbooks_vacuum_has_run(running, firing):
    primary = running.primary
    primary.sql("ALTER SYSTEM SET autovacuum = off; ALTER SYSTEM SET autovacuum_freeze_max_age = 2000000000")
    primary.sql("ALTER SYSTEM RESET synchronous_standby_names")
    running.replica.control("stop")
    primary.control("stop")
    # A billion transactions later. A file of pg_xact has the outcomes of 2^20 transactions.
    segment = 1000
    primary.shell(f"{AS_POSTGRES} truncate -s 256K {primary.data}/pg_xact/{segment:04X}")
    primary.shell(f"{AS_POSTGRES} pg_resetwal -x {segment << 20} {primary.data}")
    primary.control("start")
    wait_until(lambda: {"WraparoundNear warning web", "WraparoundNear critical web"} <= firing())
    primary.shell("runuser -u postgres -- vacuumdb --all --freeze")
    wait_until(lambda: not firing())
