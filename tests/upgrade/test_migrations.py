"""Which migrations are due, where they run, and what the plan looks like after them."""

import asyncio
import json
import subprocess
import sys

import pytest

from colonnade.components.dashboard.sources import sources
from colonnade.model.plan import PREPARE, RETIRE
from colonnade.remote.agent import COMMAND, payload
from colonnade.upgrade import migrations
from colonnade.upgrade.migrations import MIGRATIONS, due_migrations, plan_with_migrations, run_migrations
from colonnade.upgrade.review import missing_servers
from colonnade.upgrade.steps.survey import survey_server
from colonnade.version import VERSION
from tests.apply.fleet import fleet_of
from tests.apply.world import applied, in_order, machines, read
from tests.upgrade.conftest import applied_by

TEMPLATE = "/etc/systemd/system/colonnade-notes@.service"
DROP_IN = "/etc/colonnade/patroni/conf.d/old.yml"


@pytest.fixture
def with_app_units():
    world, design = applied("pair")
    entry, job = {"component": "app", "running": True, "stamps": []}, "/etc/systemd/system/colonnade-notes-tidy.timer"
    units = ("colonnade-notes@1.service", "colonnade-notes-count@1.service", "colonnade-notes-tidy.timer")
    world["a"].manifest["units"] |= dict.fromkeys(units, entry)
    world["a"].manifest["files"] |= dict.fromkeys((job, TEMPLATE), entry)
    return applied_by(read(world), VERSION), design


def test_the_numbers_count_from_1():
    assert [migration.number for migration in MIGRATIONS] == list(range(1, len(MIGRATIONS) + 1))


def test_none_is_due_on_new_servers_or_after_an_apply_of_this_version():
    world, design = applied("trio")
    assert not due_migrations(design.layout.site, read(machines(design)))
    assert not due_migrations(design.layout.site, applied_by(read(world), VERSION))


def test_units_that_apply_has_started_are_handed_over_and_not_stopped(with_app_units):
    actual, design = with_app_units
    changes = in_order(plan_with_migrations(design, actual))
    assert [(change.action, change.target) for change in changes] == [("remove", TEMPLATE)]
    assert list(missing_servers(design.layout.site, {"a": actual["a"]}))


def test_a_step_runs_only_on_the_servers_that_still_have_the_old_form(with_app_units, monkeypatch):
    (actual, design), asked, logged = with_app_units, [], []

    async def ask(remote, step, apps):
        asked.append((remote.server.name, step.__name__, apps))

    monkeypatch.setattr(migrations, "ask", ask)
    asyncio.run(run_migrations(design.layout.site, fleet_of(design), actual, logged.append))
    assert asked == [("a", "adopt_apps", ["web", "notes"])]
    assert logged == [f"running migration {MIGRATIONS[1]}"]


def test_the_modules_of_an_old_program_stay_until_the_program_is_replaced():
    world, design = applied("trio")
    modules = ["/etc/colonnade/deploy-keys/colonnade/onhost/release.py"]
    modules += [f"/usr/local/lib/colonnade-dashboard/{name}" for name in sources() if not name.endswith(".sql")]
    world["a"].manifest["files"] |= {path: {"component": "base"} for path in (*modules, DROP_IN)}
    plan = plan_with_migrations(design, applied_by(read(world), "0.4.0"))
    assert [(c.component, c.step["paths"]) for c in in_order(plan)] == [(PREPARE, [DROP_IN]), (RETIRE, sorted(modules))]


def test_the_agent_runs_a_step_of_this_package():
    command = COMMAND.replace("/usr/bin/python3", sys.executable)
    done = subprocess.run(["/bin/sh", "-c", command], input=payload(survey_server, []), capture_output=True, check=True)
    assert json.loads(done.stdout)["answer"].keys() == survey_server.__globals__["Survey"].__annotations__.keys()
