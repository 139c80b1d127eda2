"""Programs behind shells and scripts finish their work, old copies are visible, and jobs keep to their schedule."""

import re
import shutil
import time
from pathlib import Path

import pytest

from tests.lab.conftest import standing
from tests.lab.curl import asked
from tests.lab.generations.shop_site import HOST, Shop
from tests.lab.podman import podman
from tests.lab.sites import LabSite, renamed
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
JOBS = {"report": "web", "backup": "box"}


@pytest.fixture(scope="module")
def shop(tmp_path_factory):
    folder = tmp_path_factory.mktemp("finishing") / "site"
    shutil.copytree(Path(__file__).parent, folder, ignore=shutil.ignore_patterns("__pycache__"))
    site = LabSite(folder / "colonnade.toml")
    renamed(site.spec)
    with podman(folder):
        shutil.copy(shutil.which("busybox"), folder / "web/busybox-pool")
        for name in ("busybox-pool", "pool", "start.sh"):
            shutil.copy(folder / "web" / name, folder / "box")
        with standing(site):
            yield Shop(site)


@pytest.fixture
def log(shop):
    """Returns what the apps have printed since the test began. A failed test shows it."""
    since = time.time()
    yield lambda: shop.log("colonnade-[wb][eo][bx]*", since)
    print(shop.on_server(f"journalctl --namespace='*' -q -n 150 -u 'colonnade-[wb][eo][bx]*' --since=@{since:.0f}"))


def task_of(shop, name):
    """Returns the process ID of the program's latest task."""
    return re.findall(rf"(?m)^{name} began task (\d+)", shop.log("colonnade-*"))[-1]


def finish(shop, log, name, task):
    shop.on_server(f"kill -USR1 {task}")
    until(lambda: f"{name} finished its task" in log(), f"the task of {name} was lost")


def is_running(shop, task):
    return bool(shop.on_server(f"[ ! -e /proc/{task} ] || echo yes"))


def old_copies(shop):
    copies = shop.site.answered_status()["old_copies"]
    return {copy["unit"].removeprefix("colonnade-").partition("@")[0] for copy in copies}


def start_jobs(shop, log):
    """Starts the jobs as a timer would whose time was missed, and returns their tasks."""
    shop.on_server("rm -f /srv/colonnade/{web/schedules/report,box/schedules/backup}")
    for job, app in JOBS.items():
        forget = "DROP TABLE IF EXISTS colonnade.runs"
        shop.on_server(f"set -a; . /etc/colonnade/apps/{app}.env; psql \"$DATABASE_SESSION_URL\" -c '{forget}'")
        shop.on_server(f"systemctl start --no-block colonnade-{app}-{job}")
    until(lambda: all(f"{job} began" in log() for job in JOBS), "the jobs have not begun")
    # As a deploy does. systemd then reads the transient units back from their files.
    shop.on_server("systemctl daemon-reload")
    return {job: task_of(shop, job) for job in JOBS}


def test_celery_finishes_its_tasks_behind_a_variable_and_a_script_and_status_lists_it_meanwhile(shop, log):
    assert asked(shop.site, HOST, "/begin")[0] == 200
    until(lambda: log().count("began task") == 2, "the tasks have not begun", 60)
    tasks = {name: task_of(shop, name) for name in ("variable", "script")}
    shop.run("restart", "--app", "web")
    until(lambda: log().count("Warm shutdown") == 2, "Celery has not got SIGTERM")
    until(lambda: old_copies(shop) == {"web-variable", "web-script", "web-holder"}, "other old copies are listed", 60)
    assert re.search(r"script@1\w?.service on a has been finishing its work since \d{4}", shop.run("status").stdout)
    for name, task in tasks.items():
        finish(shop, log, name, task)
    until(lambda: old_copies(shop) == {"web-holder"}, "Celery does not end")
    # Its `drain` is over.
    assert log().count("short got SIGTERM") == 1 and "short finished" not in log()
    assert re.search(r"web-short@1\S* on a was killed before it had finished", shop.run("status", check=False).stdout)


def test_old_copies_that_hold_the_connections_are_named_and_killed(shop, log):
    live = shop.units("colonnade-web-holder@*")
    failed = shop.run("restart", "holder", check=False).stderr
    assert "too many connections" in failed and "or run colonnade restart -e lab --kill-old" in failed
    assert len(re.findall("holder@.* has been finishing its work since", failed)) == 1
    shop.edit('wsgi = "shop:app"', 'wsgi = "shop:app"\nenv.COLOR = "red"')
    assert "has been finishing its work since" in shop.apply(check=False).stderr
    assert shop.run("restart", "--kill-old", check=False, stdin="").returncode == 3
    assert "web-holder" in old_copies(shop)
    shop.run("restart", "--kill-old", "--yes")
    assert not old_copies(shop) and not shop.units("colonnade-web-holder@*", "failed")
    assert shop.units("colonnade-web-holder@*") == live
    shop.run("restart", "holder")
    shop.run("restart", "holder", "--kill-old", "--yes")


def test_a_job_that_is_moved_to_a_time_that_has_just_passed_does_not_run(shop, log):
    shop.edit("*-01-01 05:35", time.strftime("*-*-* %H:%M:%S", time.gmtime()))
    shop.apply()
    until(lambda: "mail: not run, because its latest time was before" in log(), "the timer has not fired")
    assert "mail was sent" not in log()
    shop.run("restart", "--kill-old", "--yes")


def test_a_run_without_its_row_is_killed_with_its_children(shop, log):
    for job, task in start_jobs(shop, log).items():
        shop.run("psql", "--app", JOBS[job], "--", "-c", "DELETE FROM colonnade.runs")
        until(lambda task=task: not is_running(shop, task), f"{job} runs on")
    assert log().count("killed, because the database no longer has this run") == 2


def test_a_run_by_hand_that_is_stopped_finishes_too(shop, log):
    for job, app in JOBS.items():
        with shop.begin("run-once", job, "--app", app) as command:
            task = int(command.stdout.readline().split()[-1])
            assert shop.run("run-once", job, "--app", app, check=False).returncode == 75
            assert is_running(shop, task)
            (unit,) = shop.units(f"colonnade-{app}-exec-*")
            shop.on_server(f"systemctl stop --no-block {unit}")
            assert command.stdout.readline() == f"{job} got SIGTERM\n"
            shop.on_server(f"kill -USR1 {task}")
            assert command.stdout.readline() == f"{job} finished its task\n"


def test_a_worker_a_process_with_once_and_jobs_finish_also_in_an_image(shop, log):
    tasks = start_jobs(shop, log) | {name: task_of(shop, name) for name in ("worker", "bot")}
    shop.on_server("systemctl stop --no-block colonnade-web-report colonnade-box-backup 'colonnade-box*@1'{,b}.service")
    until(lambda: all(f"{name} got SIGTERM" in log() for name in tasks), "a program has not got SIGTERM")
    # A job that is stopping holds up no change.
    shop.run("restart", "--app", "web")
    shop.run("restart", "--kill-old", "--yes", "--app", "web")
    for name, task in tasks.items():
        finish(shop, log, name, task)
    until(lambda: not shop.units("colonnade-*", "deactivating"), "a unit does not end with its program")
    assert [log().count(f"{name} got SIGTERM") for name in tasks] == [1] * 4
