"""Changed settings, restarts, processes and jobs go through the same steps as a release."""

from __future__ import annotations

import asyncio
import re
from dataclasses import replace
from functools import partial
from itertools import count

import pytest

from colonnade.errors import UserError
from colonnade.model.app import Job, Process
from colonnade.onhost.steps import app_survey, background, pausing
from colonnade.operations.deploy.restart import _restart_process

QUEUE = Process("queue", "python queue.py", settle=1)
TICK = Job("tick", "python tick.py", "daily UTC")
SERVERS = ("app1", "app2")


@pytest.fixture
def live(bench):
    bench.app = replace(bench.app, env=(("COLOR", "red"),), processes=(QUEUE,), jobs=(TICK,), migrate=None)
    return bench.deploy()


def units(bench, state="active", server="app1"):
    machine = bench.world.machines[server]
    return sorted(unit for unit in machine.units if machine.state(unit) == state and "@" in unit)


def colors(bench):
    """What the running units and the next job of all servers get."""
    return {
        re.findall('COLOR="(.*)"', bench.world.machines[server].runs_with(unit))[0]
        for server in SERVERS
        for unit in (*units(bench, server=server), "colonnade-web-tick.service")
    }


def on_server(bench, server, step, *arguments):
    """Runs a step as a plan's reading or another command would."""
    return bench.world.run(server, step, *arguments)


def is_whole(bench):
    return all(on_server(bench, server, app_survey.live_apps)["web"]["is_whole"] for server in SERVERS)


def test_applied_settings_reach_workers_processes_and_jobs_and_old_secrets_leave_the_disk(bench, live):
    bench.apply(env=(("COLOR", "blue"),))
    assert colors(bench) == {"blue"} and bench.world.serving(live) and is_whole(bench)
    assert units(bench) == ["colonnade-web-queue@1b.service", "colonnade-web@1b.service", "colonnade-web@2b.service"]
    files = (bench.world.machines["app1"].root / "settings").rglob("*.env")
    assert not [path for path in files if '"red"' in path.read_text()]


def test_settings_that_fail_replace_nothing_and_a_deploy_leaves_them_out(bench, live):
    before = units(bench)
    with pytest.raises(UserError, match=r"keeps exiting; web keeps its old settings") as caught:
        bench.apply(env=(("COLOR", "blue"), ("CRASH", "1")))
    assert caught.value.detail == "what the app wrote\n"
    assert units(bench) == before and colors(bench) == {"red"} and bench.world.serving(live) and is_whole(bench)
    bench.write(main="2")
    assert bench.world.serving(bench.deploy())
    assert colors(bench) == {"red"}


def test_a_process_stops_while_the_health_page_fails_and_all_else_goes_on(bench, live):
    mail = replace(QUEUE, name="mail", count=2)
    bench.apply(processes=(mail, QUEUE))
    before, machine = units(bench), bench.world.machines["app1"]
    for server in SERVERS:
        (bench.world.machines[server].root / "current/app/sick").touch()
    bench.app = replace(bench.app, start=1)
    with pytest.raises(UserError, match="is not healthy with its old settings"):
        bench.apply(processes=(QUEUE,))
    assert units(bench) == before
    starts = len(machine.starts)
    for processes, gone in (((replace(mail, count=1), QUEUE), "mail@2"), ((QUEUE,), "mail")):
        bench.apply(SERVERS, processes=processes)
        assert units(bench) == [unit for unit in before if gone not in unit] and is_whole(bench)
    assert len(machine.starts) == starts and len(list((machine.root / "settings").glob("*/web.json"))) == 2


def test_an_interrupted_stop_of_a_process_is_finished_or_undone_by_the_next_apply(bench, live):
    for steps in count(1):
        is_killed = bench.killed_after(steps, partial(bench.apply, SERVERS, processes=()))
        bench.apply(SERVERS, processes=())
        assert len(units(bench)) == len(units(bench, server="app2")) == 2 and is_whole(bench), steps
        bench.apply(processes=(replace(QUEUE, settle=0),))
        assert len(units(bench)) == 3 and bench.world.serving(live) and is_whole(bench), steps
        if not is_killed:
            break


def test_a_release_and_its_migration_can_take_the_applied_settings_along(bench, live):
    bench.app = replace(bench.app, env=(("COLOR", "blue"),), migrate="true")
    bench.write(main="2")
    starts = len(bench.world.machines["app1"].starts)
    assert bench.world.serving(bench.ship(bench.built(), applied=True))
    machine = bench.world.machines["app1"]
    assert colors(bench) == {"blue"} and len(machine.starts) == starts + 2
    assert str((machine.root / "settings/current").resolve()) in machine.migrated_with[0]


@pytest.mark.parametrize("workers", [1, 3])
def test_the_number_of_workers_changes_with_the_generation(bench, live, workers):
    bench.apply(workers=workers)
    assert units(bench)[1:] == [f"colonnade-web@{number}b.service" for number in range(1, workers + 1)]


def test_a_deploy_drains_the_workers_that_run_when_the_spec_has_fewer(bench, live):
    bench.app, bench.applies = replace(bench.app, workers=1), False
    bench.write(main="2")
    assert bench.world.serving(bench.deploy())
    assert "app1-2: out" in bench.world.log


def test_a_restart_replaces_all_and_waits_for_the_requests_of_the_restart_before(bench, live):
    for machine in bench.world.machines.values():
        machine.streams = True
    bench.app = replace(bench.app, canary=1)
    bench.restart()
    assert "app1-1: idle" not in bench.world.log
    bench.restart()
    assert "app1-1: idle" in bench.world.log
    assert [len(bench.world.machines[server].starts) for server in SERVERS] == [6, 6]
    assert bench.world.serving(live) and is_whole(bench)


def test_a_process_that_does_not_stay_up_fails_the_release(bench, live):
    bench.write(process_crashes="")
    with pytest.raises(UserError, match=r"colonnade-web-queue@1b\.service keeps exiting"):
        bench.deploy()
    assert bench.world.serving(live) and is_whole(bench)
    assert units(bench)[0] == "colonnade-web-queue@1.service"


def test_a_process_that_fails_on_the_last_server_brings_all_servers_back(bench, live):
    machine = bench.world.machines["app2"]
    start = machine._start

    def crash_later(unit):
        start(unit)
        if "queue" in unit and live not in machine.unit_file(unit):
            machine.units[unit] = ["activating", 0]

    bench.world.patch.setattr(machine, "_start", crash_later)
    bench.write(main="2")
    with pytest.raises(UserError, match="keeps exiting") as caught:
        bench.deploy()
    assert caught.value.where == "app2"
    assert bench.world.serving(live) and is_whole(bench)


def test_a_rollback_can_be_told_to_go_on_without_a_process(bench):
    bench.write(process_crashes="")
    first = bench.deploy()
    (bench.folder / "process-crashes").unlink()
    second = bench.deploy()
    bench.apply(processes=(QUEUE,))
    with pytest.raises(UserError, match="rollback --ignore-processes"):
        bench.rollback()
    assert bench.world.serving(second)
    assert bench.world.serving(bench.rollback(judge_processes=False)) and bench.world.serving(first)


def test_old_processes_finish_with_their_release_while_later_generations_come(bench, live):
    machine = bench.world.machines["app1"]
    machine.busy, bench.app = True, replace(bench.app, keep=2)
    for version in "234":
        bench.write(main=version)
        bench.deploy()
    assert units(bench, "deactivating") == [f"colonnade-web-queue@1{suffix}.service" for suffix in ("", "b", "c")]
    assert (machine.root / f"releases/{live}/app/main.py").read_text() == "app = 1\n"
    assert "COLONNADE_WORKER=1 " in machine.unit_file("colonnade-web-queue@1d.service")
    machine.finish_tasks()
    bench.write(main="5")
    bench.deploy()
    assert not (machine.root / f"releases/{live}").exists()
    assert units(bench)[0] == "colonnade-web-queue@1.service"


def test_the_release_of_a_running_job_stays(bench, live):
    machine = bench.world.machines["app1"]
    (machine.folder / "proc/7").mkdir(parents=True)
    (machine.folder / "proc/7/environ").write_text(f"A=1\0PYTHONPATH={machine.root}/releases/{live}/app\0")
    bench.app = replace(bench.app, keep=2)
    for version in "23":
        bench.write(main=version)
        bench.deploy()
    assert [(bench.world.machines[name].root / "releases" / live).exists() for name in SERVERS] == [True, False]


def test_a_process_without_overlap_waits_for_its_predecessor_and_the_command_does_not(bench, live):
    machine = bench.world.machines["app1"]
    machine.busy = True
    bench.apply(processes=(replace(QUEUE, overlap=False),))
    assert machine.queued == {"colonnade-web-queue@1b.service"} and is_whole(bench)
    assert [line for line in bench.said if "not checked: it starts when its predecessor has finished" in line]
    machine.finish_tasks()
    assert units(bench)[0] == "colonnade-web-queue@1b.service"


def test_one_process_restarts_alone(bench, live):
    asyncio.run(_restart_process(bench.release, "queue"))
    assert units(bench) == ["colonnade-web-queue@1b.service", "colonnade-web@1.service", "colonnade-web@2.service"]
    assert is_whole(bench)


def test_a_server_replaces_a_busy_instance_by_itself_and_only_once(bench, live):
    machine, old = bench.world.machines["app1"], "colonnade-web-queue@1.service"
    machine.busy = True
    for _ in range(2):
        on_server(bench, "app1", background.replace_instances, "web", [old])
    assert units(bench) == ["colonnade-web-queue@1b.service", "colonnade-web@1.service", "colonnade-web@2.service"]
    assert units(bench, "deactivating") == [old] and is_whole(bench)
    machine.finish_tasks()
    bench.write(main="2")
    assert bench.world.serving(bench.deploy()) and is_whole(bench)


def test_removed_processes_and_jobs_end(bench, live):
    bench.apply(processes=(), jobs=())
    assert units(bench) == ["colonnade-web@1b.service", "colonnade-web@2b.service"]
    assert not list((bench.world.machines["app1"].folder / "units").rglob("*tick*"))


def test_a_pause_lasts_through_a_deploy(bench, live):
    assert on_server(bench, "app1", pausing.pause, "web") == ["colonnade-web-queue@1.service"]
    bench.write(main="2")
    bench.deploy()
    assert not [unit for unit in units(bench) if "queue" in unit] and is_whole(bench)
    assert on_server(bench, "app1", pausing.resume, "web") == 1
    assert [unit for unit in units(bench) if "queue" in unit]


def test_a_unit_that_was_stopped_by_hand_calls_for_a_generation(bench, live):
    bench.world.machines["app2"]._stop("colonnade-web-queue@1.service")
    assert not is_whole(bench)
    bench.apply()
    assert is_whole(bench)


def test_a_timer_that_was_stopped_calls_for_a_generation(bench, live):
    bench.world.machines["app2"]._stop("colonnade-web-tick.timer")
    assert not is_whole(bench)
    bench.apply()
    assert is_whole(bench)


def test_a_rollback_names_the_variables_that_are_gone(bench, live):
    bench.write(main="2")
    bench.deploy()
    bench.apply(env=())
    bench.rollback()
    assert f"warning: release {live} last ran with variables that are gone: COLOR" in bench.said


def test_an_interrupted_rollback_is_finished_and_not_undone(bench, live):
    bench.write(main="2")
    bench.deploy()
    assert bench.killed_after(25, bench.rollback)
    assert bench.rollback() == live and bench.world.serving(live)


@pytest.mark.parametrize("reverted", [False, True])
@pytest.mark.slow
def test_after_an_interruption_at_any_step_the_next_apply_ends_with_one_generation(bench, live, reverted):
    bench.apply(processes=(replace(QUEUE, settle=0),))
    color = "red"
    for steps in count(1, 2):
        wanted = f"color {steps}"
        is_killed = bench.killed_after(steps, partial(bench.apply, env=(("COLOR", wanted),)))
        color = color if reverted else wanted
        bench.apply(env=(("COLOR", color),))
        assert colors(bench) == {color} and bench.world.serving(live) and is_whole(bench), steps
        assert len(units(bench)) == 3
        if not is_killed:
            break
