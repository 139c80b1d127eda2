"""The order in which a site of b61844d gets a Valkey for each app. tests/lab/upgrade runs the steps."""

from __future__ import annotations

import pytest

from colonnade.upgrade.migrations import plan_with_migrations
from colonnade.upgrade.review import missing_servers
from colonnade.upgrade.shared_cache import UNIT
from tests.apply.machine import Running
from tests.apply.world import applied, carry_out, in_order, read
from tests.sites import without


@pytest.fixture
def old_site():
    world, design = applied("trio")
    for machine in world.values():
        machine.manifest["units"][UNIT]["running"] = True
        machine.units[UNIT] = Running("active", "enabled")
        del machine.manifest["units"]["valkey-server@web.service"], machine.files["/etc/nftables.conf"]
    return world, design


def test_each_step_ends_on_all_servers_before_the_next_begins(old_site):
    world, design = old_site
    plan = plan_with_migrations(design, read(world))
    steps = ["check shared cache", "stop cache primary", "copy shared cache"]
    assert [change.target for change in in_order(plan) if change.target in steps] == [s for s in steps for _ in world]
    assert all(change.first for change in plan.changes), "or servers would take turns, and the cache be out meanwhile"


def test_an_interrupted_conversion_goes_on_and_copies_before_it_starts_a_valkey(old_site):
    world, design = old_site
    plan = plan_with_migrations(design, read(world))
    for steps in range(len(plan.changes)):
        machines = {name: machine.copy() for name, machine in world.items()}
        carry_out(plan, machines, steps)
        rest = plan_with_migrations(design, read(machines))
        for name in machines:
            targets = [change.target for change in in_order(rest) if change.server == name]
            if "valkey-server@web.service" in targets:
                assert "copy shared cache" in targets[: targets.index("valkey-server@web.service")]
        carry_out(rest, machines)
        assert not plan_with_migrations(design, read(machines)).changes


def test_the_conversion_needs_every_server(old_site):
    world, design = old_site
    site, actual = design.layout.site, read(world)
    assert not list(missing_servers(site, actual))
    for spec, servers in ((site, {name: actual[name] for name in "bc"}), (without(site, "a"), actual)):
        (error,) = missing_servers(spec, servers)
        assert "needs every server" in error.problem
