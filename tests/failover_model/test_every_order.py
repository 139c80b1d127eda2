"""No order of events loses a commit that a client was told of."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator

import pytest

from tests.failover_model.cluster import Budget, Cluster, cluster_of_three, events, next_call_of
from tests.failover_model.program import Outside, Run, failover

ALONE = (("db1", "db2"), ("db1", "db3"))
"""The primary goes on: etcd answers it."""


def way_to_a_loss(start: Cluster, most: int = 1_000_000) -> list[str]:
    """The shortest, in words. Nothing if there is none among all the clusters, or the first `most`, that can come."""
    came_from: dict[Cluster, tuple[Cluster, str] | None] = {start: None}
    waiting = deque([start])
    while waiting and len(came_from) < most:
        cluster = waiting.popleft()
        for words, after in events(cluster):
            if after not in came_from:
                came_from[after] = cluster, words
                if after.lost:
                    return _way(came_from, after)
                waiting.append(after)
    return []


def _way(came_from: dict[Cluster, tuple[Cluster, str] | None], cluster: Cluster) -> list[str]:
    way = []
    while step := came_from[cluster]:
        cluster, words = step
        way.append(words)
    return way[::-1]


@pytest.mark.slow
def test_a_primary_that_only_etcd_hears() -> None:
    assert way_to_a_loss(cluster_of_three(Budget(), ALONE)) == []


@pytest.fixture
def changed(monkeypatch: pytest.MonkeyPatch) -> Iterator[pytest.MonkeyPatch]:
    """For a changed program or model."""
    next_call_of.cache_clear()
    yield monkeypatch
    next_call_of.cache_clear()


@pytest.mark.slow
def test_clocks_that_were_set_back(changed: pytest.MonkeyPatch) -> None:
    """Every fence is from the future. It is reviewed all the same, and nothing is lost."""
    changed.setattr(Outside, "fence_age", -3600.0)
    assert next_call_of(Run("db2", fenced="db1", follows="db1"))
    assert way_to_a_loss(cluster_of_three(Budget(), ALONE)) == []


@pytest.mark.slow
def test_it_finds_what_a_fence_is_for(changed: pytest.MonkeyPatch) -> None:
    changed.setattr(Outside, "fence", lambda *_: None)
    way = way_to_a_loss(cluster_of_three(Budget(repairs=1), ALONE))
    assert way[-1].endswith("is promoted")


@pytest.mark.long
def test_it_finds_a_vote_that_outlives_its_fence(changed: pytest.MonkeyPatch) -> None:
    """A replica boots anew within the 5 s for which its vote counts."""
    # The model needs one call in each run: this one changes nothing.
    changed.setattr(failover, "withdraw_after_boot", lambda cluster: cluster.followed_primary())
    way = way_to_a_loss(cluster_of_three(Budget(repairs=1, reboots=1), ALONE))
    assert any(step.endswith("reboots") for step in way)


@pytest.mark.long
def test_it_finds_what_the_check_before_a_promotion_is_for() -> None:
    way = way_to_a_loss(cluster_of_three(Budget(repairs=2, stalls=True), ALONE))
    assert way.index("db2 is a candidate") < way.index("db1 takes the lease again") < way.index("db2 is promoted")


@pytest.mark.long
@pytest.mark.timeout(1200)
@pytest.mark.parametrize(
    "budget", [Budget(repairs=2, stalls=True, checks=True), Budget(checks=True, slow_checks=True)], ids=str
)
def test_an_election_or_its_check_that_stalls(budget: Budget) -> None:
    assert way_to_a_loss(cluster_of_three(budget, ALONE)) == []


@pytest.mark.long
@pytest.mark.timeout(1200)
def test_it_finds_the_known_limit_of_a_promotion_that_outlasts_its_lease() -> None:
    """Patroni lets a running primary take a free leader key without any comparison. The design note has this limit."""
    way = way_to_a_loss(cluster_of_three(Budget(repairs=1, checks=True, freezes=True), ALONE))
    assert way[-1].endswith("resumes, and takes the free leader key as a primary")


@pytest.mark.long
@pytest.mark.timeout(1200)
@pytest.mark.parametrize(
    "budget",
    [Budget(repairs=1, reboots=1), Budget(repairs=2), Budget(commits=2, repairs=1), Budget(cuts=1, repairs=1)],
    ids=str,
)
def test_a_network_that_comes_back(budget: Budget) -> None:
    assert way_to_a_loss(cluster_of_three(budget, ALONE)) == []


@pytest.mark.long
@pytest.mark.timeout(1200)
def test_any_two_connections_are_lost() -> None:
    assert way_to_a_loss(cluster_of_three(Budget(cuts=2))) == []
