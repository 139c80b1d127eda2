"""Takeovers in a world without machines: with faults, a second operator, and a second site that still runs."""

import re
from contextlib import nullcontext
from unittest.mock import AsyncMock

import pytest

from colonnade.errors import Exit, UserError
from colonnade.model.finding import Finding
from colonnade.onhost.lib import standby_paths as paths
from colonnade.operations.operator import Operator
from colonnade.operations.standby import decide, promotion, take_over, upgrade
from tests.operations.standby.faults import (
    KINDS,
    all_goes,
    assert_ends_well,
    begun_handover,
    bucket_goes,
    moments,
    nothing,
    old_site_is_cut_off,
    old_site_loses_ssh,
    run_with,
)
from tests.operations.standby.world import START, Killed


@pytest.mark.parametrize("kind", KINDS)
def test_a_takeover_ends_with_one_site_that_serves(new_world, kind):
    world = run_with(new_world, kind, nothing, 0)
    assert getattr(world, KINDS[kind][1]).serves and not world.both_wrote


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["killed", bucket_goes, old_site_loses_ssh])
@pytest.mark.parametrize("kind", ["planned", "lost, but it runs"])
def test_so_it_does_after_a_fault_at_any_request(new_world, kind, fault):
    """test_every_fault.py has all kinds and faults."""
    for moment in moments(new_world, kind):
        run_with(new_world, kind, fault, moment)


def test_these_tests_notice_that_the_member_furthest_behind_is_promoted(new_world, monkeypatch):
    monkeypatch.setattr(promotion, "most_advanced", lambda all: min(all, key=lambda name: all[name]["position"]))
    with pytest.raises(AssertionError, match="another member has replayed more"):
        run_with(new_world, "lost without the bucket, but it runs", nothing, 0)


def test_these_tests_notice_that_the_old_site_gets_no_time_to_stop(new_world, monkeypatch):
    monkeypatch.setitem(take_over.ACTIONS, decide.Step.AWAIT_FENCE, take_over.ACTIONS[decide.Step.RAISE_FAILURES])
    with pytest.raises(AssertionError, match="both sites have taken writes"):
        run_with(new_world, "lost, but it runs out of reach", nothing, 0)


@pytest.mark.parametrize(
    ("noted", "is_named"),
    [(None, False), (("saved", 600), False), (("newer", 600), True), (("older", 400), False)],
    ids=["by 0.6.0", "saved", "not saved", "the database is behind"],
)
def test_a_takeover_after_a_loss_names_a_live_release_that_the_bucket_lacks(new_world, noted, is_named):
    world = new_world()
    old_site_loses_ssh(world)
    world.release_saved_at, world.noted_releases = 500, {"web": noted} if noted else {}
    world.take_over(world.new, lost=True)
    before_question, _, _ = "\n".join(world.log).partition("takes over without")
    assert bool(re.search(r"ran release \w+ of web.*\nRelease saved starts instead", before_question)) == is_named


def after_record(world, change):
    world.on_call = lambda _: change() if world.calls[-1][1] == "publish" else None


@pytest.mark.parametrize(("stuck", "primary"), [(("s1", "s2", "s3"), "s1"), (("s1", "s2"), "s3")])
def test_wal_beyond_a_gap_is_a_bonus_after_the_record(new_world, stuck, primary):
    world = new_world()
    old_site_loses_ssh(world)
    after_record(world, lambda: [setattr(world.new.servers[name], "is_stuck", True) for name in stuck])
    world.take_over(world.new, lost=True)
    assert world.new.serves and world.new.primary.name == primary
    assert any("the end of the archive is out of reach" in line for line in world.log)
    assert any(line.startswith("the last commit of shop that this site has") for line in world.log)


def test_a_follower_that_diverges_after_the_record_is_promoted(new_world):
    world = new_world()
    after_record(world, lambda: setattr(world.new.servers["s1"], "has_diverged", True))
    world.take_over(world.new, lost=True)
    assert world.new.serves


@pytest.mark.parametrize("options", [{}, {"lost": True}])
def test_stand_by_restores_a_chosen_site_whose_followers_are_broken(new_world, options):
    world = new_world()
    members = world.new.servers.values()
    world.on_call = lambda _: [server.files.pop(paths.FOLLOWS, None) for server in members if server.takeover] and None
    with pytest.raises(UserError, match="colonnade stand-by"):
        world.take_over(world.new, **options)
    world.on_call = lambda _: None
    for server in members:
        server.files[paths.FOLLOWS] = ""
    with pytest.raises(UserError, match="run take-over with -e standby"):
        world.take_over(world.old)
    world.stand_by(world.new)
    world.take_over(world.new, **options)
    assert_ends_well(world, world.new)
    with pytest.raises(UserError, match="is the site that serves"):
        world.stand_by(world.new)


def test_a_silent_bucket_chooses_nothing(new_world):
    world = new_world()
    bucket_goes(world)
    with pytest.raises(UserError, match="take-over --lost --without-bucket"):
        world.take_over(world.new, lost=True)
    assert world.old.serves and not any(paths.FROZEN in server.files for server in world.new.servers.values())


@pytest.mark.parametrize("loss", [bucket_goes, all_goes])
def test_a_script_needs_no_option_to_go_on_without_a_deleted_bucket(new_world, loss):
    loss(world := new_world())
    world.bucket_is_deleted, world.new.live = True, {"web"}
    with pytest.raises(UserError, match="has no backups"):
        world.take_over(world.new, lost=True)
    assert_ends_well(world, world.new)


@pytest.mark.parametrize("loss", [bucket_goes, all_goes])
def test_an_operator_is_asked_whether_to_go_on_without_a_silent_bucket(new_world, loss):
    loss(world := new_world())
    shown = []
    world.new.session.operator, world.new.live = Operator(confirm=lambda _: shown.extend(world.log)), {"web"}
    with pytest.raises(UserError, match="has no backups"):
        world.take_over(world.new, lost=True, yes=False)
    assert any("the writes and releases that only the bucket has" in line for line in shown)
    assert_ends_well(world, world.new)


def test_without_an_answer_the_standby_follows_as_before(new_world):
    bucket_goes(world := new_world())
    with pytest.raises(UserError) as refused:
        world.take_over(world.new, lost=True, yes=False)
    assert refused.value.exit_code == Exit.NEEDS_CONFIRMATION and world.old.serves
    assert not any(paths.FROZEN in server.files or server.takeover for server in world.new.servers.values())


def test_a_deleted_bucket_does_not_let_a_call_off_ignore_a_silent_partner(new_world):
    begun_handover(world := new_world())
    bucket_goes(world)
    world.bucket_is_deleted, world.new.has_ssh = True, False
    with pytest.raises(UserError, match="says whether it has taken over"):
        world.take_over(world.old, lost=True)


@pytest.mark.parametrize(("command", "aim"), [("take_over", "new"), ("take_over", "old"), ("stand_by", "old")])
def test_an_operator_who_reaches_both_sites_stops_the_old_one_without_the_bucket(new_world, command, aim):
    world = new_world()
    old_site_is_cut_off(world)
    world.take_over(world.new, lost=True)
    world.old.has_ssh, world.bucket_is_up = True, False
    assert world.old.serves
    with nullcontext() if aim == "new" else pytest.raises(UserError):
        getattr(world, command)(getattr(world, aim))
    assert world.new.serves and not world.old.primary
    world.old.boot()
    assert not world.old.primary


def test_a_record_that_another_operator_has_written_meanwhile_is_not_overwritten(new_world):
    world = new_world()
    theirs = {"number": 1, "serving": "shop-b", "at": START, "lost": True}
    begun_handover(world)
    world.on_call = lambda _: (
        world.calls[-1][1] == "write_stage" and setattr(world.new.servers["s2"], "takeover", theirs)
    )
    with pytest.raises(UserError, match="another take-over has chosen shop-b meanwhile"):
        world.take_over(world.old)
    assert not world.old.primary


def test_a_call_off_beats_a_record_that_only_the_silent_bucket_has_whatever_the_clocks_say(new_world, monkeypatch):
    world = new_world()
    world.on_call = lambda _: "killed" if world.calls[-1][1] == "keep_newest" else None
    with pytest.raises(Killed):
        world.take_over(world.new)
    assert world.objects
    world.on_call, world.bucket_is_up = lambda _: None, False
    monkeypatch.setattr(take_over, "time", lambda: 0)
    world.take_over(world.old)
    assert_ends_well(world, world.old)


@pytest.mark.parametrize(
    ("saved_at", "lost", "migrated"), [(START - 60, True, []), (START + 60, True, ["web"]), (START + 60, False, [])]
)
def test_only_a_database_that_is_older_than_the_release_is_migrated(new_world, saved_at, lost, migrated):
    """The first case is also that of a rollback, a failed deploy, and a deploy that has migrated and not ended."""
    world = new_world()
    world.release_saved_at, world.old.is_on = saved_at, not lost
    world.on_call = lambda _: "killed" if world.calls[-1][1] == "start" else None
    with pytest.raises(Killed):
        world.take_over(world.new, lost=lost)
    world.on_call = lambda _: None
    world.advance(600)
    world.take_over(world.new)
    assert world.new.migrated == migrated


def test_an_app_that_fails_keeps_back_neither_visitors_nor_the_first_backup(new_world):
    world = new_world()
    world.on_call = lambda _: "refused" if world.calls[-1][1] == "start" else None
    with pytest.raises(UserError, match="the connection was lost"):
        world.take_over(world.new)
    assert (world.new.route, world.new.backups) == ("serve", 1)


def test_a_process_that_crashes_leaves_the_takeover_unfinished(new_world):
    world = new_world()
    world.on_call = lambda _: "refused" if world.calls[-1][1] == "require_processes" else None
    with pytest.raises(UserError):
        world.take_over(world.new)
    world.on_call = lambda _: None
    assert world.take_over(world.new).has_taken_over and not world.take_over(world.new).has_taken_over


@pytest.mark.parametrize("options", [{}, {"ignore_checks": True}, {"lost": True}])
def test_a_failed_check_stops_a_planned_takeover_and_stands_above_the_question_after_a_loss(
    new_world, monkeypatch, options
):
    world = new_world()
    finding = Finding("error", "s1", "lacks the extension vector", "colonnade apply")
    monkeypatch.setattr(take_over, "read_obstacles", AsyncMock(return_value=[finding]))
    with nullcontext() if options else pytest.raises(UserError, match=r"(?s)--ignore-checks.*lacks the extension"):
        world.take_over(world.new, **options)
    assert world.new.serves == bool(options) != world.old.serves
    assert not options or re.search(r"(?s)warning: s1: lacks the extension.*shop-b takes over", "\n".join(world.log))


def test_the_releases_are_saved_before_the_first_backup(new_world):
    world = new_world()
    world.take_over(world.new)
    assert list(dict.fromkeys(what for _, what in world.calls if what in ("save", "make_backups"))) == [
        "save",
        "make_backups",
    ]


def test_an_upgrade_needs_a_rehearsal_of_the_live_releases(new_world):
    (world := new_world()).upgrade()
    for server in world.new.servers.values():
        server.files[paths.REHEARSED] = "web=earlier"
    with pytest.raises(UserError, match="have not been rehearsed on PostgreSQL 42; nothing was changed"):
        world.take_over(world.new)
    assert world.old.serves


def test_the_old_site_serves_again_by_itself_after_a_failed_conversion(new_world, monkeypatch):
    (world := new_world()).upgrade()
    monkeypatch.setattr(upgrade, "convert", AsyncMock(side_effect=UserError("s1", "the disk is full")))
    with pytest.raises(UserError, match="the disk is full") as caught:
        world.take_over(world.new)
    assert world.old.serves and not world.objects and not world.promotions and not caught.value.hint
