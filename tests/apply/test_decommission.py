"""Servers that leave the spec: known from the other servers, shown in the plan, removed step by step."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from dataclasses import replace

import pytest

from colonnade.apply.decommission.execute import split_members_change
from colonnade.apply.decommission.plan import (
    Removal,
    plan_additions,
    plan_removals,
    removal_changes,
    shrinking_servers,
    site_during_removal,
)
from colonnade.apply.plan import make_plan
from colonnade.apply.safety import stop_objection
from colonnade.errors import UserError
from colonnade.model.actual import Actual
from colonnade.model.design import Design
from colonnade.model.site import Role, Server, Site
from colonnade.observe import run_probes
from tests.apply.fleet import fleet_of
from tests.apply.machine import Machine
from tests.apply.world import applied, carry_out, read
from tests.readings import all_well
from tests.sites import design_of, example, without


def part(site: Site, world: Mapping[str, Machine]) -> tuple[Design, Design, tuple[Removal, ...]]:
    actual = read(world)
    wide, final = design_of(site_during_removal(site, actual)), design_of(site)
    return wide, final, plan_removals(wide, final, actual)


def with_db(site: Site, *names: str) -> Site:
    new = tuple(Server(name, f"10.0.0.{44 + i}", frozenset({Role.DB})) for i, name in enumerate(names))
    return replace(site, servers=(*site.servers, *new))


def test_the_servers_know_who_has_left() -> None:
    world, _ = applied("guestbook")
    site = without(example("guestbook"), "web2")
    assert set(shrinking_servers(site, read(world))) == {"web2"}
    # One server that remembers is enough: the operator's computer may be a new one.
    alone = {"db3": world["db3"].actual()}
    assert set(shrinking_servers(site, alone)) == {"web2"}
    assert shrinking_servers(example("guestbook"), read(world)) == {}


@pytest.mark.parametrize(("count", "can_be_replaced"), [(1, False), (3, True)])
def test_the_hint_for_a_renamed_server_can_be_followed(count: int, can_be_replaced: bool) -> None:
    world, _ = applied("trio")
    first, *others = before = example("trio").servers[:count]
    site = replace(example("trio"), servers=(replace(first, name="z"), *others))
    with pytest.raises(UserError, match="call it a again") as refusal:
        shrinking_servers(site, {"a": replace(world["a"].actual(), servers=before)})
    assert ("take it out of the spec" in str(refusal.value)) == can_be_replaced


def test_a_server_that_missed_a_removal_does_not_bring_the_name_back() -> None:
    """Clouds give the address of a deleted server to the next one."""
    world, _ = applied("guestbook")
    guestbook = example("guestbook")
    site = replace(
        guestbook, servers=tuple(replace(s, name="web3") if s.name == "web2" else s for s in guestbook.servers)
    )
    outdated, renewed = world["db3"].actual(), replace(world["db1"].actual(), servers=site.servers)
    assert shrinking_servers(site, {"db1": renewed, "db3": outdated}) == {}
    with pytest.raises(UserError, match="is web3 now and was web2"):
        shrinking_servers(site, {"db3": outdated})


def test_while_it_runs_a_server_that_leaves_stays_in_the_others_configuration() -> None:
    world, _ = applied("guestbook")
    # The helper also gives both addresses to the first balancer.
    site = replace(without(example("guestbook"), "web2"), vips=example("guestbook").vips)
    wide, final, _ = part(site, world)
    assert [s.name for s in wide.layout.site.servers] == [s.name for s in example("guestbook").servers]
    staying = {name: actual for name, actual in read(world).items() if name != "web2"}
    assert make_plan(wide, staying).changes == ()
    assert "web2" not in final.servers


def test_whoever_leaves_lets_in_who_comes_and_does_nothing_else_for_it() -> None:
    """The one that leaves may lead etcd or be the primary: a new member speaks to these alone."""
    world, _ = applied("guestbook")
    site = with_db(without(example("guestbook"), "db3"), "db4")
    wide, final, _ = part(replace(site, vips=example("guestbook").vips), world)
    changes = plan_additions(wide, final, read(world)).changes
    own = [change for change in changes if change.server == "db3"]
    assert {change.component for change in own} == {"base", "nftables", "patroni"}
    assert ("reload", "patroni.service") in {(change.action, change.target) for change in own}
    assert not any(change.stops for change in own)
    assert {change.component for change in changes if change.server == "db1"} > {"base", "nftables", "patroni"}


def test_a_leave_in_order() -> None:
    world, _ = applied("guestbook")
    _, _, (removal,) = part(without(example("guestbook"), "web2"), world)
    assert {(d.component, d.run_on) for d in removal.drains} == {("nginx", "lb1"), ("nginx", "lb2")}
    stopped = [change.target for change in removal.stops]
    # Who only watches goes first, the firewall last.
    exporters = ["prometheus-nginx-exporter.service", "prometheus-node-exporter.service"]
    access_log = ["colonnade-access-log-sync.service", "colonnade-access-log.timer"]
    web = [*access_log, "nginx.service", "colonnade-endpoints.service", "colonnade-live-record-watch.service"]
    assert stopped == ["colonnade-events.service", *exporters, *web, "nftables.service"]
    assert [change.step["op"] for change in removal.deletions] == ["retire"]
    # What a plain server needs goes on: the operator's way in, its clock.
    assert not {"ssh.service", "chrony.service"} & set(stopped)


def test_all_of_it_and_then_nothing_is_left_to_do() -> None:
    world, _ = applied("guestbook")
    site = without(example("guestbook"), "db3")
    _, final, (removal,) = part(site, world)
    for change in removal.stops:
        world["db3"].perform(change)
    renewed, memory = split_members_change(make_plan(final, read(world)))
    carry_out(renewed, world)
    for change in removal.deletions:
        world["db3"].perform(change)
    assert world["db3"].files == {}
    # Interrupted here, the next apply still knows of it.
    assert set(shrinking_servers(site, read(world))) == {"db3"}
    carry_out(memory, world)
    assert shrinking_servers(site, read(world)) == {}
    assert make_plan(final, read(world)).changes == ()


def test_one_that_has_stopped_is_not_taken_back() -> None:
    world, _ = applied("guestbook")
    site = without(example("guestbook"), "web2")
    _, _, (removal,) = part(site, world)
    for change in removal.stops:
        world["web2"].perform(change)
    wide, _, (again,) = part(site, world)
    assert "web2" not in wide.servers
    assert (again.stops, again.drains) == ((), ())
    assert [change.step["op"] for change in again.deletions] == ["retire"]


def test_one_that_does_not_answer_is_forgotten_all_the_same() -> None:
    world, _ = applied("guestbook")
    del world["db3"]
    wide, _, (removal,) = part(without(example("guestbook"), "db3"), world)
    assert "db3" not in wide.servers
    assert (removal.stops, removal.deletions) == ((), ())
    assert {f.component for f in removal.cleanups} == {"etcd", "patroni", "valkey"}
    assert any("it cannot be reached" in change.effect for change in removal_changes(removal))


def test_etcd_lets_go_before_the_member_stops_and_the_others_forget_after_it() -> None:
    world, _ = applied("guestbook")
    _, _, (removal,) = part(without(example("guestbook"), "db3"), world)
    moments = {f.component: f.while_running for f in removal.cleanups}
    assert moments == {"etcd": True, "patroni": False, "valkey": False}
    assert all("db3" not in f.run_on for f in removal.cleanups)


def test_a_vote_that_moves_is_a_leave_of_that_role_alone() -> None:
    """db1 stays a database server but another one votes in its place."""
    world, _ = applied("guestbook")
    servers = tuple(
        replace(s, roles=s.roles - {Role.ETCD}) if s.name == "db1" else s for s in example("guestbook").servers
    )
    _, _, (removal,) = part(replace(example("guestbook"), servers=servers), world)
    assert (removal.whole_server, removal.components) == (False, ("etcd",))
    assert [change.target for change in removal.stops] == ["etcd.service"]
    assert [change.step["op"] for change in removal.deletions] == ["archive-data"]


@pytest.mark.parametrize(
    ("component", "reason"), [("patroni", "db1 is the primary"), ("valkey", "db1 is the cache's primary")]
)
def test_a_primary_that_gives_up_its_role_and_stays_hands_over_first(monkeypatch, component, reason):
    """The connections know the roles of the spec, in which db1 is a web server."""
    world, _ = applied("guestbook")
    site = with_db(example("guestbook"), "db4")
    servers = tuple(replace(s, roles=frozenset({Role.WEB})) if s.name == "db1" else s for s in site.servers)
    wide, final, (removal,) = part(replace(site, servers=servers), world)
    healthy = all_well(wide.layout.site)

    async def answer(remote, probes, _):
        asked = {probe.component for probe in probes}
        return tuple(reading for reading in healthy[remote.server.name] if reading.component in asked)

    monkeypatch.setattr(run_probes, "readings", answer)
    readings = asyncio.run(run_probes.run_probes(wide.layout, fleet_of(final), components=[component]))
    objection = stop_objection(wide.layout.site, readings, removal.server, [component])
    assert objection and objection.reason == reason
    assert objection.remedy


def test_what_an_interrupted_removal_has_stopped_is_not_started_again() -> None:
    """etcd refuses to start once its member is removed."""
    world, _ = applied("guestbook")
    site = example("guestbook")
    servers = tuple(replace(s, roles=s.roles - {Role.ETCD}) if s.name == "db1" else s for s in site.servers)
    wide, final, _ = part(replace(site, servers=servers), world)
    actual = read(world)
    actual["db1"] = replace(actual["db1"], units={**actual["db1"].units, "etcd.service": ("failed", "enabled", "yes")})
    changes = plan_additions(wide, final, actual).changes
    assert ("db1", "etcd.service") not in {(change.server, change.target) for change in changes}


def test_a_server_under_another_name_is_not_taken_for_one_that_left() -> None:
    world, _ = applied("guestbook")
    site = example("guestbook")
    servers = tuple(replace(s, name="web9") if s.name == "web2" else s for s in site.servers)
    with pytest.raises(UserError, match="is web9 now and was web2"):
        shrinking_servers(replace(site, servers=servers), read(world))


def test_new_servers_get_the_release_that_the_others_serve() -> None:
    world, _ = applied("guestbook")
    for name in ("app1", "app2", "web1", "web2"):
        world[name].releases["web"] = "abc"
    site = example("guestbook")
    new = (Server("app3", "10.0.0.33", frozenset({Role.APP})), Server("web3", "10.0.0.23", frozenset({Role.WEB})))
    design = design_of(replace(site, servers=(*site.servers, *new)))
    actual: dict[str, Actual] = read({**world, **{s.name: Machine(design.servers[s.name]) for s in new}})
    shipped = {c.server: c.step["source"] for c in make_plan(design, actual).changes if c.action == "ship"}
    assert shipped == {"app3": "app1", "web3": "web1"}


def test_an_app_server_gets_no_packages_that_were_built_for_another_python() -> None:
    world, design = applied("guestbook")
    for name in ("app1", "web1", "web2"):
        world[name].releases["web"] = "abc"
    actual = read(world)
    new = replace(actual["app2"], facts=replace(actual["app2"].facts, python="3.14"))
    assert [c.server for c in make_plan(design, actual).changes if c.action == "ship"] == ["app2"]
    assert not [c for c in make_plan(design, {**actual, "app2": new}).changes if c.action == "ship"]


def test_no_release_is_shipped_where_nothing_was_deployed() -> None:
    world, design = applied("guestbook")
    assert not [c for c in make_plan(design, read(world)).changes if c.action == "ship"]


def test_more_databases_ask_nothing_of_those_that_vote() -> None:
    """Five databases and three voters: etcd's members stay who they are, and none of them restarts."""
    world, _ = applied("guestbook")
    design = design_of(with_db(example("guestbook"), "db4", "db5"))
    world |= {name: Machine(design.servers[name]) for name in ("db4", "db5")}
    plan = make_plan(design, read(world))
    assert {c.server for c in plan.changes if c.component == "etcd"} == set()
    assert {c.action for c in plan.changes if c.server == "db1" and c.stops} == set()
