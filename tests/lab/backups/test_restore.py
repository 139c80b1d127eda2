"""Restores across a change of PostgreSQL's limits, and moments that cannot be restored."""

from __future__ import annotations

import pytest

from colonnade.onhost.lib.valkey import ASK
from tests.lab.backups.queries import ask
from tests.lab.machines import on
from tests.lab.releases import rewritten
from tests.lab.sites import LabSite
from tests.lab.traffic import traffic

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1500)]
ON_SERVER = "runuser -u postgres -- psql -Atc"


def test_restores_pass_a_limit_that_was_raised_and_lowered(site: LabSite) -> None:
    raised = f"{site.spec.read_text()}\n[postgres]\nsettings = {{ max_locks_per_transaction = 512 }}\n"
    with rewritten(site.spec, raised):
        site.run("apply", "-e", "lab", "--yes")
        with traffic(site) as running:
            running.await_writes(20)
        site.run("restore", "-e", "lab", "--beside", "--to", ask(site, "SELECT clock_timestamp()"))
        assert set(running.seen.acknowledged) <= set(ask(site, "SELECT key FROM entries", "--beside").split())
        site.run("restore", "-e", "lab", "--end-beside")
        site.run("backup", "now", "-e", "lab")
    site.run("apply", "-e", "lab", "--yes")
    site.await_verdict()

    ask(site, "CREATE SEQUENCE invoices")
    moment = ask(site, "SELECT clock_timestamp()")
    # A recovery stops at this commit, before the WAL of the sequence.
    ask(site, "SELECT pg_current_xact_id()")
    ask(site, "SELECT max(nextval('invoices')) FROM generate_series(1, 50)")
    on(site, site.primary("valkey"), f"{ASK} web SET profile-of-50 Ada")
    site.run("restore", "-e", "lab", "--to", moment, "--yes")
    assert ask(site, "SELECT nextval('invoices')") == "51"
    assert on(site, site.primary("valkey"), f"{ASK} web EXISTS profile-of-50").strip() == "0"
    # A replica whose replay has paused still streams, and confirms commits.
    position = ask(site, "SELECT pg_current_wal_lsn()")
    site.await_verdict()
    for server in site.session.site.by_name:
        replayed = f"SELECT NOT pg_is_in_recovery() OR pg_last_wal_replay_lsn() >= '{position}'"
        on(site, server, f'for _ in $(seq 60); do {ON_SERVER} "{replayed}" | grep -qx t && exit; sleep 1; done; false')


def test_a_moment_outside_the_backups_is_refused_with_the_span_that_there_is(site: LabSite) -> None:
    for moment in ("2001-01-01 12:00", "2999-01-01 12:00"):
        refused = site.run("restore", "-e", "lab", "--to", moment, "--yes", check=False)
        assert refused.returncode and "can be restored to any second since" in refused.stderr
    site.await_verdict()
