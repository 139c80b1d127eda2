"""Readers and a tunnel through a migration, the removal of a reader, and the loss of the primary's server."""

import re
import subprocess
from contextlib import ExitStack

import pytest

from tests.lab.conftest import standing
from tests.lab.machines import on
from tests.lab.sql_access.clients import has_ended, migrate, reading, ssh, tunnel, write_project
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1200)]
ON_REPLICA = "SELECT pg_is_in_recovery(), count(*) FROM orders"


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    site = write_project(tmp_path_factory.mktemp("sql"), "abc")
    # Without the limits of time, only the site can end a reader that is in its way.
    spec = site.spec.read_text().replace("limit = 8, ", "")
    site.spec.write_text(f'{spec}[postgres.settings]\nmax_standby_streaming_delay = "10min"\n')
    with standing(site):
        yield site


def test_removing_a_reader_ends_its_sessions_and_no_others(site):
    with reading(site, "anna", "b") as anna, reading(site, "bi", "b") as bi:
        until(lambda: bi.ask(ON_REPLICA) == "t|3", "the reader cannot read on a replica", 30)
        assert anna.count_with_jdbc(5) == ["3"] * 5
        with anna.open_transaction() as staying, bi.open_transaction() as leaving:
            site.spec.write_text(re.sub(r"(?m)^bi = .*\n", "", site.spec.read_text()))
            site.run("apply", "--yes", "-e", "lab")
            assert has_ended(leaving)
            assert not has_ended(staying)
        assert "authentication failed" in bi.ask("SELECT 1")
    refused = subprocess.run([*ssh(site, "bi", "b"), "-N"], text=True, capture_output=True, timeout=60)
    assert "Permission denied" in refused.stderr


def test_open_transactions_hold_up_neither_a_migration_nor_a_failover(site):
    """The tunnel uses the first server, so it loses its own server together with the primary."""
    if site.primary("patroni") != "a":
        on(site, "a", "patronictl -c /etc/patroni/config.yml switchover --candidate a --force")
        site.await_verdict()
    with tunnel(site) as operator, reading(site, "anna", "b") as anna, ExitStack() as stack:
        assert operator.count_with_jdbc(20) == ["3"] * 20
        consoles = [stack.enter_context(anna.open_transaction()) for _ in range(4)]
        for replica in "bc":
            assert anna.user in on(site, replica, "runuser -u postgres -- psql -c 'TABLE pg_stat_activity'")
        migrate(site, "ALTER TABLE orders ADD note text;")
        assert operator.ask("INSERT INTO users VALUES ('before') RETURNING 1") == "1"

        site.lab("stop", "a")
        assert operator.ask("INSERT INTO users VALUES ('after'); SELECT count(*) FROM users") == "2"
        assert any(has_ended(console) for console in consoles)
        until(lambda: anna.ask(ON_REPLICA) == "t|3", "the reader does not come back", 60)
        until(lambda: "after" in anna.ask("TABLE users"), "the replica does not catch up", 60)
        assert "note text" in anna.dump()

        (replica,) = set("bc") - {site.primary("patroni")}
        on(site, replica, "systemctl stop patroni")
        until(lambda: "no replica is up to date" in anna.ask("SELECT 1"), "the reader reaches the primary", 60)
