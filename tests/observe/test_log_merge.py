"""Lines of many servers in the order of time, whatever order they arrive in."""

from __future__ import annotations

import asyncio

from hypothesis import given
from hypothesis import strategies as st

from colonnade.observe.log_merge import LogMerge, merge_ending
from colonnade.onhost.lib.log_lines import Line

SERVERS = ("a", "b", "c")


def line(server: str, time: float) -> Line:
    return Line(time, server, "nginx", 6, "")


def times(merging: LogMerge, now: float) -> list[float]:
    return [line.time for line in merging.ready(now)]


@given(st.lists(st.lists(st.lists(st.integers(0, 20), max_size=3), max_size=8), max_size=3))
def test_sources_that_end_come_out_sorted_and_whole_and_are_not_read_ahead(logs: list[list[list[int]]]) -> None:
    sent, merged = list[float](), list[float]()

    async def source(batches: list[list[int]]):
        clock = 0
        for steps in batches:
            batch = [line("a", clock := clock + step) for step in steps]
            sent.extend(line.time for line in batch)
            yield batch

    async def merge() -> None:
        async for lines, _ in merge_ending([source(batches) for batches in logs]):
            merged.extend(line.time for line in lines)
            assert len(sent) - len(merged) <= 3 * len(logs)

    asyncio.run(merge())
    assert merged == sorted(sent)


def test_a_stream_waits_no_longer_than_its_patience() -> None:
    merging = LogMerge(("a", "b"), 0.5)
    merging.add("a", line("a", 2), 10.0)
    assert times(merging, 10.4) == []
    assert merging.waits
    assert times(merging, 10.5) == [2]
    assert not merging.waits


def test_a_server_that_is_back_is_waited_for_again() -> None:
    merging = LogMerge(("a", "b"), 0.5)
    merging.end("b")
    merging.add("b", line("b", 1), 0)
    merging.add("a", line("a", 2), 0)
    assert times(merging, 0) == [1]


def test_a_busy_server_is_not_held_back_by_a_silent_one() -> None:
    merging = LogMerge(("a", "b"), 0.5)
    for quarter in range(4):
        merging.add("a", line("a", quarter), quarter / 4)
    assert times(merging, 0.75) == [0, 1]
