"""The defaults that a site from before 0.4 or 0.5 has kept without a key, and now loses."""

import tomllib
from dataclasses import replace

import pytest

from colonnade.components.prometheus import CONFIG
from colonnade.model.app import Process
from colonnade.spec.tables.app_background import ProcessTable
from colonnade.upgrade.steps import survey
from tests.sites import design_of, example

QUEUE, TMPDIR = "apps.web.processes.queue", "apps.web.env.TMPDIR"
QUIET = {"processes": ["queue", "beat"], "listening": [], "exiting": []}
PROCESSES = (Process("added", "x"), Process("beat", "x", once=True), Process("queue", "x"))


@pytest.fixture
def kept(reviewed):
    """The changes that only an older site has, by key, and the refusals that only it gets."""

    def kept(values=(), app=None, **surveyed):
        site = example("trio")
        design = design_of(replace(site, apps=(replace(site.apps[0], processes=PROCESSES, **app or {}),)))
        usual, usual_refusals = reviewed(values=values, design=design)
        upgrade, refusals = reviewed(values=values, design=design, **surveyed)
        changes = {change.key: change for change in upgrade.defaults if change not in usual.defaults}
        return changes, [error for error in refusals if str(error) not in map(str, usual_refusals)]

    return kept


def test_an_older_app_gets_the_lines_that_keep_its_behaviour(kept):
    changes, refusals = kept(older_apps={"web": QUIET})
    assert {key: change.keep for key, change in changes.items()} == {
        f"{QUEUE}.overlap": f"overlap = false in [{QUEUE}]",
        f"{QUEUE}.settle": f"settle = 0 in [{QUEUE}]",
        TMPDIR: 'TMPDIR = "/var/tmp" in [apps.web.env]',
    }
    assert not refusals
    lines = (changes[f"{QUEUE}.{key}"].keep.partition(" in ")[0] for key in ("overlap", "settle"))
    process = ProcessTable(command="x", **tomllib.loads("\n".join(lines)))
    assert (process.overlap, process.settle) == (False, 0)


@pytest.mark.parametrize(("evidence", "key"), [("listening", "overlap"), ("exiting", "settle")])
def test_a_process_that_would_fail_its_next_start_stops_the_upgrade(kept, evidence, key):
    older_apps = {"web": {**QUIET, evidence: ["queue"]}}
    (refusal,) = kept(older_apps=older_apps)[1]
    assert refusal.where == f"{QUEUE}.{key}" and " on a" in refusal.problem
    assert not kept([f"{QUEUE}.{key}"], older_apps=older_apps)[1]


@pytest.mark.parametrize("app", [{"tmp_size": "1G"}, {"env": (("SPOOL", "/var/tmp/spool"),)}])
def test_var_tmp_does_not_change_for_an_app_that_has_chosen(kept, app):
    assert TMPDIR not in kept(app=app, older_apps={"web": QUIET})[0]


def test_one_monitor_with_the_old_interval_is_enough_to_name_the_new_interval(kept):
    (change,) = kept(scrapes_every_10_seconds=True)[0].values()
    assert "every 20 s" in change.text and not change.keep
    assert survey.PROMETHEUS_CONFIG == CONFIG
