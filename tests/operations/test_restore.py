"""The order of a restore, and what it leaves behind when it fails."""

from datetime import UTC, datetime
from types import SimpleNamespace

import pytest

from colonnade.errors import Exit, UserError
from colonnade.model.plan import Plan
from colonnade.operations import restore, restore_beside, restore_from_bucket
from colonnade.operations.apply import Applied
from colonnade.restore.replace_database import Archived, DatabaseReplacement
from colonnade.spec import load
from colonnade.spec.secrets.store import set_secret
from tests.sites import example

MOMENT, TARGET = datetime(2026, 1, 1, tzinfo=UTC), SimpleNamespace(options=("--type=time",))
TO = ("restore", "--to", "2026-01-01 00:00 UTC")
PREPARATION = [
    *("site_lock", "recorded_run", "_plan", "unfinished_restore", "primary_by_files", "primary_by_files"),
    *("maintenance on", "unmounted_uploads", "marked", "archive"),
]
END = ["end recorded_run", "end site_lock"]


def replace_steps(steps, module):
    steps.note(module, "primary_by_files", "b")
    steps.note(module, "mark_restore", label=lambda fleet, command: "marked" if command else "unmarked")
    steps.around(module, "unmounted_uploads")
    steps.note(DatabaseReplacement, "run", label=lambda replacement, _: f"replace, {replacement.primary} leads")


@pytest.fixture
def in_place(steps):
    replace_steps(steps, restore)
    steps.note(restore, "_plan", restore.RestorePlan(MOMENT, TARGET, None, []))
    steps.note(restore, "unfinished_restore")
    steps.note(restore, "require_all_wal")
    steps.note(restore, "switch_maintenance", label=lambda site, fleet, state, apps: f"maintenance {state}")
    steps.note(restore, "record_restore", label=lambda _, past: "finished" if past.is_finished else "begun")
    steps.note(DatabaseReplacement, "archive", Archived(1, "0/1"))
    steps.note(DatabaseReplacement, "start")
    return steps


def test_the_page_is_up_while_the_database_is_replaced(in_place):
    assert " is back at " in in_place.run(*TO, "--yes")
    assert in_place.events == [
        *PREPARATION,
        *("require_all_wal", "begun", "replace, b leads", "end unmounted_uploads", "unmarked", "finished"),
        "maintenance off",
        *(f"{name}: systemctl start --no-block colonnade-backup" for name in "abc"),
        *END,
    ]


def test_nothing_changes_before_the_confirmation(in_place):
    with pytest.raises(UserError) as caught:
        in_place.run(*TO)
    assert caught.value.exit_code == Exit.NEEDS_CONFIRMATION
    assert in_place.events == [*PREPARATION[:5], *END]


def test_the_site_serves_again_if_the_last_commits_cannot_be_archived(in_place):
    in_place.note(DatabaseReplacement, "archive", UserError("b", "no archive"))
    with pytest.raises(UserError, match="no archive"):
        in_place.run(*TO, "--yes")
    assert in_place.events == [*PREPARATION, "unmarked", "start", "maintenance off", "end unmounted_uploads", *END]


def test_without_undo_it_goes_on_without_them(in_place):
    in_place.note(DatabaseReplacement, "archive", UserError("b", "no archive"))
    in_place.run(*TO, "--yes", "--without-undo")
    assert "replace, b leads" in in_place.events
    assert "begun" not in in_place.events


def test_a_partly_restored_database_keeps_its_mark_and_the_page(in_place):
    in_place.note(DatabaseReplacement, "run", UserError("b", "the restore failed"))
    with pytest.raises(UserError, match="the restore failed"):
        in_place.run(*TO, "--yes")
    assert in_place.events == [*PREPARATION, "require_all_wal", "begun", "run", "end unmounted_uploads", *END]


def test_new_servers_are_applied_restored_and_deployed(steps):
    bucket = 'bucket = "b-1"\nendpoint = "s3.example.com"\nregion = "eu"\naccess_key = "KEY"\nsecret_key = "SECRET"\n'
    steps.spec.write_text(f"{steps.spec.read_text()}\n[backups]\n{bucket}")
    for name in ("KEY", "SECRET"):
        set_secret(load(steps.spec), name, "value")
    replace_steps(steps, restore_from_bucket)
    steps.connect(restore_from_bucket)
    steps.note(restore_from_bucket, "apply", Applied(example("trio"), Plan((), ()), 0, 3))
    steps.note(restore_from_bucket, "read_backups", ["one"])
    steps.note(restore_from_bucket.ReleaseStore, "load")
    steps.note(restore_from_bucket, "deploy")
    applied, back = steps.run("restore", "--from-nothing", "--yes").splitlines()
    assert "nothing to do" in applied
    assert " is back, after " in back
    assert steps.events == [
        "site_lock",
        *(f"{name}: rm -f /etc/colonnade/has-database /etc/colonnade/unfinished-restore" for name in "abc"),
        *("end site_lock", "apply", "site_lock", "recorded_run", "read_backups", "primary_by_files"),
        *("unmounted_uploads", "marked", "replace, b leads", "end unmounted_uploads", "unmarked"),
        *("end recorded_run", "end site_lock", "load", "deploy"),
    ]


def test_a_copy_is_made_on_a_replica_after_the_primary_has_archived(steps):
    steps.connect(restore_beside)
    for name in ("read_backups", "read_past_restores", "require_within", "require_all_wal"):
        steps.note(restore_beside, name)
    steps.note(restore_beside, "target_at", TARGET)
    steps.note(restore_beside, "find_primary", lambda _, fleet: fleet.remotes["a"])
    steps.note(restore_beside, "find_replica", lambda _, fleet: fleet.remotes["c"])
    assert steps.run(*TO, "--beside") == "last commit in it: done\nread it: colonnade psql --beside\n"
    commands = [event.replace(restore_beside.ROOT, "") for event in steps.events if ": " in event]
    assert commands == ["a: /archive", "c: /beside start --type=time"]
