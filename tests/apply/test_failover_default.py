"""A plan says when it turns `fast_failover` on or off although the spec does not set it."""

from __future__ import annotations

import pytest

from colonnade.apply.plan import make_plan
from colonnade.apply.side_effects import TURNS_OFF, TURNS_ON, failover_default_change
from colonnade.components.shared.postgres.options import PatroniOptions
from colonnade.model.actual import Actual
from colonnade.model.site import Site
from tests.apply.world import applied, carry_out, machines, read
from tests.sites import design_of, designed, example, with_options, without

GUESTBOOK = example("guestbook")
TURNED_OFF = with_options(GUESTBOOK, PatroniOptions(fast_failover=False))


@pytest.fixture(scope="module")
def with_it() -> dict[str, Actual]:
    return read(applied("guestbook")[0])


@pytest.fixture(scope="module")
def without_it() -> dict[str, Actual]:
    """Also what a version of colonnade left in which it was not the default."""
    world, _ = applied("guestbook")
    carry_out(make_plan(design_of(TURNED_OFF), read(world)), world)
    return read(world)


def test_a_site_that_ran_without_it_is_told(without_it: dict[str, Actual]) -> None:
    assert failover_default_change(GUESTBOOK, without_it) == TURNS_ON


def test_turning_it_on_interrupts_nothing(without_it: dict[str, Actual]) -> None:
    changes = make_plan(designed("guestbook"), without_it).changes
    assert {change.server for change in changes} == {"db1", "db2", "db3"}
    assert not any(change.stops for change in changes)


def test_an_interrupted_apply_is_told_again(with_it: dict[str, Actual], without_it: dict[str, Actual]) -> None:
    assert failover_default_change(GUESTBOOK, {**with_it, "db3": without_it["db3"]}) == TURNS_ON


@pytest.mark.parametrize(
    "site",
    [without(GUESTBOOK, "db3"), with_options(GUESTBOOK, PatroniOptions(durability="none"))],
    ids=["two database servers", "no durability"],
)
def test_a_site_that_loses_it_is_told(site: Site, with_it: dict[str, Actual], without_it: dict[str, Actual]) -> None:
    assert failover_default_change(site, with_it) == TURNS_OFF
    assert failover_default_change(site, without_it) is None


def test_a_spec_that_sets_it_needs_no_warning(with_it: dict[str, Actual], without_it: dict[str, Actual]) -> None:
    assert failover_default_change(TURNED_OFF, with_it) is None
    assert failover_default_change(with_options(GUESTBOOK, PatroniOptions(fast_failover=True)), without_it) is None


def test_new_and_unreachable_servers_change_no_default(with_it: dict[str, Actual]) -> None:
    new = read(machines(designed("guestbook")))
    for actual in (with_it, new, {**with_it, "db3": new["db3"]}, {"db1": with_it["db1"]}):
        assert failover_default_change(GUESTBOOK, actual) is None
