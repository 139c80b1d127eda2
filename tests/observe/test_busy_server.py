"""A server that answers late is neither absent nor wrong."""

from __future__ import annotations

import asyncio

import pytest

from colonnade.apply.preflight.read import clock_offset
from colonnade.model.probe import Probe, Status, by_exit_code
from colonnade.model.site import Access
from colonnade.observe import run_probes


@pytest.mark.parametrize(("timeout", "status"), [(60, Status.UNKNOWN), (3600, Status.OK)])
def test_a_longer_timeout_of_ssh_lets_probes_answer_later(monkeypatch, timeout, status):
    async def late(*_, **__):
        await asyncio.sleep(0.2)
        return [(0, "")]

    monkeypatch.setattr(run_probes, "ask", late)
    monkeypatch.setattr(run_probes, "PROBE_SECONDS", 0.05)
    monkeypatch.setattr(run_probes, "ANSWER_SECONDS", 0.05)
    probe = Probe("base", "anything", "true", by_exit_code)
    (reading,) = asyncio.run(run_probes.readings(None, (probe,), Access(timeout=timeout).patience))
    assert reading.status is status


@pytest.mark.parametrize(("at", "offset"), [(108, 0), (113, 3), (97, -3)])
def test_a_clock_is_wrong_only_outside_of_the_time_that_its_answer_took(at, offset):
    assert clock_offset(at, 100, 110) == offset
