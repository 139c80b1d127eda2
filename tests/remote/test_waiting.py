"""A wait has a limit, and reports why it waits."""

import asyncio

import pytest

from colonnade.errors import UserError
from colonnade.model.progress import server_lines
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
        wait = Wait(125, 1, lambda *report: reports.append((clock[0], *report)))
        while True:
            await wait.pause_or_raise(UserError("db1", "is the primary"))

    with pytest.raises(UserError, match="db1: is the primary"):
        asyncio.run(wait_for_ever())
    assert (clock, reports) == ([125], [(at, "db1", "waiting: is the primary") for at in (2, 60, 120)])


def test_a_log_gets_new_words_at_once_and_new_numbers_once_a_minute(clock):
    lines = []
    wait = Wait(1000, 0, lambda server, text: lines.append(text))
    for clock[0] in range(100):
        wait.is_over({"b": f"copies: {clock[0]} MB, {100 - clock[0]} s left" if clock[0] < 70 else "replays WAL"})
    assert lines == ["copies: 2 MB, 98 s left", "copies: 60 MB, 40 s left", "replays WAL"]


def test_a_line_follows_its_wait_and_ends_with_it(clock):
    lines = []
    wait = Wait(1000, 0, server_lines(lines.append, "  "))
    for clock[0] in range(5):
        wait.is_over({"b": f"copies: {clock[0]} MB"})
    assert (lines, lines[0].now()) == (["  b: copies: 2 MB"], "  b: copies: 4 MB")
    del wait
    assert lines[0].now() == ""


def test_without_time_it_does_not_pause(clock):
    assert not asyncio.run(Wait(0, 1).pause())
    assert clock == [0]


def test_texts_that_take_turns_are_no_progress(clock):
    wait, texts = Wait(60, 0), ("replays WAL: 632 bytes left", "has replayed WAL up to 167772160")
    for clock[0] in range(100):
        assert wait.is_over({"b": texts[clock[0] % 2]}) == (clock[0] > 60)


def test_long_work_that_begins_anew_is_progress(clock):
    wait = Wait(10, 0)
    for clock[0] in range(100):
        assert not wait.is_over({"b": f"copies: {clock[0] % 50} MB"})
