"""Ten real machines: servers crash and daemons are killed, reloaded and configured, under traffic."""

from __future__ import annotations

import pytest

from tests.lab.browser import Browser
from tests.lab.machines import lost, on
from tests.lab.sites import LabSite
from tests.lab.traffic import UNNOTICED, traffic

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]


def test_a_lost_web_server_and_a_lost_app_server_cost_no_write_and_rejoin(guestbook: LabSite) -> None:
    guestbook.await_verdict()
    with traffic(guestbook) as running, lost(guestbook, "web1", "app1"):
        running.await_writes(30)
        tiers = guestbook.await_verdict("degraded")["tiers"]
        assert (tiers["web"]["alive"], tiers["app"]["alive"]) == (1, 1)
    assert max(running.seen.longest_gap, running.seen.longest_read_gap) < UNNOTICED


def test_a_session_lives_on_when_the_cache_loses_its_primary(guestbook: LabSite) -> None:
    guestbook.await_verdict()
    visitor = Browser(guestbook)
    before = [visitor.visits() for _ in range(3)][-1]
    assert before is not None
    visitor.settle()
    with traffic(guestbook) as running, lost(guestbook, guestbook.primary("valkey")):
        assert visitor.await_visits() > before
        running.await_writes(30)


def test_a_killed_load_balancer_costs_no_write_and_comes_back(guestbook: LabSite) -> None:
    guestbook.await_verdict()
    with traffic(guestbook) as running:
        on(guestbook, guestbook.holder(), "pkill -KILL -x haproxy")
        running.await_writes(30)
        guestbook.await_verdict()


def test_a_reload_drops_nothing(guestbook: LabSite) -> None:
    guestbook.await_verdict()
    holder = guestbook.holder()
    servers = {"haproxy": holder, "keepalived": holder, "nginx": "web1", "colonnade-endpoints": "web2"}
    with traffic(guestbook) as running:
        for unit, server in {**servers, "pgbouncer": "app1"}.items():
            on(guestbook, server, f"systemctl reload {unit}.service")
            running.await_writes(30)
            assert not running.seen.failures, unit
    assert not running.seen.failures


def test_a_cache_that_is_killed_and_back_before_it_is_missed_keeps_every_session(guestbook: LabSite) -> None:
    """A replica takes over, since the append-only file may lack the last writes."""
    guestbook.await_verdict()
    visitor = Browser(guestbook)
    before = [visitor.visits() for _ in range(3)][-1]
    assert before is not None
    victim = guestbook.primary("valkey")
    on(
        guestbook,
        victim,
        "systemctl kill -s KILL valkey-server@web.service && systemctl restart valkey-server@web.service",
    )
    after = visitor.await_visits()
    guestbook.await_verdict()
    assert guestbook.primary("valkey") not in (None, victim)
    assert after > before


def test_a_configuration_the_daemon_refuses_leaves_the_old_one_standing(guestbook: LabSite) -> None:
    """Somebody has spoiled a file that it includes."""
    spec = guestbook.spec.read_text()
    guestbook.spec.write_text(spec + '\n[web]\nmax_body = "33m"\n')
    for server in ("web1", "web2"):
        on(guestbook, server, "echo 'nonsense;' >> /etc/nginx/mime.types")
    try:
        refused = guestbook.run("apply", "-e", "lab", "--yes", check=False)
    finally:
        guestbook.spec.write_text(spec)
        for server in ("web1", "web2"):
            on(guestbook, server, "sed -i /nonsense/d /etc/nginx/mime.types")
    assert refused.returncode == 1
    assert "nginx.conf was not accepted; the old file is kept" in refused.stderr
    assert "33m" not in on(guestbook, "web1", "cat /etc/nginx/nginx.conf")
    guestbook.run("apply", "-e", "lab", "--yes")
    guestbook.await_verdict()


def test_a_new_limit_of_the_cache_needs_no_restart(guestbook: LabSite) -> None:
    guestbook.await_verdict()
    visitor = Browser(guestbook)
    before, primary_before = visitor.visits(), guestbook.primary("valkey")
    assert before is not None
    spec = guestbook.spec.read_text()
    guestbook.spec.write_text(spec + '\n[cache]\nmax_memory = "96mb"\n')
    try:
        with traffic(guestbook) as running:
            guestbook.run("apply", "-e", "lab", "--yes")
    finally:
        guestbook.spec.write_text(spec)
    limit = on(guestbook, primary_before, "/etc/colonnade/valkey/ask web CONFIG GET maxmemory")
    assert limit.split() == ["maxmemory", str(96 << 20)]
    assert guestbook.primary("valkey") == primary_before
    assert visitor.await_visits() > before
    assert not [what for _, what in running.seen.failures if what.startswith("GET")]
    guestbook.run("apply", "-e", "lab", "--yes")


def test_a_restart_of_the_cache_hands_the_primary_over_first(guestbook: LabSite) -> None:
    guestbook.await_verdict()
    visitor = Browser(guestbook)
    before, primary_before = visitor.visits(), guestbook.primary("valkey")
    assert before is not None
    on(guestbook, primary_before, "echo '# edited by hand' >>/etc/colonnade/valkey/apps/web/valkey.conf")
    with traffic(guestbook) as running:
        done = guestbook.run("apply", "-e", "lab", "--yes")
    assert f"{primary_before} is the cache's primary" in done.stderr
    assert guestbook.primary("valkey") != primary_before
    assert visitor.await_visits() > before
    assert not [what for _, what in running.seen.failures if what.startswith("GET")]
    guestbook.await_verdict()


def test_a_second_apply_is_told_who_holds_the_lock(guestbook: LabSite) -> None:
    on(guestbook, "web1", "echo '# by hand' >>/etc/nginx/nginx.conf")
    for server in ("db1", "db2"):
        on(guestbook, server, "systemd-run -q --unit=holder flock /run/colonnade.lock sleep 600")
        on(guestbook, server, "echo somebody else >/run/colonnade.lock")
    refused = guestbook.run("apply", "-e", "lab", "--yes", check=False)
    for server in ("db1", "db2"):
        on(guestbook, server, "systemctl stop holder")
    assert refused.returncode == 5
    assert "locked by somebody else" in refused.stderr
    guestbook.run("apply", "-e", "lab", "--yes")
