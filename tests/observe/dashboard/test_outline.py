"""What a monitor knows of the site is as good as the spec."""

from __future__ import annotations

import json
from dataclasses import replace
from itertools import combinations

import pytest

from colonnade.components import discover
from colonnade.model.outline import as_json, from_json
from colonnade.model.site import Role
from colonnade.observe.status import is_healthy, judge
from tests.observe.dashboard.stories import shape
from tests.readings import all_well, lost
from tests.sites import NAMES, example

each_example = pytest.mark.parametrize("name", NAMES)


@each_example
def test_it_comes_back_from_json_as_it_was(name: str) -> None:
    assert from_json(json.loads(json.dumps(as_json(shape(name))))) == shape(name)


@each_example
def test_its_tiers_stand_as_the_components_say_whichever_two_servers_are_lost(name: str) -> None:
    """A component whose tier depends on more than how many are well needs more than a number here."""
    site, whole = example(name), all_well(example(name))
    names = [server.name for server in site.servers]
    for gone in [*combinations(names, 1), *combinations(names, 2)]:
        readings = lost(whole, *gone)
        by = {c: [n for n, seen in readings.items() if is_healthy(seen, c)] for c in discover()}
        tiers = {tier.name: tier for tier in shape(name).tiers_alive(by)}
        counted = (replace(tier, is_unknown=False) for tier in judge(site, readings, ()).tiers)
        assert tiers == {tier.name: tier for tier in counted}, gone


def test_tiers_come_in_the_order_in_which_a_request_meets_them() -> None:
    order = [size.component for size in shape().tiers]
    assert order == ["haproxy", "nginx", "app", "patroni", "etcd", "valkey"]
    assert [server.name for server in shape().with_role(Role.LB)] == ["lb1", "lb2"]
