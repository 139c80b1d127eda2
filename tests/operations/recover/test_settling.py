"""How long a recovery lets the site heal before it takes a step."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from dataclasses import replace

import pytest

from colonnade.errors import UserError
from colonnade.operations.recover import recover
from colonnade.operations.recover.decide import Action, Step
from colonnade.operations.recover.state import Member, State
from colonnade.remote import waiting
from colonnade.remote.fleet import Fleet
from tests.sites import designed

PROMOTE = Step(Action.PROMOTE, ("db1",), "no primary", "promote db1", after=30)


class Scene:
    """A site whose next step and whose progress are functions of the time."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.now = 0.0
        self.lines: list[str] = []
        self.waiting = waiting.Waiting("")
        self.step: Callable[[float], Step | None] = lambda now: PROMOTE
        self.progress: Callable[[float], str] = lambda now: ""
        monkeypatch.setattr(waiting, "monotonic", lambda: self.now)
        monkeypatch.setattr(asyncio, "sleep", self._sleep)
        monkeypatch.setattr(recover, "read_state", self._read_state)
        monkeypatch.setattr(recover, "next_step", lambda state, lost: self.step(self.now))

    async def _sleep(self, seconds: float) -> None:
        self.now += seconds

    async def _read_state(self, *_: object) -> State:
        return State((), (Member("db1", progress=self.progress(self.now)),), None, 2, 3)

    def settle(self, last: Step | None = None) -> Step | None:
        recovery = recover.Recovery(designed("guestbook").layout, Fleet({}), frozenset(), self.lines.append, print)
        return asyncio.run(recovery._settled_step(last, self.waiting))[0]


@pytest.fixture
def scene(monkeypatch: pytest.MonkeyPatch) -> Scene:
    return Scene(monkeypatch)


@pytest.mark.parametrize("after", [0, 30])
def test_a_step_comes_after_its_own_time(scene: Scene, after: int) -> None:
    step = replace(PROMOTE, after=after)
    scene.step = lambda now: step
    assert (scene.settle(), scene.now) == (step, after)
    assert scene.lines == (["no primary; waiting up to 30 s for that to end by itself"] if after else [])


def test_a_site_that_heals_needs_no_step(scene: Scene) -> None:
    scene.step = lambda now: PROMOTE if now < 5 else None
    assert (scene.settle(), scene.now) == (None, 5)


def test_the_time_counts_from_the_last_progress(scene: Scene) -> None:
    scene.progress = lambda now: f"replayed {min(now // 20, 3):.0f} GB"
    assert (scene.settle(), scene.now) == (PROMOTE, 90)
    assert (scene.lines, scene.waiting.what) == ([], "db1 (replayed 3 GB)")


def test_a_step_without_effect_is_not_taken_twice(scene: Scene) -> None:
    with pytest.raises(UserError, match="no primary"):
        scene.settle(PROMOTE)
    assert scene.now == recover.EFFECT_SECONDS


def test_the_same_finding_on_another_server_keeps_the_time_that_has_passed(scene: Scene) -> None:
    other = replace(PROMOTE, servers=("db2",))
    scene.step = lambda now: PROMOTE if now < 10 else other
    assert (scene.settle(PROMOTE), scene.now) == (other, 30)
