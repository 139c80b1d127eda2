"""The error budget of a drill on a real site."""

from __future__ import annotations

import asyncio

import pytest

from colonnade.drill.clock import Clock
from colonnade.drill.error_budget import WINDOW, budget_exceeded, within_budget
from colonnade.drill.history import Operation, Result
from tests import virtual_time


def page(ended: float, result: Result = Result.OK, kind: str = "http.get") -> Operation:
    return Operation("c", kind, "203.0.113.10", None, ended - 0.05, ended - 0.05, ended, result)


def pages(failed: int, well: int, at: float = 100.0) -> list[Operation]:
    return [page(at, Result.FAIL) for _ in range(failed)] + [page(at) for _ in range(well)]


def test_a_share_of_failures_within_the_budget_goes_on() -> None:
    assert budget_exceeded(pages(2, 98), 101, 5) is None


def test_more_failures_end_it() -> None:
    assert budget_exceeded(pages(6, 94), 101, 5) == "6 of 100 requests failed within 10 s, more than 5 %"


def test_what_is_long_ago_no_longer_counts() -> None:
    assert budget_exceeded([*pages(50, 50, at=80.0), *pages(0, 100)], 101, 5) is None


def test_a_few_requests_are_no_share() -> None:
    assert budget_exceeded(pages(2, 3), 101, 5) is None


def test_a_stall_burns_it_too() -> None:
    assert budget_exceeded(pages(0, 100, at=100.0), 100 + WINDOW + 1, 5) == "no page was served for 10 s"


def test_only_visitors_count() -> None:
    assert budget_exceeded([*pages(0, 30), *(page(100, Result.FAIL, "ledger.add") for _ in range(100))], 101, 5) is None


def test_the_work_is_cancelled_and_may_mend() -> None:
    reverted: list[bool] = []

    async def work() -> None:
        try:
            await asyncio.sleep(60)
        finally:
            reverted.append(True)

    with pytest.raises(ExceptionGroup, match="unhandled errors") as raised:
        virtual_time.run(within_budget(work(), [], Clock(0.0), 5))
    assert reverted == [True]
    assert "error budget is exceeded" in str(raised.value.exceptions[0])


def test_work_that_ends_in_time_ends_the_watch() -> None:
    async def watched() -> set[asyncio.Task[object]]:
        await within_budget(asyncio.sleep(1), [], Clock(0.0), 5)
        return asyncio.all_tasks() - {asyncio.current_task()}

    assert virtual_time.run(watched()) == set()
