"""No order of events takes a read through the barrier to a server that lacks an acknowledged commit."""

from __future__ import annotations

from collections import deque

import pytest

from tests.failover_model.reads import Barrier, World, events, is_stale, world_of


def way_to_a_stale_read(barrier: Barrier, start: World) -> list[str]:
    """The shortest, in words. Nothing if there is none."""
    ways: dict[World, tuple[str, ...]] = {start: ()}
    waiting = deque([start])
    while waiting:
        world = waiting.popleft()
        for words, after in events(barrier, world):
            if after not in ways:
                ways[after] = (*ways[world], words)
                if is_stale(barrier, after):
                    return list(ways[after])
                waiting.append(after)
    return []


def test_two_servers() -> None:
    assert way_to_a_stale_read(Barrier(), world_of(2, failovers=2)) == []


@pytest.mark.slow
def test_three_servers() -> None:
    assert way_to_a_stale_read(Barrier(), world_of(3)) == []


@pytest.mark.long
@pytest.mark.timeout(1200)
@pytest.mark.parametrize("start", [world_of(3, commits=1, failovers=2), world_of(4, commits=1)], ids=["twice", "four"])
def test_more_failovers_and_more_servers(start: World) -> None:
    assert way_to_a_stale_read(Barrier(), start) == []


def test_it_finds_an_answer_from_before_the_read() -> None:
    way = way_to_a_stale_read(Barrier(asks_anew=False), world_of(2))
    assert way.index("db0 answers") < way.index("a client commits on db0") < way.index("the read arrives")


def test_it_finds_a_commit_that_is_received_and_not_replayed() -> None:
    way = way_to_a_stale_read(Barrier(waits_for_replay=False), world_of(2))
    assert "db1 streams from db0" in way and "db1 replays" not in way


@pytest.mark.slow
def test_it_finds_the_same_lsn_on_an_old_timeline() -> None:
    way = way_to_a_stale_read(Barrier(compares_timelines=False), world_of(3))
    assert {"a client commits on db0", "a client commits on db1", "db1 is promoted"} <= set(way)


@pytest.mark.parametrize("servers", [2, 3, pytest.param(4, marks=pytest.mark.slow)])
def test_it_finds_a_deposed_primary_with_one_confirmation_less(servers: int) -> None:
    way = way_to_a_stale_read(Barrier(spared_confirmations=1), world_of(servers, commits=1))
    assert way.index("db1 is promoted") < way.index("db0 answers")
