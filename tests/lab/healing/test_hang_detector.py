"""When the hang detector commits, on a real primary. guestbook/test_drills.py has the primary that is frozen."""

from __future__ import annotations

import shlex

import pytest

from colonnade.components.shared.postgres.paths import AS_POSTGRES
from colonnade.onhost.programs.patroni.hang_detector import INTERVAL
from tests.lab.machines import on
from tests.lab.sites import LabSite
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]


def test_writes_no_wal_between_heartbeats(site: LabSite) -> None:
    primary, position = site.primary("patroni"), "SELECT pg_current_wal_insert_lsn()"

    def is_quiet() -> bool:
        before, *_, after = psql(site, primary, position, f"SELECT pg_sleep({2 * INTERVAL})", position)
        return before == after

    until(is_quiet, "an idle primary should not commit at every check", 60)


def test_commits_while_wal_waits_for_the_disk(site: LabSite) -> None:
    """Only a commit shows that the writing of WAL is stuck. Twice, because one commit may be the heartbeat."""
    primary = site.primary("patroni")
    (writer,) = psql(site, primary, "SELECT pid FROM pg_stat_activity WHERE backend_type = 'walwriter'")
    on(site, primary, f"kill -STOP {writer}")
    try:
        for _ in range(2):
            await_flush_of_new_record(site, primary)
    finally:
        on(site, primary, f"kill -CONT {writer}")


def test_spares_a_primary_whose_logins_are_slow(site: LabSite) -> None:
    """A login takes longer than `frozen_after`, as behind a busy postmaster."""
    primary = site.primary("patroni")
    reload = "SELECT pg_reload_conf()"
    delay = ("ALTER SYSTEM SET pre_auth_delay = 20", reload, "SELECT pg_sleep(22)")
    psql(site, primary, *delay, "ALTER SYSTEM RESET pre_auth_delay", reload)
    assert "but PostgreSQL still commits" in on(site, primary, "journalctl -u colonnade-canary --since -1min -o cat")
    site.await_verdict()
    assert site.primary("patroni") == primary


def await_flush_of_new_record(site: LabSite, primary: str) -> None:
    (end,) = psql(site, primary, "SELECT pg_logical_emit_message(false, 'test', repeat('x', 100))")
    query = f"SELECT pg_current_wal_flush_lsn() >= '{end}'"
    until(lambda: psql(site, primary, query) == ["t"], "the hang detector should commit", 60)


def psql(site: LabSite, server: str, *queries: str) -> list[str]:
    commands = " ".join(f"-c {shlex.quote(query)}" for query in queries)
    return on(site, server, f"{AS_POSTGRES} psql -AtXq {commands}").split()
