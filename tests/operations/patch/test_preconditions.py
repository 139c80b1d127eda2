"""What keeps a patch from beginning."""

from __future__ import annotations

import pytest

from colonnade.errors import UserError
from colonnade.model.probe import PlannedOutage, Reading, Status
from colonnade.observe.status import NO_OUTAGE, SiteStatus, judge
from colonnade.operations.patch.preconditions import require_healthy_site, require_upgradable
from colonnade.operations.patch.server_updates import ServerUpdates, Update
from tests.readings import Readings, all_well, lost, spoiled
from tests.sites import example

SITE = example("guestbook")
WELL = all_well(SITE)
FINE = ServerUpdates((Update("openssl", "3.5.1-1", "3.5.4-1"),))
APP1_DRAINED = PlannedOutage(frozenset({("app", "app1")}))


def status(readings: Readings, planned: PlannedOutage = NO_OUTAGE) -> SiteStatus:
    outside = tuple(Reading("outside", address, Status.OK) for address in SITE.addresses)
    return judge(SITE, readings, outside, planned)


def refusal(found: SiteStatus, alerts: tuple[str, ...] = (), begun: tuple[str, ...] = ()) -> str:
    with pytest.raises(UserError, match="the site is not healthy") as raised:
        require_healthy_site("shop", found, alerts, begun)
    return raised.value.detail


def test_a_healthy_site_may_be_patched() -> None:
    require_healthy_site("shop", status(WELL), (), ())


def test_whatever_is_wrong_is_a_reason() -> None:
    assert "web1" in refusal(status(lost(WELL, "web1")))
    assert "app1 is drained" in refusal(status(WELL, APP1_DRAINED))
    assert refusal(status(WELL), ("ErrorBudgetBurns: many errors",)) == "critical alert: ErrorBudgetBurns: many errors"


def test_the_server_at_which_the_last_patch_stopped_is_no_reason() -> None:
    found = status(spoiled(WELL, "app1", "app", Status.DOWN), APP1_DRAINED)
    assert refusal(found)
    require_healthy_site("shop", found, ("TierAtMinimum: app",), ("app1",))


def test_what_others_see_of_that_server_is_no_reason() -> None:
    """Be it drained for good or, by a run that was killed, for a while."""
    fewer = spoiled(WELL, "lb1", "haproxy", Status.DEGRADED, "1 of 2 web servers up")
    assert refusal(status(fewer))
    require_healthy_site("shop", status(fewer), (), ("web1",))


def test_another_server_is_a_reason_all_the_same() -> None:
    ill = spoiled(WELL, "web2", "nginx", Status.DOWN, "no answer")
    assert refusal(status(ill, APP1_DRAINED), begun=("app1",)) == "web2: nginx.service: no answer"
    both = PlannedOutage(frozenset({("app", "app1"), ("nginx", "web1")}))
    assert refusal(status(WELL, both), begun=("app1",)) == "web1 is drained: colonnade undrain web1"


@pytest.mark.parametrize(
    ("server", "problem"),
    [
        (ServerUpdates(problem="packages cannot be fetched", detail="404"), "packages cannot be fetched"),
        (ServerUpdates(removals=("patroni", "etcd")), "would remove patroni, etcd"),
        (ServerUpdates(audit="nginx is half configured"), "not fully installed"),
    ],
)
def test_packages_that_cannot_be_upgraded_are_named_with_their_server(server: ServerUpdates, problem: str) -> None:
    with pytest.raises(UserError, match=f"web1: .*{problem}"):
        require_upgradable({"app1": FINE, "web1": server})


def test_every_server_with_a_problem_is_named() -> None:
    dead = ServerUpdates(problem="lists of packages cannot be fetched")
    with pytest.raises(UserError) as raised:
        require_upgradable({"app1": dead, "web1": dead})
    assert "app1" in str(raised.value)
    assert "web1" in raised.value.detail


def test_a_half_installed_package_is_repaired_where_the_last_patch_stopped() -> None:
    require_upgradable({"app1": ServerUpdates(audit="nginx is half configured", begun=True)})
