"""Settings of PostgreSQL that need a restart."""

from __future__ import annotations

from time import time

import pytest

from tests.lab.database import PATRONICTL, journal, roles, sql
from tests.lab.machines import lose_during, on
from tests.lab.releases import applied, rewritten
from tests.lab.sites import LabSite
from tests.lab.traffic import traffic
from tests.postgres_paths import DATA

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1200)]
SHOW = ("SHOW shared_preload_libraries", "SHOW max_locks_per_transaction")
STARTED = "SELECT extract(epoch FROM pg_postmaster_start_time())"
VERIFICATION = "colonnade-backup-verification"
VERIFY_MEANWHILE = f"until grep -q missing {DATA}/postgresql.conf; do sleep 0.2; done; systemctl restart {VERIFICATION}"


def test_they_take_effect_on_replicas_first_and_a_lower_value_does_too(site: LabSite):
    former, *replicas = roles(site)
    settings = '[postgres]\nsettings = { shared_preload_libraries = "auto_explain", max_locks_per_transaction = 333 }'
    with traffic(site), applied(site, settings):
        assert [sql(site, name, *SHOW).split() for name in roles(site)] == [
            ["auto_explain,pg_stat_statements", "333"]
        ] * 3
        assert site.primary("patroni") != former
        assert max(float(sql(site, name, STARTED)) for name in replicas) < float(sql(site, former, STARTED))
    assert [sql(site, name, *SHOW).split() for name in roles(site)] == [["pg_stat_statements", "256"]] * 3
    assert "Pending restart" not in on(site, former, f"{PATRONICTL} list")


def test_a_primary_that_is_lost_while_a_replica_restarts_is_replaced_and_the_next_apply_finishes(site: LabSite):
    primary, *replicas = roles(site)
    apply = ("apply", "-e", "lab", "--yes")

    def is_restarting() -> bool:
        return any(on(site, name, f"test -e {DATA}/postmaster.pid || echo stopped") for name in replicas)

    spec = f"{site.spec.read_text()}\n[postgres]\nsettings = {{ max_locks_per_transaction = 300 }}\n"
    with traffic(site) as running, rewritten(site.spec, spec):
        try:
            assert f"error: {primary}: " in lose_during(site, primary, apply, is_restarting)
            running.await_writes(10)
        finally:
            site.lab("start", primary)
        site.await_verdict(within=240)
        site.run(*apply)
        assert [sql(site, name, SHOW[1]) for name in roles(site)] == ["300"] * 3
    site.run(*apply)


def test_a_replica_that_does_not_start_gets_its_old_value_back_and_the_rest_is_left_alone(site: LabSite):
    primary, *replicas = roles(site)
    spec, started = site.spec.read_text(), time()
    site.spec.write_text(f'{spec}\n[postgres]\nsettings = {{ shared_preload_libraries = "missing" }}\n')
    try:
        plan = site.run("plan", "-e", "lab", check=False).stdout
        assert "+shared_preload_libraries = missing" in plan and plan.count("restart patroni.service") == 3
        for name in replicas:
            on(site, name, f"systemd-run --unit=verify-meanwhile sh -c '{VERIFY_MEANWHILE}'")
        failed = site.run("apply", "-e", "lab", "--yes", check=False)
    finally:
        site.spec.write_text(spec)
        for name in replicas:
            on(site, name, f"systemctl stop verify-meanwhile {VERIFICATION} || true")
    assert failed.returncode == 1 and "it runs with its former settings again" in failed.stderr
    assert 'could not access file "missing"' in failed.stderr
    # The weekly test of the backups has met that setting, which says nothing about the backups.
    assert any('could not access file "missing"' in journal(site, name, VERIFICATION, started) for name in replicas)
    site.await_verdict()
    assert site.primary("patroni") == primary
    assert sum("missing" in journal(site, name, "patroni", started) for name in replicas) == 1
    assert "nothing to do" in site.run("plan", "-e", "lab").stdout
