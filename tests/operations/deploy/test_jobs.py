"""What a server records of its jobs' schedules, and a pause that lets jobs finish."""

import asyncio
import time
from dataclasses import replace

import pytest

from colonnade.model.app import Job, Process
from colonnade.operations.maintenance import pause_apps

TICK = Job("tick", "python tick.py", "*-*-* 05:35 UTC")
JOB, PROCESS = "colonnade-web-tick.service", "colonnade-web-queue@1.service"


@pytest.fixture(autouse=True)
def live(bench):
    bench.app = replace(bench.app, processes=(Process("queue", "python queue.py", settle=1),), jobs=(TICK,))
    bench.deploy()


def scheduled_since(bench):
    return float(bench.world.machines["app1"].text("schedules/tick").partition("=")[2] or 0)


def test_a_schedule_is_live_since_its_last_change(bench):
    first = scheduled_since(bench)
    bench.apply(jobs=(replace(TICK, command="python tock.py"),))
    bench.restart()
    assert scheduled_since(bench) == first > 0
    before = time.time()
    bench.apply(jobs=(replace(TICK, at="*-*-* 06:35 UTC"),))
    assert before < scheduled_since(bench) < time.time()


def test_a_schedule_from_before_the_records_gets_none_while_it_stays(bench):
    (bench.world.machines["app1"].root / "schedules/tick").unlink()
    bench.restart()
    assert scheduled_since(bench) == 0


def test_a_job_that_comes_back_has_missed_nothing(bench):
    bench.apply(jobs=())
    before = time.time()
    bench.apply(jobs=(TICK,))
    assert scheduled_since(bench) > before


def test_a_pause_can_let_a_job_finish_before_any_server_stops_its_processes(bench, monkeypatch):
    first, second = (bench.world.machines[name] for name in ("app1", "app2"))
    first.units[JOB], states = ["activating", 0], []

    async def finish_job(wait):
        second._start(JOB)
        states.append((first.state(JOB), second.state(JOB), first.state(PROCESS), second.state(PROCESS)))
        first.units[JOB] = ["inactive", 0]

    monkeypatch.setattr("colonnade.remote.waiting.Wait.pause", finish_job)
    asyncio.run(pause_apps([bench.release.servers], bench.said.append, finish_jobs=True))
    assert states == [("activating", "inactive", "active", "active"), ("inactive",) * 4]
