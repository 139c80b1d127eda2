"""What `plan` says about the site of an older release, and what `apply` refuses."""

import re
from dataclasses import replace

import pytest

from colonnade.cli.output.plan import as_document, summary
from colonnade.model.plan import Change, LastApply, Plan
from colonnade.model.upgrade import DefaultChange, Upgrade
from colonnade.onhost.lib.standby_paths import UNFINISHED_TAKEOVER
from colonnade.operations.opening.unfinished_restore import app_restore_mark
from colonnade.upgrade import changed_defaults
from colonnade.upgrade.releases import FIRST, NEWEST, site_release
from colonnade.upgrade.steps.survey import MARKS
from colonnade.version import VERSION
from tests.apply.world import applied, machines, read
from tests.promises.releases import ROOT
from tests.sites import example
from tests.upgrade.conftest import applied_by

POOL = DefaultChange("apps.web.database.pool", "each worker has sessions", old='"transaction"', new='"session"')
PLAN = Plan((), (Change("a", "base", "change", "/etc/hosts"),), LastApply("0.7.0", False))


def only(monkeypatch, change):
    monkeypatch.setattr(changed_defaults, "CHANGES", {"0.8.0": (lambda old: [change],)})


def test_a_plan_names_a_changed_default_with_the_line_that_keeps_the_old_value(reviewed, monkeypatch):
    only(monkeypatch, POOL)
    upgrade, refusals = reviewed()
    plan, keep = replace(PLAN, upgrade=upgrade), 'pool = "transaction" in [apps.web.database]'
    assert not refusals
    assert f"! {POOL.key}: new default: {POOL.text}\n  To keep the old behaviour: {keep}\n" in summary(plan)
    assert as_document(example("trio"), plan, {})["defaults"] == [{"key": POOL.key, "text": POOL.text, "keep": keep}]


def test_a_harmful_change_is_refused_until_the_spec_states_the_key(reviewed, monkeypatch):
    only(monkeypatch, replace(POOL, harm="90 sessions do not fit"))
    (refusal,) = reviewed()[1]
    assert (refusal.where, "90 sessions do not fit" in refusal.problem) == (POOL.key, True)
    assert re.findall(r'pool = "(\w+)" in \[apps.web.database]', refusal.hint) == ["transaction", "session"]
    upgrade, refusals = reviewed(values=[POOL.key])
    assert not upgrade.defaults and not refusals


def test_the_release_that_has_begun_a_restore_or_a_takeover_must_finish_it(reviewed, monkeypatch):
    only(monkeypatch, POOL)
    assert list(MARKS.values()) == [app_restore_mark("*"), UNFINISHED_TAKEOVER]
    (refusal,) = reviewed("0.6.0", unfinished=["take-over"])[1]
    assert "`take-over` is unfinished" in refusal.problem and "with colonnade 0.6.0" in refusal.hint


def test_a_site_of_this_version_has_no_upgrade(reviewed, monkeypatch):
    only(monkeypatch, replace(POOL, harm="90 sessions do not fit"))
    assert reviewed(VERSION) == (Upgrade(), [])


@pytest.mark.parametrize(("version", "interrupts"), [(None, True), ("0.6.0", True), ("0.7.0", False)])
def test_only_the_upgrade_of_the_newest_release_interrupts_nothing(reviewed, version, interrupts):
    text = summary(replace(PLAN, upgrade=reviewed(version)[0]))
    assert ("Interruption: requests can fail" in text, "Interruption: none." in text) == (interrupts, not interrupts)


def test_the_release_of_a_site_is_that_of_its_newest_finished_apply():
    world, design = applied("trio")
    old = applied_by(read(world), "0.7.0")
    begun = {"last_apply": {"colonnade": VERSION, "spec": ""}}
    new = replace(old["c"], manifest={**old["c"].manifest, **begun})
    assert site_release(read(machines(design))) is None
    assert site_release({"c": new}) is None, "an interrupted first apply"
    assert site_release(read(world)) == FIRST
    assert site_release({**old, "c": new}) == NEWEST, "an interrupted upgrade that adds a server"
    assert site_release({**applied_by(old, VERSION), "c": old["c"]}) > NEWEST, "a server was away"


def test_the_newest_release_is_the_one_before_this_version():
    versions = re.findall(r"^## (\d+\.\d+\.\d+)", (ROOT / "CHANGELOG.md").read_text(), flags=re.M)
    assert versions[1] == str(NEWEST)
