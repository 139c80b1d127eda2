"""Generations on a server without workers, of a process with `once`, and of an app with a disk."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from itertools import count

import pytest

from colonnade.design import lay_out
from colonnade.errors import UserError
from colonnade.model.app import Disk, Job, Process
from colonnade.onhost.steps import pausing
from colonnade.operations.deploy.gates import process_gate
from colonnade.operations.deploy.restart import _restart_process
from tests.operations.deploy.bench import Bench
from tests.operations.deploy.machine import Machine
from tests.operations.deploy.test_generations import is_whole, on_server, units
from tests.sites import VAULT, changed, example

QUEUE = Process("queue", "python queue.py", settle=1, servers=("app2",))
TICK = Job("tick", "python tick.py", "daily UTC", servers=("app2",))


@pytest.fixture
def dedicate(bench, monkeypatch):
    """Gives a function that dedicates app2 in the spec, or ends that."""
    site = example("guestbook")

    def dedicate(is_dedicated):
        own = changed(site, "app2", replace(site.by_name["app2"], dedicated=is_dedicated))
        monkeypatch.setattr(Bench, "layout", property(lambda self: lay_out(replace(own, apps=(self.app,)), VAULT, {})))
        bench.world.machines["app2"].server = own.by_name["app2"]

    bench.app = replace(bench.app, migrate=None)
    return dedicate


@pytest.fixture
def search(bench, dedicate, monkeypatch):
    """A live app with a disk on app2. No worker of it may start beside another."""
    dedicate(False)
    start = Machine._start

    def start_alone(machine, unit):
        start(machine, unit)
        assert sum(machine.state(own) != "inactive" for own in machine.units if own.startswith("colonnade-web@")) <= 1

    monkeypatch.setattr(Machine, "_start", start_alone)
    bench.app = replace(bench.app, disk=Disk("data"), servers=("app2",), workers=1)
    return bench.deploy()


def test_a_dedicated_server_follows_each_release_and_runs_only_what_names_it(bench, dedicate):
    dedicate(True)
    bench.app = replace(bench.app, processes=(QUEUE,), jobs=(TICK,))
    first = bench.deploy()
    bench.write(main="2")
    assert bench.deploy() == bench.world.machines["app2"].current()
    assert units(bench, server="app2") == ["colonnade-web-queue@1b.service"]
    assert units(bench) == ["colonnade-web@1b.service", "colonnade-web@2b.service"]
    assert [name for name, own in bench.world.machines.items() if "colonnade-web-tick.timer" in own.units] == ["app2"]
    asyncio.run(_restart_process(bench.release, "queue"))
    assert bench.rollback() == first == bench.world.machines["app2"].current() and is_whole(bench)


def test_a_server_gives_its_workers_up_and_gets_them_back_by_apply_alone(bench, dedicate):
    dedicate(False)
    release = bench.deploy()
    dedicate(True)
    with pytest.raises(UserError, match="that is not applied"):
        bench.restart()
    bench.apply()
    assert units(bench, server="app2") == [] and is_whole(bench)
    dedicate(False)
    bench.apply()
    assert bench.world.serving(release)


def test_a_process_that_fails_on_a_later_server_replaces_nothing_there(bench, dedicate):
    dedicate(True)
    bench.app = replace(bench.app, processes=(QUEUE,))
    bench.deploy()
    bench.write(process_crashes="")
    with pytest.raises(UserError, match="keeps exiting"):
        bench.deploy()
    assert units(bench, server="app2") == ["colonnade-web-queue@1.service"]
    assert not [line for line in bench.said[-3:] if "app2 runs" in line]


def test_a_deploy_says_when_no_server_has_got_the_lease(bench, dedicate, monkeypatch):
    dedicate(False)
    show, holders = Machine._show, {"app2"}
    monkeypatch.setattr(process_gate, "LEASE_WAIT", 0.05)

    def with_status(machine, unit):
        stands_by = "-bot@" in unit and machine.server.name not in holders
        return show(machine, unit) + ("StatusText=standby\n" if stands_by else "")

    monkeypatch.setattr(Machine, "_show", with_status)
    bench.app = replace(bench.app, processes=(Process("bot", "python bot.py", settle=1, once=True),))
    bench.deploy()
    assert is_whole(bench) and not [line for line in bench.said if "is not checked" in line]
    holders.clear()
    bench.restart()
    assert "warning: bot is not checked: no server has got its lease" in " ".join(bench.said)


def test_a_worker_with_a_disk_stops_before_its_successor_and_returns_when_that_fails(bench, search):
    machine = bench.world.machines["app2"]
    bench.restart()
    assert machine.generation("1b") == search and not machine.killed and units(bench) == []
    bench.write(crash="")
    with pytest.raises(UserError, match="keeps exiting"):
        bench.deploy()
    assert machine.generation("1b") == search and is_whole(bench)


@pytest.mark.slow
def test_an_app_with_a_disk_can_be_interrupted_at_each_step_of_a_deploy(bench, search):
    machine = bench.world.machines["app2"]
    for steps in count():
        bench.write(main=str(steps))
        was_killed = bench.killed_after(steps, bench.deploy)
        release = bench.deploy()
        assert release in (machine.generation("1"), machine.generation("1b")) and is_whole(bench)
        if not was_killed:
            break
    assert not machine.killed


def test_a_release_without_the_link_to_the_disk_is_named_and_not_rolled_back_to(bench, search):
    bench.app = replace(bench.app, disk=Disk("index"))
    bench.restart()
    assert "warning: web does not write to its disk before its next deploy" in bench.said
    moved = bench.deploy()
    with pytest.raises(UserError, match="built without the disk at its present path"):
        bench.rollback(search)
    bench.write(main="2")
    assert bench.deploy() != moved == bench.rollback()


def test_a_worker_that_the_spec_has_moved_is_not_replaced_unchecked(bench, search):
    bench.app = replace(bench.app, servers=("app1",))
    bench.write_settings()
    with pytest.raises(UserError, match="that the spec has moved elsewhere"):
        bench.restart()
    assert bench.world.machines["app2"].generation("1") == search


def test_an_app_with_a_disk_is_not_deployed_without_its_server(bench, search):
    bench.world.away.add("app2")
    with pytest.raises(UserError, match="nothing could be checked"):
        bench.release.servers.require(reachable=True)


def test_the_end_of_a_pause_is_repeated_until_its_processes_were_seen(bench):
    bench.app = replace(bench.app, processes=(replace(QUEUE, servers=()),))
    bench.deploy()
    assert on_server(bench, "app1", pausing.resume, "web") is None
    on_server(bench, "app1", pausing.pause, "web")
    assert [on_server(bench, "app1", pausing.resume, "web") for _ in range(2)] == [0, 0]
    on_server(bench, "app1", pausing.finish_resume, "web")
    assert on_server(bench, "app1", pausing.resume, "web") is None
