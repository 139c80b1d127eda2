"""The wait with a deadline, on a clock that only pauses and rounds move."""

from types import SimpleNamespace

import pytest

from colonnade.onhost.lib import polling
from colonnade.onhost.lib.polling import poll, wait_until


@pytest.fixture
def clock(monkeypatch):
    passed = []
    monkeypatch.setattr(polling, "time", SimpleNamespace(monotonic=lambda: sum(passed), sleep=passed.append))
    return passed


@pytest.mark.parametrize(("seconds", "rounds"), [(0, [0]), (4, [0, 2, 4]), (5, [0, 2, 4, 6])])
def test_the_last_round_is_the_first_at_the_deadline(clock, seconds, rounds):
    assert [sum(clock) for _ in poll(seconds, 2)] == rounds


def test_slow_rounds_count(clock):
    assert not wait_until(lambda: clock.append(3), 5, 1)
    assert clock == [3, 1, 3]


def test_no_pause_follows_a_success(clock):
    assert wait_until(lambda: clock, 60, 1)
    assert clock == [1]
