"""A migration that its guard has cancelled."""

from __future__ import annotations

from dataclasses import replace

import pytest

from colonnade.components.app.programs.guard_migration import holds_others_up
from colonnade.errors import UserError
from colonnade.release import migration_locks

BLOCKER = {"pid": 812, "user": "web", "state": "idle in transaction", "since": 0, "statement": "SELECT\n \x1b[2J 1"}
CANCEL = {"event": "cancelled", "statement": "ALTER TABLE t", "is_undone": True, "blockers": [BLOCKER]}


def test_a_transaction_is_tried_again_and_the_pools_reconnect_each_time(bench, monkeypatch):
    monkeypatch.setattr(migration_locks, "FIRST_PAUSE", 0)
    bench.world.machines["app1"].cancels = [CANCEL, CANCEL]
    assert bench.world.serving(bench.deploy())
    assert bench.world.machines["app1"].migrations == 3
    assert bench.world.log.count("app2: reconnect") == 3
    first, _ = [line for line in bench.said if "tried again" in line]
    assert "ALTER TABLE t waits for process 812 of web, idle in transaction" in first
    assert first.isprintable()


@pytest.mark.parametrize(
    ("is_undone", "limit", "says"), [(False, 600, "may be half done"), (True, 3, "no lock within migrate_limit")]
)
def test_otherwise_the_deploy_stops_and_names_the_blocker(bench, is_undone, limit, says):
    bench.app = replace(bench.app, migrate_limit=limit)
    bench.world.machines["app1"].cancels = [CANCEL | {"is_undone": is_undone}]
    with pytest.raises(UserError, match=says) as raised:
        bench.deploy()
    assert "pg_terminate_backend(812)" in raised.value.hint
    assert bench.world.machines["app1"].migrations == 1


@pytest.mark.parametrize(
    ("waited", "others_waited", "blocks_replicas", "is_cancelled"),
    [
        (300, None, False, False),
        (2, 1, False, False),
        (2, 1.6, False, True),
        (0.1, 9, False, False),
        (2, None, True, True),
    ],
)
def test_the_guard_cancels_only_what_waits_and_holds_others_up(waited, others_waited, blocks_replicas, is_cancelled):
    wait = {"waited": waited, "others_waited": others_waited, "blocks_replicas": blocks_replicas}
    assert holds_others_up(wait) is is_cancelled
