"""A wait has a limit, and reports why it waits."""

import asyncio

import pytest

from colonnade.errors import UserError
from colonnade.remote import waiting
from colonnade.remote.waiting import Wait


@pytest.fixture
def clock(monkeypatch):
    now = [0.0]

    async def sleep(seconds):
        now[0] += seconds

    monkeypatch.setattr(waiting, "monotonic", lambda: now[0])
    monkeypatch.setattr(asyncio, "sleep", sleep)
    return now


def test_it_reports_its_reason_until_it_raises(clock):
    reports = []

    async def wait_for_ever():
        wait = Wait(25, 1, lambda *report: reports.append(report))
        while True:
            await wait.pause_or_raise(UserError("db1", "is the primary"))

    with pytest.raises(UserError, match="db1: is the primary"):
        asyncio.run(wait_for_ever())
    assert (clock, reports) == ([25], [("db1", "waiting: is the primary")] * 2)


def test_without_time_it_does_not_pause(clock):
    assert not asyncio.run(Wait(0, 1).pause())
    assert clock == [0]
