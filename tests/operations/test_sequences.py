"""The order of the other operations, and what their commands print."""

import asyncio
import json
from contextlib import nullcontext
from datetime import UTC, datetime
from types import SimpleNamespace

import pytest

from colonnade.apply.drain.out_of_service import OutOfService
from colonnade.cli import recover as recover_command
from colonnade.cli import scale as scale_command
from colonnade.errors import UserError
from colonnade.observe.detached import DetachedCommands
from colonnade.operations import apply, apply_guards, drain, scale
from colonnade.operations.backup import backup, making
from colonnade.operations.backup.listing import Backup
from colonnade.operations.deploy import rollback
from colonnade.operations.deploy.access import connect
from colonnade.operations.dumps import dumps as import_export
from colonnade.operations.patch import patch
from colonnade.operations.patch.server_updates import ServerUpdates
from colonnade.operations.patch.turn import StoppedAt
from colonnade.operations.recover import recover
from colonnade.operations.session import load_session
from colonnade.operations.site_state import SiteState
from colonnade.operations.visit import Visit
from colonnade.remote.fleet import Fleet
from tests.apply.fleet import fleet_of
from tests.apply.world import machines, read
from tests.readings import all_well


def with_state(steps, module):
    """Of servers before their first apply."""
    design = load_session(steps.spec, None).known_design()
    steps.around(
        module, "read_site_state", SiteState(fleet_of(design), design, read(machines(design)), {}, design, (), "")
    )


@pytest.fixture
def applying(steps):
    with_state(steps, apply)
    for name in ("require_newest", "require_no_restore", "require_same_passphrase", "has_other_records"):
        steps.note(apply_guards, name)
    steps.note(apply_guards, "require_ready_servers")
    for name in ("store_vault", "fetch_programs", "record_beginning", "record_apply"):
        steps.note(apply, name)
    steps.note(apply.Execution, "run", {})
    return steps


def test_an_apply_checks_locks_executes_and_records(applying):
    assert ": applied " in applying.run("apply", "--yes")
    assert applying.events == [
        *(
            "read_site_state",
            "require_newest",
            "require_no_restore",
            "require_ready_servers",
            "require_same_passphrase",
            "site_lock",
        ),
        *(
            "recorded_run",
            "has_other_records",
            "store_vault",
            "fetch_programs",
            "record_beginning",
            "run",
            "record_apply",
            "end recorded_run",
            "end site_lock",
            "end read_site_state",
        ),
    ]


def test_from_python_it_prints_nothing_and_needs_a_yes(applying, capsys):
    session = load_session(applying.spec, None)
    with pytest.raises(UserError, match="confirmation required"):
        asyncio.run(apply.apply(session))
    assert "site_lock" not in applying.events
    assert asyncio.run(apply.apply(session, yes=True)).plan.changes
    assert capsys.readouterr() == ("", "")


def test_a_drain_has_no_lease(steps):
    with_state(steps, drain)
    for name in ("run_probes", "read_drained", "require_tier_survives", "undrain_servers"):
        steps.note(drain, name)
    steps.note(OutOfService, "stop_new_work", label=lambda outage, _, lease: (outage.stopping, lease))
    steps.note(drain, "wait_until_idle", True, lambda fleet, drains, within: within)
    steps.note(drain, "wait_until_closed", True)
    steps.note(drain, "read_detached", DetachedCommands())
    assert steps.run("drain", "b", "--within", "7") == "b is drained, until: colonnade undrain b\n"
    assert steps.events[1:-2] == [
        *("site_lock", "run_probes", "read_drained", "require_tier_survives", (["patroni", "valkey"], None), 7),
        "read_detached",
    ]
    assert steps.run("undrain", "b") == "b is in rotation\n"
    assert steps.events[-5:-2] == ["site_lock", "wait_until_closed", "undrain_servers"]


@pytest.fixture
def patching(steps):
    site = load_session(steps.spec, None).site
    status = SimpleNamespace(servers=all_well(site), stands_by_for=None)
    steps.connect(patch)
    steps.around(patch, "Connections", SimpleNamespace(fleet=Fleet({})))
    steps.around(patch, "recorded_run")
    steps.note(patch, "_read", patch.PatchPlan(site, {"a": ServerUpdates(units=("nginx.service",))}, status, ()))
    steps.note(patch.PatchPlan, "require_ready")
    steps.note(patch, "find_primary")
    steps.note(patch, "update_extensions")
    steps.note(patch, "send_report", UserError("", "not sent"), lambda layout, subject, text: subject)
    return steps


@pytest.mark.parametrize("stops", [False, True])
def test_a_patch_is_printed_and_reported_also_when_it_stops(patching, capsys, stops):
    stopped = StoppedAt("a", UserError("a", "broken"), drained=True) if stops else None
    patching.note(patch, "take_turns", patch.PatchOutcome(() if stops else ("a",), (), stopped))
    with pytest.raises(UserError, match="broken; a stays drained") if stops else nullcontext():
        printed = patching.run("patch", "-o", "json")
    (server,) = json.loads(capsys.readouterr().out if stops else printed)["servers"]
    assert server["result"] == ("failed" if stops else "patched")
    assert patching.events == [
        *("Connections", "recorded_run", "_read", "require_ready", "take_turns"),
        *(() if stops else ("find_primary", "update_extensions")),
        *("end recorded_run", "end Connections"),
        "patch stopped" if stops else "patch succeeded",
    ]


def test_a_dry_run_takes_no_lock(patching):
    assert "restart of nginx.service" in patching.run("patch", "--dry-run")
    assert patching.events == ["_read", "require_ready"]


def test_the_spec_is_not_scaled_during_a_restore(steps):
    before = steps.spec.read_text()
    steps.note(scale_command, "_converge")
    steps.note(scale, "_require_no_restore", UserError("shop", "a restore is unfinished"))
    with pytest.raises(UserError, match="unfinished"):
        steps.run("scale", "web.workers=5", "--yes")
    assert steps.spec.read_text() == before
    steps.note(scale, "_require_no_restore")
    steps.run("scale", "web.workers=5", "--yes")
    assert "workers = 5" in steps.spec.read_text()
    assert steps.events[-1] == "_converge"


def test_an_import_is_migrated_under_the_lock(steps):
    url = "postgresql://old:secret@old.example.com/shop"
    for name in ("find_primary", "_check_old_database", "follow", "finish", "_migrate"):
        steps.note(import_export, name)
    steps.note(
        import_export, "plan_database_import", lambda session, app, source: import_export.Import(app, source, {}, "")
    )
    steps.note(import_export.Import, "run")
    steps.note(import_export, "room_of")
    steps.note(import_export, "copied", "1 of 2")
    assert steps.run("db", "import", url, "--yes").startswith("web has the data of old.example.com/shop, after ")
    assert steps.events == [
        *("plan_database_import", "site_lock", "find_primary", "room_of", "run", "_migrate", "end site_lock")
    ]
    assert steps.run("db", "follow", url, "--yes") == "web follows old.example.com/shop: 1 of 2 tables are copied\n"
    assert steps.events.index("_check_old_database") < steps.events.index("follow")
    assert steps.run("db", "follow", url, "--finish").startswith("web has the data of ")
    assert steps.events[-4:] == ["find_primary", "finish", "_migrate", "end site_lock"]


def test_backups_are_made_one_after_the_other(steps):
    steps.connect(backup)
    listings = iter([(), (Backup("a", "1F", "full", datetime.now(UTC), 1),)] * 2)
    steps.note(making, "read_all_backups", lambda *_: next(listings), lambda *_: "list")
    steps.run("backup", "now")
    first, second = ([f"{name}: {making.STATE}", "list", f"{name}: {making.START}", "list"] for name in "ab")
    assert steps.events == first + second


def test_a_rollback_has_the_lock(steps):
    steps.note(connect, "free_connections")
    steps.note(rollback, "return_to", "r1")
    steps.around(rollback, "recorded_run", run := SimpleNamespace())
    assert steps.run("rollback").startswith("web: release r1 is live, ")
    assert steps.events == [
        "site_lock",
        "free_connections",
        "recorded_run",
        "return_to",
        "end recorded_run",
        "end site_lock",
    ]
    assert run.subject == "release r1"


def test_a_recovery_says_what_comes_next(steps):
    steps.connect(recover)
    steps.around(recover, "recorded_run")
    steps.note(recover.Recovery, "run", ("a", 1), lambda recovery: recovery.lost)
    steps.note(recover_command, "connect_and_visit", Visit("shop", ("web",)), lambda _, lost: f"visit without {lost}")
    takes_writes, serves, then = steps.run("recover", "--lost", "c", "--yes").splitlines()
    assert takes_writes.endswith(" takes writes on a")
    assert serves.startswith("shop serves: ")
    assert then.startswith("next: install c anew")
    assert steps.events == ["recorded_run", {"c"}, "end recorded_run", "visit without ['c']"]
