"""An app keeps its ports. A spec in which two listeners of a server have one is refused before anything changes."""

from dataclasses import asdict, replace

import pytest

from colonnade.design import lay_out
from colonnade.design.ports import require_distinct_ports
from colonnade.errors import UserError
from colonnade.model.layout import Facts
from colonnade.operations import site_state
from colonnade.spec import load
from colonnade.spec.state_files import save_by_server
from tests.sites import NAMES, VAULT, example
from tests.spec.conftest import ALL, APP, HEAD


def five_apps(workers):
    more = (APP.replace("apps.web", f"apps.app{n}") + f'prefix = "/{n}"\nworkers = {workers}\n' for n in range(2, 6))
    return HEAD + ALL + APP + "".join(more)


def remember_fifth_on_8401(steps):
    save_by_server(load(steps.spec).state / "facts.json", {"a": asdict(running(app5=8401))})


def running(**ports):
    return Facts(2 << 30, 2, worker_ports=ports)


@pytest.mark.parametrize(
    ("facts", "ports"),
    [
        ({}, {"web": 8001, "shop": 8101}),
        # Swapped, the first removed, one added in front, one in place of another.
        ({"a": running(web=8001, shop=8101)}, {"shop": 8101, "web": 8001}),
        ({"a": running(web=8001, shop=8101)}, {"shop": 8101}),
        ({"a": running(web=8001, shop=8201)}, {"new": 8101, "web": 8001, "shop": 8201}),
        ({"a": running(web=8001)}, {"new": 8101}),
        ({"a": running(fifth=8401, twelfth=20101)}, {"twelfth": 20101, "fifth": 8401}),
        # Servers disagree.
        ({"a": running(web=8001), "b": running(web=8101), "c": running(web=8101)}, {"web": 8101}),
        ({"a": running(web=8001), "b": running(shop=8001)}, {"web": 8001, "shop": 8101}),
        ({"0-removed": running(web=8001), "a": running(shop=8001)}, {"web": 8101, "shop": 8001}),
        ({"removed": running(web=8101), "a": running()}, {"web": 8101}),
    ],
)
def test_an_app_keeps_its_ports(facts, ports):
    site = example("trio")
    apps = tuple(replace(site.apps[0], name=name, position=index) for index, name in enumerate(ports))
    layout = lay_out(replace(site, apps=apps), VAULT, facts)
    assert {name: layout.listeners_of("app", name)[0].port for name in ports} == ports


def test_new_apps_leave_the_ports_of_the_site_alone():
    site = example("trio")
    apps = tuple(replace(site.apps[0], name=f"app{index}", position=index, workers=64) for index in range(20))
    require_distinct_ports(replace(site, apps=apps), {})


@pytest.mark.parametrize("name", NAMES)
def test_the_examples_have_none(name):
    require_distinct_ports(example(name), {})


@pytest.mark.parametrize("verb", ["check", "plan", "apply"])
def test_both_are_named(steps, verb):
    steps.spec.write_text(five_apps(8))
    remember_fifth_on_8401(steps)
    steps.connect(site_state)
    steps.note(site_state, "read", ({}, {}))
    with pytest.raises(UserError, match=r"a: port 8407 is needed by a worker of app5 and by keepalived \(standby\)"):
        steps.run(verb)


def test_a_spec_is_not_scaled_into_one(steps):
    steps.spec.write_text(five_apps(4))
    remember_fifth_on_8401(steps)
    with pytest.raises(UserError, match="port 8407"):
        steps.run("scale", "app5.workers=8", "--yes")
    assert steps.spec.read_text() == five_apps(4)
