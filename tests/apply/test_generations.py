"""Which apps a plan gives a new generation, and which it stops or takes over."""

from dataclasses import replace

import pytest

from colonnade.apply.plan import make_plan
from colonnade.model.app import Process
from colonnade.model.plan import GENERATION
from tests.apply.world import applied, carry_out, in_order, read
from tests.sites import design_of, example

SITE = example("pair")
WEB, NOTES = SITE.apps


@pytest.fixture
def world():
    world, design = applied("pair")
    for machine in world.values():
        machine.releases = {"web": "a" * 12, "notes": "b" * 12}
    carry_out(make_plan(design, read(world)), world)
    assert make_plan(design, read(world)).changes == ()
    return world


def plan_for(world, *apps):
    return make_plan(design_of(replace(SITE, apps=apps)), read(world))


def generations(plan):
    return {(change.server, change.target) for change in plan.changes if change.component == GENERATION}


def test_a_generation_that_lacks_a_unit_is_replaced_although_its_settings_are_current(world):
    world["b"].apps["web"] = {**world["b"].apps["web"], "is_whole": False}
    assert generations(plan_for(world, WEB, NOTES)) == {("b", "web")}


@pytest.mark.parametrize(
    "changes", [{"env": (("A", "1"),)}, {"memory": "1G"}, {"workers": 3}, {"processes": (Process("mail", "x"),)}]
)
def test_changed_settings_stop_nothing_and_give_their_own_app_a_generation(world, changes):
    plan = plan_for(world, replace(WEB, **changes), NOTES)
    assert generations(plan) == {(server, "web") for server in "abc"}
    assert not plan.fresh and not [change for change in plan.changes if change.component == "app" and change.stops]


@pytest.mark.parametrize(
    "kind", [{}, {"asgi": None, "wsgi": "app:app", "database": replace(WEB.database, pool="session")}]
)
def test_fewer_copies_of_a_process_and_nothing_else_leave_the_workers_alone(world, kind):
    mail, queue = Process("mail", "x", count=3), Process("queue", "y")
    web = replace(WEB, processes=(mail, queue), **kind)
    carry_out(plan_for(world, web, NOTES), world)

    def actions(**changes):
        plan = plan_for(world, replace(web, **changes), NOTES)
        return {(change.action, change.target) for change in plan.changes if change.component == GENERATION}

    stopped = {"processes": (queue,), "stopped": (replace(mail, count=0),)}
    assert actions(**stopped) == actions(processes=(replace(mail, count=1), queue)) == {("stop", "web.mail")}
    for changes in (
        {**stopped, "env": (("A", "1"),)},
        {"processes": (replace(mail, count=1, command="z"), queue)},
        {"processes": (replace(mail, count=1), replace(queue, count=2))},
    ):
        assert actions(**changes) == {("restart", "web")}


def test_the_generation_is_planned_until_it_has_taken_over(world):
    apps = (replace(WEB, env=(("A", "1"),)), NOTES)
    plan = plan_for(world, *apps)
    carry_out(plan, world, steps=len(plan.changes) - 1)
    assert [(change.server, change.component) for change in plan_for(world, *apps).changes] == [("c", GENERATION)]


def test_no_generation_is_planned_before_the_first_release():
    assert generations(plan_for(applied("pair")[0], replace(WEB, env=(("A", "1"),)), NOTES)) == set()


def test_settings_of_another_runtime_wait_for_their_release(world):
    actual = {name: replace(a, facts=replace(a.facts, runtimes={"web": "image"})) for name, a in read(world).items()}
    design = design_of(replace(SITE, apps=(replace(WEB, env=(("A", "1"),)), NOTES)))
    assert generations(make_plan(design, actual)) == set()


def test_a_removed_app_stops_before_its_files_go(world):
    steps = [change.step for change in in_order(plan_for(world, WEB)) if change.server == "a"]
    assert steps.index({"op": "stop-app", "app": "notes", "forget": True}) < [s["op"] for s in steps].index("remove")
