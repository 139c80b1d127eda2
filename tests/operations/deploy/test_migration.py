"""When a deploy runs a migration, when it runs it again, and what it says of a failure."""

from __future__ import annotations

import time
from dataclasses import replace
from itertools import count
from types import SimpleNamespace

import pytest

from colonnade.errors import Exit, UserError
from colonnade.onhost.programs.app.guard_migration import holds_others_up
from colonnade.operations.deploy.migrations import migration, migration_reports
from colonnade.operations.deploy.migrations.migration_reports import describe_wait

BLOCKER = {"pid": 812, "user": "web", "state": "idle in transaction", "since": 0, "statement": "SELECT\n \x1b[2J 1"}
WAIT = {"event": "waits", "statement": "ALTER TABLE t", "blockers": [BLOCKER]}
CANCEL = {**WAIT, "event": "cancelled"}
CLEAN = {"event": "ended", "unrecorded": "", "is_over": True}
HALF_DONE = {**CLEAN, "unrecorded": "UPDATE prices"}


@pytest.fixture
def app1(bench):
    """The server that migrates."""
    return bench.world.machines["app1"]


def kill_after(bench, work, step):
    """Interrupts the work just after this step."""
    world, take_step = bench.world, bench.world.step

    def step_then_die(what):
        take_step(what)
        if what == step:
            world.steps_left = 0

    with world.patch.context() as patch:
        patch.setattr(world, "step", step_then_die)
        assert bench.killed_after(10_000, work)


@pytest.mark.parametrize("files", [{}, {"ignores_errors": ""}])
def test_a_cancelled_run_is_tried_again_and_the_pools_reconnect_each_time(bench, app1, monkeypatch, files):
    monkeypatch.setattr(migration_reports, "FIRST_PAUSE", 0)
    bench.write(**files)
    app1.failures = [[CANCEL, CLEAN]] * 2
    assert bench.world.serving(bench.deploy())
    assert app1.migrations == 3
    assert bench.world.log.count("app2: reconnect") == 3
    first, _ = [line for line in bench.said if "tried again" in line]
    assert "ALTER TABLE t waits for process 812 of web, idle in transaction" in first
    assert first.isprintable()


@pytest.mark.parametrize(
    ("reports", "limit", "result", "says"),
    [
        # The guard of an older release, which has no last report.
        ([CANCEL], 600, "exit-code", "was cancelled; .* may be half done"),
        ([CANCEL, HALF_DONE], 600, "exit-code", "may be half done, from: UPDATE prices"),
        ([CANCEL, CLEAN], 3, "exit-code", "no lock within migrate_limit"),
        ([WAIT, CLEAN], 40, "timeout", "ended at migrate_limit, 40 s; its last wait: ALTER TABLE t waits [^;]*$"),
        ([WAIT, CLEAN | {"is_over": False}], 40, "timeout", "has not confirmed that its last statement has ended"),
    ],
)
def test_otherwise_the_deploy_stops_and_names_the_blocker(bench, app1, reports, limit, result, says):
    bench.app = replace(bench.app, migrate_limit=limit)
    app1.failures, app1.result = [reports], result
    with pytest.raises(UserError, match=says) as raised:
        bench.deploy()
    assert "pg_terminate_backend(812)" in raised.value.hint
    assert app1.migrations == 1


def test_a_migration_that_keeps_waiting_says_who_waits_for_whom():
    report = {**WAIT, "unrecorded": "UPDATE prices", "held_up": ["SELECT 2", "SELECT 3"]}
    assert list(describe_wait(report, 60)) == [
        "migrate: ALTER TABLE t waits for process 812 of web, idle in transaction, begun 60 s ago: SELECT [2J 1",
        "  2 queries wait for migrate, the longest: SELECT 2",
        "  migrate is not cancelled, because a second run could repeat: UPDATE prices",
        "  to end the transaction that it waits for: colonnade psql --admin -- -c 'SELECT pg_terminate_backend(812)'",
    ]


@pytest.mark.parametrize("interrupted", ["", "rollback", "rollback to it", "deploy"])
def test_a_release_that_becomes_live_anew_is_migrated_again(bench, app1, interrupted):
    """Its migration may have been undone since."""
    bench.deploy()
    bench.write(main="2")
    second = bench.deploy()
    if interrupted == "rollback":
        kill_after(bench, bench.rollback, "app1: start_release")
    else:
        bench.rollback()
    if interrupted == "rollback to it":
        kill_after(bench, lambda: bench.rollback(second), "app1: start_release")
    if interrupted == "deploy":
        kill_after(bench, bench.deploy, "app1: write_intent")
    assert app1.migrations == 2
    assert bench.world.serving(bench.deploy())
    assert app1.migrations == 3


def test_the_rest_of_an_interrupted_deploy_does_not_migrate_again(bench, app1):
    bench.deploy()
    bench.write(main="2")
    bench.deploy()
    bench.rollback()
    for steps in count(1, 3):
        if not bench.killed_after(steps, bench.deploy):
            break
    assert app1.migrations == 3
    assert any("migrate has already run" in line for line in bench.said)


def test_a_server_that_catches_up_with_the_live_release_causes_no_migration(bench, app1):
    bench.deploy()
    bench.write(main="2")
    bench.world.away.add("app2")
    bench.deploy()
    bench.world.away.clear()
    assert bench.world.serving(bench.deploy())
    assert app1.migrations == 2


def test_a_failure_that_nobody_has_seen_stops_the_next_deploy_once(bench, app1):
    bench.deploy()
    bench.write(main="2")
    app1.failures = [[HALF_DONE]]
    kill_after(bench, bench.deploy, "app1: run_migration")
    with pytest.raises(UserError, match=r"in the interrupted deploy, migrate failed.*half done, from: UPDATE prices"):
        bench.deploy()
    assert app1.migrations == 2
    assert bench.world.serving(bench.deploy())
    assert app1.migrations == 3


def test_an_unseen_failure_that_has_left_nothing_does_not(bench, app1):
    app1.failures = [[CANCEL, CLEAN]]
    kill_after(bench, bench.deploy, "app1: run_migration")
    assert bench.world.serving(bench.deploy())
    assert app1.migrations == 2


def test_a_rollback_warns_of_an_unseen_failure(bench, app1):
    first = bench.deploy()
    bench.write(main="2")
    app1.failures = [[HALF_DONE]]
    kill_after(bench, bench.deploy, "app1: run_migration")
    assert bench.rollback() == first
    assert any(line.startswith("warning: app1") and "half done" in line for line in bench.said)


def test_no_second_migration_starts_while_the_first_may_run_on_a_lost_server(bench, monkeypatch):
    async def lose_connection(*_, **__):
        bench.world.away.add("app1")
        raise UserError("app1", "the connection was lost", exit_code=Exit.UNREACHABLE)

    with monkeypatch.context() as patch:
        patch.setattr(migration, "ask", lose_connection)
        with pytest.raises(UserError, match="the connection was lost"):
            bench.deploy()
    # The next operator's clock is a day ahead.
    monkeypatch.setattr(migration, "time", SimpleNamespace(time=lambda: time.time() + 86400, monotonic=time.monotonic))
    with pytest.raises(UserError, match="cannot be asked whether it still is"):
        bench.deploy()
    assert bench.world.machines["app2"].migrations == 0


@pytest.mark.parametrize(
    ("waited", "others_waited", "blocks_replicas", "is_cancelled"),
    [
        (300, None, False, False),
        (2, 1, False, False),
        (2, 1.6, False, True),
        (0.1, 9, False, False),
        (2, None, True, True),
        (0.5, 1.5, False, True),
        (0.49, 1.5, False, False),
        (1.49, None, True, False),
    ],
)
def test_the_guard_cancels_only_what_waits_and_holds_others_up(waited, others_waited, blocks_replicas, is_cancelled):
    wait = {"waited": waited, "others_waited": others_waited, "blocks_replicas": blocks_replicas}
    assert holds_others_up(wait) is is_cancelled


def test_a_unit_whose_start_is_queued_has_not_ended(bench):
    machine = bench.world.machines["app1"]
    machine.starts_late = True
    bench.app = replace(bench.app, collect="touch static/collected")
    assert bench.world.serving(bench.deploy())
    assert (machine.collections, machine.migrations) == (1, 1)
