"""The order of a restore, and what it leaves behind when it fails."""

import asyncio
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from colonnade.cli import restore as restore_command
from colonnade.errors import Exit, UserError
from colonnade.model.plan import Plan
from colonnade.operations.apply import Applied
from colonnade.operations.backup.recovery_target import Goal, RecoveryTarget
from colonnade.operations.operator import Operator
from colonnade.operations.restore import beside as restore_beside
from colonnade.operations.restore import from_bucket as restore_from_bucket
from colonnade.operations.restore import restore
from colonnade.operations.restore.replace_database import Archived, DatabaseReplacement
from colonnade.operations.session import load_session
from colonnade.operations.visit import Visit
from colonnade.remote.connection import Remote
from colonnade.spec import load
from colonnade.spec.secrets.store import set_secret
from tests.sites import example
from tests.spec.conftest import APP

MOMENT = datetime(2026, 1, 1, tzinfo=UTC)
TARGET = RecoveryTarget(("--type=time",), "last-segment", MOMENT)
MARKED = replace(TARGET, warnings=("warning: backup F has a corrupt page",))
TO = ("restore", "--to", "2026-01-01 00:00 UTC")
PREPARATION = [
    *("site_lock", "recorded_run", "_plan", "unfinished_restore", "primary_by_files", "room_warnings"),
    *("primary_by_files", "maintenance on", "unmounted_uploads", "discard_former_data", "marked", "archive"),
]
END = ["end recorded_run", "end site_lock"]


def replace_steps(steps, module):
    steps.note(module, "primary_by_files", "b")
    steps.note(module, "mark_restore", label=lambda fleet, command: "marked" if command else "unmarked")
    steps.note(restore, "update_extensions")
    steps.around(module, "unmounted_uploads")
    steps.note(module, "await_mounts", {})
    steps.note(module, "discard_former_data")
    steps.note(module, "room_warnings", [])
    steps.note(module, "unfinished_restore")
    steps.note(DatabaseReplacement, "keep_present")
    steps.note(DatabaseReplacement, "run", label=lambda replacement, *_: f"replace, {replacement.primary} leads")


@pytest.fixture
def in_place(steps):
    replace_steps(steps, restore)
    steps.note(restore, "_plan", restore.RestorePlan(Goal(MOMENT), TARGET, None, []))
    steps.note(restore, "find_target")
    steps.note(restore, "forget_migrations")
    steps.note(restore, "show_page", label=lambda *_: "maintenance on")
    steps.note(restore, "hide_page", label=lambda *_: "maintenance off")
    steps.note(restore, "record_restore", label=lambda _, past: "finished" if past.is_finished else "begun")
    steps.note(DatabaseReplacement, "archive", Archived(1, "0/1"))
    steps.note(DatabaseReplacement, "start")
    steps.note(restore_command, "connect_and_visit", Visit("shop", ("web",)))
    return steps


def test_the_page_is_up_while_the_database_is_replaced(in_place):
    back, serves = in_place.run(*TO, "--yes").splitlines()
    assert " is back at " in back
    assert serves.startswith("shop serves: ")
    assert in_place.events == [
        *PREPARATION,
        *("find_target", "find_target", "begun", "keep_present", "replace, b leads"),
        *("end unmounted_uploads", "unmarked", "finished"),
        *("update_extensions", "await_mounts", "forget_migrations", "maintenance off"),
        *(f"{name}: systemctl start --no-block colonnade-backup" for name in "abc"),
        *END,
        "connect_and_visit",
    ]


def test_an_app_whose_uploads_do_not_mount_stays_in_maintenance_and_fails_the_restore(in_place):
    in_place.spec.write_text(in_place.spec.read_text() + APP.replace("apps.web", "apps.api") + 'prefix = "/api"\n')
    error = UserError("web", "its uploaded files are not mounted on b")
    in_place.note(restore, "await_mounts", lambda _, fleet, apps: {app: error for app in apps if app.name == "web"})
    in_place.note(restore, "hide_page", label=lambda _, fleet, apps, owner: ("off", [app.name for app in apps]))
    with pytest.raises(UserError, match=r"(?s)web: stays in maintenance.*not mounted on b.*maintenance off --app web"):
        in_place.run(*TO, "--yes")
    assert ("off", ["api"]) in in_place.events
    assert {"finished", "a: systemctl start --no-block colonnade-backup"} <= set(map(str, in_place.events))


def test_nothing_changes_before_the_confirmation(in_place):
    with pytest.raises(UserError) as caught:
        in_place.run(*TO)
    assert caught.value.exit_code == Exit.NEEDS_CONFIRMATION
    assert in_place.events == [*PREPARATION[:6], *END]


def test_a_marked_backup_is_named_before_the_confirmation(in_place):
    in_place.note(restore, "_plan", restore.RestorePlan(Goal(MOMENT), MARKED, None, []))
    with pytest.raises(UserError):
        in_place.run(*TO)
    assert "backup F has a corrupt page" in in_place.capsys.readouterr().err


def test_the_site_serves_again_if_the_last_commits_cannot_be_archived(in_place):
    in_place.note(DatabaseReplacement, "archive", UserError("b", "no archive"))
    with pytest.raises(UserError, match="no archive"):
        in_place.run(*TO, "--yes")
    assert in_place.events == [*PREPARATION, "unmarked", "start", "maintenance off", "end unmounted_uploads", *END]


def test_the_page_of_an_unfinished_restore_stays_if_the_last_commits_cannot_be_archived(in_place):
    in_place.note(restore, "unfinished_restore", "colonnade restore --undo")
    in_place.note(DatabaseReplacement, "archive", UserError("b", "no archive"))
    with pytest.raises(UserError, match="no archive"):
        in_place.run(*TO, "--yes")
    assert "maintenance off" not in in_place.events


def test_a_restore_that_could_not_be_undone_needs_without_undo(in_place):
    in_place.note(restore, "find_target", gap_before_the_last_commit)
    with pytest.raises(UserError, match="could not be undone"):
        in_place.run(*TO, "--yes")
    assert "replace, b leads" not in in_place.events and "maintenance off" in in_place.events
    in_place.run(*TO, "--yes", "--without-undo")
    assert "replace, b leads" in in_place.events and "begun" not in in_place.events


def gap_before_the_last_commit(remote, goal):
    if goal.position:
        raise UserError("b", "WAL is missing")


def test_without_undo_it_goes_on_without_them(in_place):
    in_place.note(DatabaseReplacement, "archive", UserError("b", "no archive"))
    in_place.run(*TO, "--yes", "--without-undo")
    assert "replace, b leads" in in_place.events
    assert "begun" not in in_place.events


def test_a_partly_restored_database_keeps_its_mark_and_the_page(in_place):
    in_place.note(DatabaseReplacement, "run", UserError("b", "the restore failed"))
    with pytest.raises(UserError, match="the restore failed"):
        in_place.run(*TO, "--yes")
    assert in_place.events == [
        *PREPARATION,
        *["find_target"] * 2,
        "begun",
        "keep_present",
        "run",
        "end unmounted_uploads",
        *END,
    ]


def test_a_disk_without_room_for_the_present_data_is_named_before_the_confirmation(in_place):
    in_place.note(restore, "room_warnings", ["warning: b has no room"])
    with pytest.raises(UserError):
        in_place.run(*TO)
    assert "b has no room" in in_place.capsys.readouterr().err


def test_half_a_database_is_not_kept_as_the_former_data(in_place):
    in_place.note(restore, "unfinished_restore", "colonnade restore --undo")
    in_place.note(restore, "primary_by_files")
    in_place.run(*TO, "--yes")
    assert not {"keep_present", "discard_former_data"} & set(in_place.events)


@pytest.fixture
def from_nothing(steps):
    bucket = 'bucket = "b-1"\nendpoint = "s3.example.com"\nregion = "eu"\naccess_key = "KEY"\nsecret_key = "SECRET"\n'
    steps.spec.write_text(f"{steps.spec.read_text()}\n[backups]\n{bucket}")
    for name in ("KEY", "SECRET"):
        set_secret(load(steps.spec), name, "value")
    replace_steps(steps, restore_from_bucket)
    steps.connect(restore_from_bucket)
    steps.note(restore_from_bucket, "apply", Applied(example("trio"), Plan((), ()), 0, 3))
    steps.note(restore_from_bucket, "read_all_backups", ["one"])
    steps.note(
        restore_from_bucket,
        "deploy_saved",
        label=lambda _, server, last_commit, on_live: f"deploy for {last_commit}",
    )
    steps.note(restore_from_bucket, "find_target", TARGET)
    steps.note(restore_from_bucket, "connect_and_visit", Visit("shop", ("web",)))
    steps.note(restore_from_bucket, "back_up")
    steps.note(DatabaseReplacement, "last_commit", MOMENT)
    steps.note(restore_from_bucket, "find_unused_data", [])
    return steps


def test_new_servers_are_applied_restored_deployed_and_backed_up(from_nothing):
    steps = from_nothing
    applied, back, serves = steps.run("restore", "--from-nothing", "--yes").splitlines()
    assert "nothing to do" in applied
    assert " is back, after " in back
    assert serves.startswith("shop serves: ")
    assert steps.events == [
        *("site_lock", "unfinished_restore"),
        *(f"{name}: rm -f /etc/colonnade/has-database" for name in "abc"),
        "unmarked",
        *("end site_lock", "apply", "site_lock", "recorded_run", "read_all_backups", "primary_by_files"),
        *("find_target", "room_warnings", "unmounted_uploads", "discard_former_data", "marked", "keep_present"),
        *("replace, b leads", "end unmounted_uploads", "unmarked", "last_commit"),
        *("update_extensions", "b: systemctl start --no-block colonnade-backup"),
        *("await_mounts", "find_unused_data", "end recorded_run", "end site_lock", f"deploy for {MOMENT}"),
        *("connect_and_visit", "back_up"),
    ]


def test_the_bucket_goes_back_before_anything_is_applied_and_uploads_before_they_are_mounted(from_nothing):
    from_nothing.note(restore_from_bucket, "revert_bucket", {})
    from_nothing.note(restore_from_bucket, "bring_back_uploads")
    from_nothing.run("restore", "--from-nothing", "--bucket-as-of", "2h", "--yes")
    order = ["revert_bucket", "apply", "replace, b leads", "bring_back_uploads", "end unmounted_uploads"]
    assert [event for event in from_nothing.events if event in order] == order


@pytest.mark.parametrize(
    ("words", "problem"),
    [
        (("--undo", "--bucket-as-of", "2h"), "with --from-nothing"),
        (("--from-nothing", "--bucket-as-of", "2999-01-01"), "future"),
    ],
)
def test_a_moment_of_the_bucket_that_means_nothing_is_refused(from_nothing, words, problem):
    with pytest.raises(UserError, match=problem):
        from_nothing.run("restore", *words, "--yes")
    assert not from_nothing.events


@pytest.mark.parametrize("target", [MARKED, replace(TARGET, archived=datetime.now(UTC) + timedelta(days=1))])
def test_a_warning_about_the_bucket_stops_the_restore_until_the_one_question_has_shown_it(from_nothing, target):
    events = from_nothing.events

    def find_target(*_):
        if "apply" not in events:
            raise UserError("b", "pgbackrest: not found")
        return target

    def restore():
        session = load_session(from_nothing.spec, None, Operator(log=events.append, confirm=events.append))
        asyncio.run(restore_from_bucket.restore_from_bucket(session))

    from_nothing.note(restore_from_bucket, "find_target", find_target)
    with pytest.raises(UserError, match="asks: colonnade restore --from-nothing"):
        restore()
    assert (events.count("Go on?"), events.count("marked")) == (1, 0)
    first_run = len(events)
    restore()
    shown = [event[:8] for event in events[first_run:] if event.startswith(("warning: ", "Go on?", "marked"))]
    assert shown == ["warning:", "Go on?", "warning:", "marked"]


def test_a_site_whose_partner_has_served_last_is_refused_before_anything_is_applied(from_nothing):
    overlay = 'name = "shop-b"\npartner = "production"\n[servers]\ninherit = false\nall = { s = "198.51.100.7" }\n'
    from_nothing.spec.with_name("colonnade.standby.toml").write_text(overlay)
    from_nothing.note(restore_from_bucket, "fetch_takeover", ({"serving": "shop-b"}, None))
    with pytest.raises(UserError, match=r"into colonnade\.standby\.toml, and run the command with -e standby"):
        from_nothing.run("restore", "--from-nothing", "--yes")
    assert from_nothing.events == ["site_lock", "fetch_takeover", "end site_lock"]
    sheet = from_nothing.run("backup", "sheet")
    assert "colonnade.standby.toml" in sheet and "the path /shop-b" in sheet


@pytest.fixture
def beside(steps):
    steps.connect(restore_beside)
    for name in ("read_all_backups", "require_within"):
        steps.note(restore_beside, name)
    steps.note(restore_beside, "read_past_restores", ())
    steps.note(restore_beside, "find_target", TARGET)
    steps.note(restore_beside, "find_primary", lambda _, fleet: fleet.remotes["a"])
    steps.note(restore_beside, "find_replica", lambda _, fleet: fleet.remotes["c"])

    def answer(remote, words, stdin, receive):
        receive(b"progress: replays WAL\n")
        receive(b"noon\n")
        return 0, b""

    steps.note(Remote, "stream", answer, lambda remote, words, *_: f"{remote.server.name}: {words}")
    return steps


def test_a_copy_is_made_on_a_replica_after_the_primary_has_archived(beside):
    assert beside.run(*TO, "--beside") == "last commit in it: noon\nread it: colonnade psql --beside\n"
    commands = [event.replace(restore_beside.ROOT, "") for event in beside.events if ": " in event]
    assert commands[:2] == ["a: /archive", "c: /beside start --type=time 2>&1"]
