"""One record says what is live: also after a server has missed a change, and for an earlier moment."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from datetime import UTC, datetime

import pytest

from colonnade.cli.output.releases import as_document, listed
from colonnade.components.local_proxy.record_watch import read_missed
from colonnade.errors import UserError
from colonnade.model.probe import Output, Reading
from colonnade.model.site import Role
from colonnade.onhost.lib.live_record import SETTINGS, Report, behind, live_value
from colonnade.onhost.steps import pausing, release
from colonnade.operations.deploy.record.change_numbers import choose_number, is_safe, may_be_overruled
from colonnade.operations.deploy.run_command import healthy_server
from colonnade.operations.deploy.saved.release_terms import Fit, Term, fit_release, terms_of
from colonnade.operations.restore.restore_releases import Choice, changed_since
from tests.operations.deploy.absent_site import apply, deploy, look, note, releases_running, survey, without
from tests.operations.deploy.interrupted_site import make_site
from tests.readings import all_well
from tests.sites import example

BLUE = (("COLOR", "blue"),)
IRREVERSIBLE = "colonnade: irreversible\n"


@pytest.fixture
def site(request, tmp_path, monkeypatch):
    site = make_site(getattr(request, "param", 2), tmp_path, monkeypatch)
    site.app = replace(site.app, migrate="true")
    yield site
    site.world.disconnect()


def miss_a_hotfix(site, **flaws):
    first = deploy(site, "1")
    with without(site, "a"):
        return first, deploy(site, "2", **flaws)


def test_a_server_in_the_middle_of_a_deploy_and_a_new_server_are_not_behind():
    reports = {"a": Report("v2", "v1", 1), "b": Report("v1", "v1", 1), "new": Report("v1"), "empty": Report("")}
    assert (live_value(reports.values()), behind(reports)) == ("v1", [])


def test_a_line_that_none_of_its_servers_follows_does_not_count():
    reports = {"a": Report("v1", "v1", 1), "b": Report("v1", "v2", 2)}
    assert (live_value(reports.values()), behind(reports)) == ("v1", [])


@pytest.mark.parametrize(
    ("moment", "kept", "fit"),
    [
        (5, ["v1"], Fit("v2", True, "", "")),
        (25, ["v1"], Fit("v1", False, "v1", "")),
        (25, [], Fit("v2", True, "v1", "")),
        (35, ["v1"], Fit("v1", False, "v1", "v2")),
        (45, [], Fit("v2", False, "v2", "")),
    ],
)
def test_which_release_belongs_to_a_database(moment, kept, fit):
    assert fit_release([Term("v1", 10, 20), Term("v2", 30, 40)], moment, "v2", kept) == fit


def test_a_line_of_0_5_0_is_not_live_in_the_second_in_which_its_deploy_began():
    assert terms_of([{"release": "v1", "result": "live", "at": "1970-01-01T00:00:10Z"}]) == [Term("v1", 10, 11)]


def test_a_restore_to_a_moment_inside_a_deploy_takes_the_release_before(site):
    first, moments = deploy(site, "1"), {}
    site.world.on_step = lambda: moments.update({site.world.machines["a"].migrations: datetime.now(UTC)})
    second = deploy(site, "2")
    assert datetime.fromisoformat(listed(survey(site))[0].at) <= moments[1]
    ((_, change),) = asyncio.run(changed_since([site.release], moments[1]))
    assert change.describe(Choice.THEN) == (
        f"web: goes back to release {first}, which was live then; the deploy of {second} was running, and may have "
        "migrated"
    )
    assert asyncio.run(changed_since([site.release], datetime.now(UTC))) == []


@pytest.mark.parametrize("site", [2, 3], indirect=True)
@pytest.mark.parametrize("is_held", [False, True])
def test_a_failed_deploy_leaves_each_server_as_it_was(site, is_held):
    deploy(site, "1")
    site.world.away.add("a")
    deploy(site, "2", says=IRREVERSIBLE)
    site.world.away.clear()
    if is_held:
        look(site)
    before = releases_running(site)
    with pytest.raises(UserError) as caught:
        deploy(site, "3", tires="")
    assert type(caught.value) is UserError
    assert releases_running(site) == before


def test_a_rollback_after_a_return_goes_back_one_release(site):
    deploy(site, "0")
    first, _ = miss_a_hotfix(site)
    assert site.rollback() == first == site.require_finished()[0]


def test_a_rollback_copies_the_hotfix_that_a_server_has_missed(site):
    _, hotfix = miss_a_hotfix(site)
    deploy(site, "3")
    assert site.rollback() == hotfix == site.require_finished()[0]


def test_a_deploy_key_says_that_it_skips_that_hotfix(site):
    first, hotfix = miss_a_hotfix(site)
    deploy(site, "3")
    site.with_key = True
    assert site.rollback() == first
    assert any(line.startswith(f"warning: release {hotfix} is skipped") for line in site.said)


def test_an_irreversible_migration_is_remembered_after_an_earlier_failure(site):
    first, machine = deploy(site, "1"), site.world.machines["a"]
    machine.failures = [[{"event": "error"}]]
    with pytest.raises(UserError):
        deploy(site, "2", says=IRREVERSIBLE)

    def interrupt():
        if machine.current() != first:
            site.world.steps_left = 0

    site.world.on_step = interrupt
    assert site.killed_after(10**6, lambda: deploy(site, "2", says=IRREVERSIBLE))
    site.world.on_step = lambda: None
    with pytest.raises(UserError, match="is marked irreversible"):
        site.rollback()


def test_a_server_that_is_behind_runs_nothing_until_apply_brings_it_up_to_date(site):
    deploy(site, "1")
    with without(site, "a"):
        hotfix = deploy(site, "2")
        site.apply(env=BLUE)
    assert note(site, "a") == f"has missed release {hotfix} and new settings, and does not run the app"
    machine = site.world.machines["a"]
    machine.boot()
    machine.systemd(["systemctl", "start", "colonnade-web-tick.service"])
    site.restart()
    asyncio.run(site.release.migrate())
    look(site)
    assert (site.running("a"), machine.state("colonnade-web-tick.service")) == ({}, "inactive")
    apply(site)
    assert (site.require_finished(), note(site, "a")) == ((hotfix, "blue"), "")
    assert {line["verb"] for line in as_document("web", survey(site))["history"]} == {"deploy", "migrate"}


def test_a_server_that_is_behind_serves_while_no_current_server_can(site):
    first, _ = miss_a_hotfix(site)
    with without(site, "b"):
        look(site)
        assert site.require_one_generation("a")[0] == first
    assert site.running("a") == {}


def test_a_deploy_starts_nothing_with_the_old_secret(site):
    deploy(site, "1")
    with without(site, "a"):
        site.apply(env=BLUE)
    machine = site.world.machines["a"]
    before = machine.migrations, len(machine.starts)
    second = deploy(site, "2")
    assert (machine.migrations, len(machine.starts)) == before
    assert "warning: a has missed new settings, so it stays behind until: colonnade apply" in site.said
    apply(site)
    assert site.require_finished() == (second, "blue")


def test_settings_that_have_failed_leave_no_server_behind(site):
    first = deploy(site, "1")
    with without(site, "a"), pytest.raises(UserError, match="keeps its old settings"):
        site.apply(env=(("CRASH", "1"),))
    assert site.require_finished() == (first, "red")


def test_a_new_server_gets_the_app_from_a_server_that_gives_up_its_role(site):
    """The connections know the roles of the spec. The layout of that moment still has the app on both servers."""
    with without(site, "b"):
        live = deploy(site, "1")
    former = site.world.machines["a"]
    former.server = replace(former.server, roles=former.server.roles - {Role.APP})
    apply(site)
    assert releases_running(site) == {"a": {live}, "b": {live}}
    assert survey(site).all[1].report(SETTINGS) == survey(site).all[0].report(SETTINGS)


def test_a_short_history_keeps_the_lines_that_are_in_force(site, monkeypatch):
    monkeypatch.setattr(release, "HISTORY", 1)
    deploy(site, "1")
    with without(site, "a"):
        site.apply(env=BLUE)
        for version in "234":
            deploy(site, version)
    assert "new settings" in note(site, "a")


def test_the_end_of_maintenance_waits_for_no_process_of_a_server_that_is_behind(site):
    miss_a_hotfix(site)
    site.world.run("a", pausing.pause, "web")
    assert site.world.run("a", pausing.resume, "web") is None
    assert site.running("a") == {}


@pytest.mark.parametrize(("app", "chosen"), [("web", "b"), ("api", "a")])
def test_a_command_does_not_run_on_a_server_that_is_behind_with_its_app(app, chosen):
    trio = example("trio")
    readings = all_well(trio)
    readings["a"] += (Reading("app", "changes", *read_missed(app, Output(0, "has missed new settings"))),)
    assert healthy_server(trio.apps[0], readings) == chosen


def test_an_old_worker_that_ignores_sigterm_is_killed_at_the_next_look(site):
    deploy(site, "1")
    machine = site.world.machines["a"]
    (machine.root / "current/app/sick").touch()
    machine.busy = True
    with without(site, "a"):
        deploy(site, "2")
    assert machine.killed == []
    look(site)
    assert machine.killed == ["colonnade-web@1.service", "colonnade-web@2.service"]
    assert machine.state("colonnade-web-queue@1.service") == "deactivating"


@pytest.mark.parametrize(
    ("proposed", "stored", "number"),
    [(1, [0, 0], 1), (8, [0, 0], 8), (4, [3, 3], 4), (2, [1, 3], 4), (3, [3, 1], 4), (5, [], 5)],
    ids=["new site", "site of 0.6.0", "nothing missed", "two missed", "one missed", "key on a site of 0.6.0"],
)
def test_a_change_gets_a_number_above_all_that_were_given_out(proposed, stored, number):
    assert choose_number(proposed, stored) == number


@pytest.mark.parametrize(("stored", "expected"), [([3, 3], False), ([3, 4], True), ([0, 0], False), ([], False)])
def test_a_later_number_may_overrule_the_live_release(stored, expected):
    assert may_be_overruled(3, stored) == expected


@pytest.mark.parametrize(
    ("failed", "answered", "has_absentees", "expected"),
    [(0, 2, True, True), (1, 2, True, True), (1, 1, True, False), (3, 0, False, True)],
)
def test_full_disks_of_the_lock_stop_a_change_only_while_an_app_server_is_away(
    failed, answered, has_absentees, expected
):
    assert is_safe(voters=3, failed=failed, answered=answered, has_absentees=has_absentees) == expected


@pytest.mark.parametrize("version", ["fix", "1"], ids=["a new release", "the release that the server has"])
def test_the_last_deploy_is_live_after_two_outages_in_turn(site, version):
    deploy(site, "1")
    site.world.away = {"a"}
    deploy(site, "2")
    deploy(site, "3")
    site.world.away = {"b"}
    last = deploy(site, version)
    lines = survey(site).history
    deploy(site, version)
    assert survey(site).history == lines
    site.world.away = set()
    look(site)
    assert releases_running(site) == {"a": {last}, "b": set()}
    assert note(site, "b").startswith(f"has missed release {last}")
