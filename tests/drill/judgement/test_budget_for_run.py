"""What a drill may cost: by what its servers were for the site on the day."""

from __future__ import annotations

from dataclasses import replace

import pytest

from colonnade.components.keepalived.options import MoverOptions
from colonnade.components.shared.postgres.options import PatroniOptions
from colonnade.drill.catalogue import CATALOGUE
from colonnade.drill.definition import Drill
from colonnade.drill.fault.available import power_cuts
from colonnade.drill.judgement.budget import DETECTION_SECONDS, MayFail
from colonnade.drill.judgement.budget_for_run import budget_for_run
from colonnade.drill.schedule import Planned
from colonnade.model.fault import Fault
from colonnade.model.site import Site
from tests.readings import all_well
from tests.sites import example, with_options

DRILLS: dict[str, Drill] = {drill.name: drill for drill in CATALOGUE}
GUESTBOOK, TRIO = example("guestbook"), example("trio")


def lost(site: Site, *servers: str) -> list[Planned]:
    return [Planned(5.0, fault, 6.0) for fault in power_cuts(site.servers) if fault.server in servers]


def limits(name: str, site: Site, *servers: str) -> tuple[float, float, MayFail]:
    budget = budget_for_run(DRILLS[name], site, lost(site, *servers), all_well(site))
    return budget.gap, budget.write_gap, budget.may_fail


@pytest.mark.parametrize(
    ("name", "server", "expected"),
    [
        ("balancer-lost", "lb1", (3, 3, MayFail.ANY)),
        ("web-lost", "web1", (1, 1, MayFail.POSTS)),
        ("cache-primary-lost", "db2", (7, 7, MayFail.NOTHING)),
        # The first database server has both primaries.
        ("cache-primary-lost", "db1", (8, 8, MayFail.ANY)),
        ("replica-lost", "db3", (1, 1, MayFail.POSTS)),
    ],
)
def test_a_server_with_one_part_has_the_limits_of_that(
    name: str, server: str, expected: tuple[float, float, MayFail]
) -> None:
    assert limits(name, GUESTBOOK, server) == expected


def test_a_provider_is_given_time_to_move_an_address() -> None:
    site = with_options(GUESTBOOK, MoverOptions(provider="aws"))
    assert limits("balancer-lost", site, "lb1") == (15, 15, MayFail.ANY)
    assert limits("web-lost", site, "web1") == (1, 1, MayFail.POSTS)


def test_a_server_with_every_part_has_the_loosest() -> None:
    assert limits("balancer-lost", TRIO, "a") == (8, 8, MayFail.ANY)
    # It holds the second address and no primary.
    assert limits("replica-lost", TRIO, "b") == (3, 3, MayFail.ANY)
    assert limits("replica-lost", TRIO, "c") == (1, 1, MayFail.POSTS)


@pytest.mark.parametrize(("way", "window"), [("in", 5), ("peers", 5), ("databases", 5), ("out", DETECTION_SECONDS)])
def test_a_balancer_that_hears_nobody_is_given_the_time_to_notice(way: str, window: float) -> None:
    def cut(site: Site, server: str) -> tuple[float, float]:
        planned = Planned(5.0, Fault("base", f"cut-{way}", server, "no packet", "", ""), 6.0)
        budget = budget_for_run(DRILLS[f"primary-cut-{way}"], site, [planned], all_well(site))
        return budget.gap, budget.window

    # It holds an address, whose connections wait for longer.
    assert cut(TRIO, "a") == (8, 8 if way == "out" else window)
    # It stands by, and claims what it does not hear of.
    assert cut(TRIO, "c") == (8, window)
    # On a server of its own only the primary is cut off.
    assert cut(GUESTBOOK, "db1") == (8, DETECTION_SECONDS)


def test_what_breaks_alone_takes_nothing_with_it() -> None:
    killed = Planned(5.0, Fault("haproxy", "kill", "a", "SIGKILL", "", ""), 6.0)
    budget = budget_for_run(DRILLS["haproxy-killed"], TRIO, [killed], all_well(TRIO))
    assert (budget.gap, budget.name, budget.window) == (0.5, "balancer-killed", 0.5)


def test_a_rolling_loss_is_held_to_what_it_loses() -> None:
    assert limits("rolling", GUESTBOOK, "lb1", "web1", "app1", "db3") == (3, 3, MayFail.ANY)
    assert limits("rolling", GUESTBOOK, "lb1", "web1", "app1", "db1")[1] == 8
    assert (
        budget_for_run(DRILLS["rolling"], GUESTBOOK, lost(GUESTBOOK, "web1"), all_well(GUESTBOOK)).window
        == DETECTION_SECONDS
    )


@pytest.mark.parametrize("options", [PatroniOptions(fast_failover=False), PatroniOptions(durability="none")])
def test_without_fast_failover_a_lost_primary_may_cost_its_lease(options: PatroniOptions) -> None:
    assert limits("primary-lost", with_options(TRIO, options), "a")[1] == 26


def test_a_full_disk_does_not_get_the_limits_of_a_lost_primary() -> None:
    (crash,) = lost(GUESTBOOK, "db1")
    full = replace(crash, fault=replace(crash.fault, component="base", name="fill-disk"))
    budget = budget_for_run(DRILLS["disk-full"], GUESTBOOK, [full], all_well(GUESTBOOK))
    assert (budget.write_gap, budget.may_fail) == (1, MayFail.NOTHING)
