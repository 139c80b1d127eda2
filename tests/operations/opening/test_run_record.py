"""What a verb leaves with the monitors: Prometheus' text, once more each time, and never a reason to fail."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable

import pytest

from colonnade.errors import UserError
from colonnade.model.site import Site
from colonnade.onhost.lib.metrics import Sample
from colonnade.operations.opening import run_record as account
from colonnade.operations.opening.run_record import recorded_run
from colonnade.remote.fleet import Fleet
from tests.sites import example

Left = list[tuple[str, tuple[Sample, ...]]]


@pytest.fixture
def left(monkeypatch: pytest.MonkeyPatch) -> Left:
    found: Left = []

    async def leave(site: Site, fleet: Fleet, name: str, samples: Iterable[Sample]) -> dict[str, UserError]:
        found.append((name, tuple(samples)))
        return {"mon1": UserError("mon1", "the disk is full")}

    monkeypatch.setattr(account, "write_metrics", leave)
    return found


async def work(problem: str = "") -> None:
    async with recorded_run(example("guestbook"), Fleet({}), "deploy", app="web"):
        if problem:
            raise UserError("app1", problem)


def test_a_run_that_succeeds_says_so(left: Left) -> None:
    asyncio.run(work())
    ((name, samples),) = left
    assert name == "deploy-web"
    assert {sample.name: sample.value for sample in samples}["colonnade_verb_success"] == 1
    assert all(sample.labels == {"verb": "deploy", "app": "web"} for sample in samples)


def test_a_run_that_fails_says_so_and_still_fails(left: Left) -> None:
    with pytest.raises(UserError, match="no disk"):
        asyncio.run(work("no disk"))
    ((_, samples),) = left
    assert {sample.name: sample.value for sample in samples}["colonnade_verb_success"] == 0
