"""Each command is interrupted after each of its steps. Then time passes or a server boots, and each command follows.

The operator's code and the servers' code are real. systemd, HAProxy's drains and the apps are stand-ins.
"""

from __future__ import annotations

import asyncio
import os
from contextlib import contextmanager, suppress
from dataclasses import replace
from functools import partial
from itertools import count
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from colonnade.errors import UserError
from colonnade.model.drain import HOLD_SECONDS
from colonnade.onhost.steps.candidates import LEASE_SECONDS
from colonnade.operations.deploy.gates.health_gate import HealthGate
from colonnade.operations.deploy.servers import leases
from tests.operations.deploy.interrupted_site import make_site
from tests.operations.deploy.snapshots import joined, restore, save

IN_MEMORY = "/dev/shm"
FOUR = ("deploy", "rollback", "restart", "apply")
COMMANDS = (*FOUR, "restart process", "bad deploy", "key deploy", "key rollback")
# The gate has one command, and an area has the others.
CASES = [
    pytest.param(servers, command, marks=pytest.mark.slow if (servers, command) == (1, "deploy") else pytest.mark.long)
    for servers in (1, 3)
    for command in COMMANDS
]


@pytest.fixture
def folder(tmp_path):
    """A folder in memory, where there is one: the commands write many small files."""
    with TemporaryDirectory(dir=IN_MEMORY if os.access(IN_MEMORY, os.W_OK) else tmp_path) as name:
        yield Path(name).resolve()


@pytest.fixture
def site(servers, folder, monkeypatch):
    """A site with two releases. From here on, each step checks what visitors reach."""
    site = make_site(servers, folder, monkeypatch)
    for version in "12":
        site.write(main=version)
        site.deploy()
    site.world.on_step = site.require_approved
    yield site
    site.world.disconnect()


def run(site, command, version):
    """Runs a command. A deploy brings this version of the code, and an apply brings it as a color."""
    site.with_key = command.startswith("key ")
    try:
        match command.removeprefix("key "):
            case "deploy":
                site.write(main=version)
                site.deploy()
            case "bad deploy":
                site.write(main=version, broken_page="")
                with pytest.raises(UserError, match="answers 500 on /"):
                    site.deploy()
            case "rollback":
                site.rollback()
            case "restart":
                site.restart()
            case "restart process":
                site.restart_process()
            case "apply":
                site.apply(env=(("COLOR", version),))
    finally:
        site.with_key = False
        (site.folder / "broken-page").unlink(missing_ok=True)
        site.world.disconnect()


@contextmanager
def named(*words):
    try:
        yield
    except BaseException as error:
        error.add_note(", ".join(words))
        raise


def moments_of(site, command):
    """Runs the command, and returns the servers before each step: as a killed operator leaves them."""
    moments = []
    site.world.on_step = lambda: (site.require_approved(), moments.append(save(site)))
    run(site, command, "3")
    site.world.on_step = site.require_approved
    return distinct(moments)


def distinct(moments):
    return list({moment.key: moment for moment in reversed(moments)}.values())[::-1]


def require_only_approved_units(site, server):
    """Each worker that runs has passed the gate, and each process is of the generation of such a worker."""
    running, checked = site.running(server), site.world.machines[server].checked
    workers = {unit: generation for unit, generation in running.items() if unit.startswith("colonnade-web@")}
    assert workers.keys() <= checked and set(running.values()) <= set(workers.values())


def boot(site, server):
    site.world.boot(server)
    # The leases run late in a boot.
    require_only_approved_units(site, server)
    site.require_approved()
    site.world.run_leases(server)
    site.require_one_generation(server)


def end_leases(site):
    for seconds in (LEASE_SECONDS - 1, 1):
        site.world.pass_time(seconds)
        site.require_approved()
    for server in site.world.machines:
        site.require_one_generation(server)
    site.world.pass_time(HOLD_SECONDS)
    site.require_approved()
    assert not site.world.drained


def aftermaths(site, moment):
    """Yields the servers after all that can happen before the next command."""
    yield replace(moment, step=f"{moment.step}, at once")
    for server in (*site.world.machines, ""):
        what = f"{moment.step}, {server} boots" if server else f"{moment.step}, the leases end"
        with named(what):
            restore(site, moment)
            if server:
                boot(site, server)
                yield replace(save(site), step=what)
            end_leases(site)
        if not server:
            yield replace(save(site), step=what)


def followers(site, command):
    """Returns the commands that are tried next."""
    if len(site.world.machines) == 1:
        return COMMANDS[:-1] if command in FOUR else (command, "deploy")
    return FOUR if command in FOUR else ()


def finish(site):
    """Types the commands that `status` names, once each. Returns the release and the color of all servers."""
    typed = set()
    while commands := site.unfinished():
        assert commands[0] not in typed, f"{commands[0]} has not finished the work"
        typed.add(commands[0])
        site.type(commands[0])
        site.world.disconnect()
    return site.require_finished()


def finish_once(site, finished):
    """Does the same, unless it was done for equal servers and an equal project. Most interruptions leave no trace."""
    servers = save(site)
    releases = frozenset(path for path in servers.files if "/releases/" in path)
    if (state := (servers.key, releases, site.app, (site.folder / "main").read_text())) not in finished:
        finished.add(state)
        finish(site)


@pytest.mark.timeout(1200)
@pytest.mark.parametrize(("servers", "command"), CASES)
def test_after_a_kill_at_any_step_visitors_reach_approved_workers_and_the_named_command_finishes(site, command):
    before = site.require_finished()
    moments = moments_of(site, command)
    goal = site.require_finished()
    assert len(moments) > 2 * len(site.world.machines)
    verb = command.removeprefix("key ").removeprefix("bad ").replace("process", "queue")
    states = joined([state for moment in moments for state in aftermaths(site, moment)])
    finished = set()
    for state in states:
        with named(state.step, "then the named command"):
            restore(site, state)
            site.write(main="3")
            commands = site.unfinished()
            assert [own.startswith(f"colonnade {verb}") for own in commands] in ([], [True])
            result = finish(site)
            assert command == "bad deploy" or result in ((goal,) if commands else (before, goal))
        for following in followers(site, command):
            with named(state.step, f"then {following}"):
                restore(site, state)
                run(site, following, "4")
                site.world.pass_time(HOLD_SECONDS)
                finish_once(site, finished)


@pytest.mark.parametrize(("servers", "command"), CASES[:5])
def test_a_power_cut_within_a_step_leaves_one_generation(site, command):
    moments = []
    site.world.on_flush = lambda server: moments.append(save(site))
    run(site, command, "3")
    site.world.on_flush = lambda server: None
    assert len(moments) > 10
    for number, moment in enumerate(distinct(moments)):
        with named(moment.step, f"write {number}"):
            restore(site, moment)
            site.world.machines["a"].boot()
            assert all(unit in site.world.machines["a"].checked for _, unit in site.reached()[0])
            site.world.run_leases("a")
            end_leases(site)
            finish(site)


@pytest.mark.parametrize(("servers", "command"), [case for case in CASES if case.values[1] != "bad deploy"])
def test_ctrl_c_at_any_step_withdraws_at_once(site, command):
    start = save(site)

    def press_ctrl_c(step):
        site.require_approved()
        if next(steps) == step:
            # As asyncio.run does: its own task is the oldest.
            min(asyncio.all_tasks(), key=lambda task: int(task.get_name().rpartition("-")[2])).cancel()

    for step in count():
        with named(f"step {step}"):
            restore(site, start)
            steps, site.world.on_step = count(), partial(press_ctrl_c, step)
            with suppress(asyncio.CancelledError):
                run(site, command, "3")
            for server in site.world.machines:
                site.require_one_generation(server)
            site.require_all_in_rotation()
            if next(steps) <= step:
                break
    assert step > 8


@pytest.fixture
def during_check(site, monkeypatch):
    """Gives a function that has a scene played in the first check of the next command."""
    wait_healthy, scenes = HealthGate.wait_healthy, []

    async def wait_long(*arguments):
        if scenes:
            await scenes.pop()()
        await wait_healthy(*arguments)

    monkeypatch.setattr(HealthGate, "wait_healthy", wait_long)
    return scenes.append


@pytest.mark.parametrize("command", ["deploy", "key deploy"])
@pytest.mark.parametrize("servers", [3])
def test_a_check_may_last_for_many_leases(site, during_check, monkeypatch, command):
    async def take_ten_minutes():
        for _ in range(40):
            site.world.pass_time(LEASE_SECONDS / 4)
            for _ in range(30):
                await asyncio.sleep(0)
            site.require_approved()

    monkeypatch.setattr(leases, "RENEW_EVERY", 0)
    before = site.require_finished()
    during_check(take_ten_minutes)
    run(site, command, "3")
    assert site.require_finished() != before


@pytest.mark.parametrize("is_renewing", [False, True])
@pytest.mark.parametrize("servers", [1])
def test_an_operator_who_returns_after_the_lease_cannot_approve(site, monkeypatch, is_renewing):
    before, stay_healthy = site.require_finished(), HealthGate.stay_healthy

    async def fall_asleep(*arguments):
        await stay_healthy(*arguments)
        site.world.pass_time(LEASE_SECONDS)
        for _ in range(30):
            await asyncio.sleep(0)

    monkeypatch.setattr(HealthGate, "stay_healthy", fall_asleep)
    monkeypatch.setattr(leases, "RENEW_EVERY", 0 if is_renewing else 3600)
    with pytest.raises(UserError, match="was withdrawn, because this command did not renew its lease in time"):
        run(site, "deploy", "3")
    assert site.unfinished() == [] and site.require_finished() == before


@pytest.mark.parametrize("command", ["deploy", "restart"])
@pytest.mark.parametrize("servers", [1])
def test_a_command_that_is_at_work_is_not_called_unfinished(site, during_check, command):
    seen = []

    async def look():
        seen.append(await asyncio.to_thread(site.unfinished))
        site.world.disconnect()
        seen.append(await asyncio.to_thread(site.unfinished))

    during_check(look)
    run(site, command, "3")
    assert seen == [[], [f"colonnade {command} --app web"]]


@pytest.mark.parametrize("servers", [3])
def test_a_rollback_that_a_server_has_kept_while_it_was_away_is_not_named(site):
    moment = next(own for own in moments_of(site, "rollback") if sum("deploy.json" in path for path in own.files) == 3)
    restore(site, moment)
    assert site.unfinished()[0].startswith("colonnade rollback ")
    site.world.away.add("c")
    site.world.on_step = lambda: None
    run(site, "deploy", "3")
    assert site.unfinished() == []
