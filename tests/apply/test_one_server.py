"""What a plan says and refuses on a site of one server."""

from __future__ import annotations

from dataclasses import replace

import pytest

from colonnade.apply.plan import NO_OTHER_SERVER, make_plan
from colonnade.apply.preconditions import require_same_addresses, require_voters_stay
from colonnade.components.valkey import SENTINEL_DROP_IN
from colonnade.errors import UserError
from colonnade.model.plan import PREPARE, RETIRE
from colonnade.model.recovery import FIRST_CACHE
from colonnade.model.site import Role
from tests.apply.disturbances import edit
from tests.apply.machine import Machine
from tests.apply.world import applied, carry_out, in_order, machines, read
from tests.sites import changed, design_of, example, file_of

THREE = replace(example("trio"), vips=())
ONE = replace(THREE, servers=THREE.servers[:1])
SENTINEL = "valkey-sentinel.service"


def one_server():
    design = design_of(ONE)
    world = machines(design)
    carry_out(make_plan(design, read(world)), world)
    return world


def test_growing_stops_nothing_that_visitors_need():
    design = design_of(THREE)
    world = {**one_server(), **{name: Machine(design.servers[name]) for name in "bc"}}
    require_voters_stay(THREE, read(world))
    stopped = {c.target for c in make_plan(design, read(world)).changes if c.stops}
    assert stopped == {"prometheus-alertmanager.service", "prometheus-node-exporter.service"}


def test_nginx_listens_anew_before_the_load_balancer_uses_another_address():
    world = one_server()
    for path in ("/etc/haproxy/haproxy.cfg", "/etc/nginx/nginx.conf"):
        edit(world["a"], path)
    changes = in_order(make_plan(design_of(ONE), read(world)))
    assert [change.target for change in changes if change.action == "reload"] == ["nginx.service", "haproxy.service"]


def test_sentinel_runs_from_the_second_server_on():
    world = one_server()
    assert SENTINEL not in world["a"].manifest["units"]
    assert "ConditionPathExists=!/etc/colonnade/only-server" in file_of(design_of(ONE), "a", SENTINEL_DROP_IN)
    design = design_of(THREE)
    world |= {name: Machine(design.servers[name]) for name in "bc"}
    changes = make_plan(design, read(world)).changes
    assert [(c.server, c.action) for c in changes if c.target == SENTINEL] == [(name, "start") for name in "abc"]
    assert "Condition" not in file_of(design, "a", SENTINEL_DROP_IN)


def test_the_sentinel_of_an_earlier_release_is_stopped_last():
    world = one_server()
    world["a"].manifest["units"][SENTINEL] = {"component": "valkey", "running": True, "stamps": ["", ""]}
    (change,) = make_plan(design_of(ONE), read(world)).changes
    assert (change.component, change.action, change.target) == (RETIRE, "stop", SENTINEL)
    assert change.effect.startswith("none")


def test_all_sentinels_learn_which_server_has_the_cache_whatever_the_order_of_the_spec():
    design = design_of(replace(THREE, servers=THREE.servers[::-1]))
    world = {**one_server(), **{name: Machine(design.servers[name]) for name in "bc"}}
    plan = make_plan(design, read(world))
    steps = {(c.server, c.component, c.step.get("text")) for c in plan.changes if c.target == FIRST_CACHE}
    address = ONE.servers[0].address
    assert steps == {(name, *step) for name in "abc" for step in ((PREPARE, address), (RETIRE, None))}
    world["a"].design = design.servers["a"]
    carry_out(plan, world)
    assert not [c for c in make_plan(design, read(world)).changes if c.target == FIRST_CACHE]


def test_a_restart_is_announced_as_an_interruption():
    world = one_server()
    world["a"].manifest["units"]["etcd.service"]["stamps"][0] = "other"
    assert [change.effect for change in make_plan(design_of(ONE), read(world)).changes] == [NO_OTHER_SERVER]


def test_the_only_member_of_etcd_stays_one():
    first = THREE.servers[0]
    moved = changed(THREE, "a", replace(first, roles=first.roles - {Role.ETCD}))
    with pytest.raises(UserError, match="a: has the only copy of etcd's data"):
        require_voters_stay(moved, read(one_server()))


def test_three_servers_do_not_shrink_to_one():
    with pytest.raises(UserError, match="a site of 3 servers cannot shrink to one"):
        require_voters_stay(ONE, read(applied("trio")[0]))


def test_only_a_lone_server_can_get_another_address():
    first = ONE.servers[0]
    moved = replace(first, address="10.0.0.99")
    require_same_addresses(changed(ONE, "a", moved), read(one_server()))
    three = read(applied("trio")[0])
    require_same_addresses(THREE, three)
    require_same_addresses(changed(THREE, "a", replace(moved, name="d")), three)
    require_same_addresses(changed(THREE, "a", moved), {**three, "a": read(machines(design_of(THREE)))["a"]})
    with pytest.raises(UserError, match=f"a: is a member of the site at {first.address}, and cannot move to 10.0.0.99"):
        require_same_addresses(changed(THREE, "a", moved), three)
