"""Whose turn it is."""

from __future__ import annotations

import pytest

from colonnade.errors import UserError
from colonnade.model.probe import Status
from colonnade.model.site import Role, Site
from colonnade.operations.patch.order import next_server, selected_servers, tier_of
from colonnade.operations.patch.plan import interrupted_tiers, plan_turns
from colonnade.operations.patch.server_updates import ServerUpdates, Update
from tests.readings import all_well, spoiled
from tests.sites import example, without

PENDING = ServerUpdates((Update("openssl", "3.5.1-1", "3.5.4-1"),))
BEGUN = ServerUpdates(begun=True)


def order(site: Site) -> list[str]:
    updates = {server.name: PENDING for server in site.servers}
    return [turn.server.name for turn in plan_turns(site, all_well(site), updates)]


def test_the_tiers_follow_each_other_and_the_primary_is_last() -> None:
    site = example("guestbook")
    assert order(site) == ["mon1", "app1", "app2", "web1", "web2", "lb1", "lb2", "db2", "db3", "db1"]


def test_where_every_server_has_every_role_the_primary_is_last() -> None:
    assert order(example("trio"))[-1] == "a"


def test_a_standby_balancer_goes_before_the_one_that_holds_an_address() -> None:
    site = example("guestbook")
    waiting = {"lb1": PENDING, "lb2": PENDING}
    held = spoiled(all_well(site), "lb1", "keepalived", Status.OK, addresses=("10.0.0.1", "10.0.0.2"))
    stands_by = spoiled(held, "lb2", "keepalived", Status.OK, addresses=())
    assert next_server(site, stands_by, waiting).name == "lb2"


def test_a_primary_that_moved_meanwhile_is_still_last() -> None:
    site = example("guestbook")
    moved = spoiled(all_well(site), "db1", "patroni", Status.OK, role="replica", replication="streaming")
    moved = spoiled(moved, "db2", "patroni", Status.OK, role="primary")
    assert next_server(site, moved, {"db1": PENDING, "db2": PENDING}).name == "db1"


def test_where_the_last_patch_stopped_the_next_begins() -> None:
    site = example("guestbook")
    assert next_server(site, all_well(site), {"app1": PENDING, "db1": BEGUN}).name == "db1"


def test_servers_that_are_current_have_no_turn_and_the_first_of_each_tier_is_watched() -> None:
    site = example("guestbook")
    updates = {"app1": ServerUpdates(), "app2": PENDING, "db2": PENDING, "db3": PENDING}
    turns = plan_turns(site, all_well(site), updates)
    assert [(turn.server.name, turn.watched) for turn in turns] == [("app2", True), ("db2", True), ("db3", False)]


def test_a_server_without_which_a_tier_does_not_serve_is_named() -> None:
    site = example("guestbook")
    assert [list(interrupted_tiers(site, server)) for server in site.servers] == [[]] * 10
    alone = without(site, "app2")
    assert list(interrupted_tiers(alone, alone.by_name["app1"])) == ["app"]


def test_a_server_with_several_roles_has_the_latest_place_of_them() -> None:
    site = example("trio")
    assert {tier_of(server) for server in site.servers} == {Role.DB}


def test_servers_are_selected_by_role_and_name() -> None:
    site = example("guestbook")

    def names(role: Role | None = None, on: tuple[str, ...] = (), without: tuple[str, ...] = ()) -> list[str]:
        return [server.name for server in selected_servers(site, role, on, without)]

    assert len(names()) == len(site.servers)
    assert names(Role.APP) == ["app1", "app2"]
    assert names(on=("web2", "lb1")) == ["lb1", "web2"]
    assert names(without=("db", "mon1", "app1")) == ["lb1", "lb2", "web1", "web2", "app2"]


@pytest.mark.parametrize(("on", "without"), [(("app3",), ()), ((), ("app3",)), (("db",), ()), (("db1",), ("db",))])
def test_a_name_that_selects_nothing_is_an_error(on: tuple[str, ...], without: tuple[str, ...]) -> None:
    with pytest.raises(UserError):
        selected_servers(example("guestbook"), None, on, without)
