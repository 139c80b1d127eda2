"""Processes and jobs beside an app's workers: their units, what runs them, what is seen of them."""

from __future__ import annotations

import shlex
import shutil
from collections.abc import Callable
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

import pytest

from colonnade.components.app.background import process_units
from colonnade.components.app.jobs import run_now
from colonnade.components.app.probes import read_bounds, read_job, read_process
from colonnade.components.app.sandbox import apart
from colonnade.components.app.settings import differences, fingerprints
from colonnade.model.app import App, Job, Process
from colonnade.model.design import ServerDesign
from colonnade.model.probe import Output, Status
from colonnade.model.resources import File
from colonnade.onhost.programs.app import run_job
from colonnade.spec import load
from colonnade.spec.clock_changes import replacement_times
from tests.components.test_app_commands import words_of_systemd
from tests.sites import RENTED, design_of, example, file_of

HOUR = 3600
APP = App(
    "shop",
    Path(),
    asgi="shop.main:app",
    drain=40,
    processes=(Process("queue", "celery -A shop worker", 2), Process("mail", "python -m shop.mail")),
    jobs=(Job("nightly", "python -m shop.tidy --days '7'", "*-*-* 03:00 UTC", 600),),
)


def server(name: str = "a") -> ServerDesign:
    return design_of(replace(example("trio"), apps=(APP,))).servers[name]


def text(path: str) -> str:
    return next(file.content for _, file in server().all(File) if file.path.endswith(f"/{path}"))


def test_each_instance_of_a_process_has_a_name() -> None:
    assert process_units(APP) == (
        "colonnade-shop-queue@1.service",
        "colonnade-shop-queue@2.service",
        "colonnade-shop-mail@1.service",
    )


def test_a_process_is_confined_as_a_worker_is() -> None:
    def rest(path: str) -> set[str]:
        own = ("Description=", "ExecStart=", "Environment=", "EnvironmentFile=/etc", "Slice=")
        return {line for line in text(path).splitlines() if not line.startswith(own)}

    assert rest("colonnade-shop-queue@.service") == rest("colonnade-shop@.service")
    assert "\nSlice=system-apps-shop.queue.slice\n" in text("colonnade-shop-queue@.service")
    assert "EnvironmentFile=/etc/colonnade/apps/shop.env" in text("colonnade-shop-queue@.service")
    assert "Environment=COLONNADE_PROCESS=queue COLONNADE_WORKER=%i COLONNADE_SERVER=a" in text(
        "colonnade-shop-queue@.service"
    )


def test_a_job_ends_by_itself_or_is_ended() -> None:
    unit = text("colonnade-shop-nightly.service")
    assert {"Type=oneshot", "TimeoutStartSec=600", "TimeoutStopSec=40"} <= set(unit.splitlines())
    assert "Restart=" not in unit
    assert "[Install]" not in unit
    assert "OnCalendar=*-*-* 03:00 UTC" in text("colonnade-shop-nightly.timer")


def test_by_its_timer_and_by_hand_a_job_is_one_command() -> None:
    start = next(
        line.removeprefix("ExecStart=")
        for line in text("colonnade-shop-nightly.service").splitlines()
        if line.startswith("ExecStart=")
    )
    by_timer, by_hand = words_of_systemd(start), list(run_now(APP, APP.jobs[0]))
    assert by_timer[4] == "*-*-* 03:00 UTC"
    assert by_hand[4] == "now"
    assert [*by_timer[:4], *by_timer[5:]] == [*by_hand[:4], *by_hand[5:]]
    assert shlex.split(by_hand[-1]) == ["exec", "python", "-m", "shop.tidy", "--days", "7"]


@pytest.mark.parametrize(
    ("seen", "status"),
    [
        ("active\n0\n5000000\n6.5\n", Status.OK),
        ("active\n3\n5000000\n60\n", Status.OK),
        ("active\n3\n5000000\n6.5\n", Status.DEGRADED),
        ("activating\n9\n5000000\n60\n", Status.DEGRADED),
        ("inactive\n0\n0\n60\n", Status.DEGRADED),
    ],
)
def test_a_process_that_does_not_stay_up_is_told_of(seen: str, status: Status) -> None:
    assert read_process(10, Output(0, seen))[0] is status


@pytest.mark.parametrize(
    ("seen", "status"),
    [
        ("active\nsuccess\n", Status.OK),
        ("active\nexit-code\n", Status.DEGRADED),
        ("inactive\nsuccess\n", Status.DEGRADED),
    ],
)
def test_a_job_that_failed_is_told_of(seen: str, status: Status) -> None:
    assert read_job(Output(0, seen))[0] is status


def every(seconds: int) -> Callable[[str, float], list[int]]:
    def next_times(schedule: str, after: float) -> list[int]:
        first = int(after // seconds + 1) * seconds
        return list(range(first, first + 200 * seconds, seconds))

    return next_times


@pytest.mark.parametrize("seconds", [1, 60, HOUR, 86400, 7 * 86400, 300 * 86400])
@pytest.mark.parametrize("late", [0, 0.4])
def test_the_latest_point_is_the_timers_own(seconds: int, late: float) -> None:
    point = 6000 * 300 * 86400 // seconds * seconds
    assert run_job.latest_time("whatever", point + late, every(seconds)) == point


@pytest.mark.skipif(not shutil.which("systemd-analyze"), reason="systemd is not installed")
@pytest.mark.parametrize(
    ("at", "begin", "runs"),
    [
        ("*-*-* 02:30 Europe/Vienna", "2027-03-27", ["27 01:30", "28 01:00", "29 00:30"]),
        ("*-*-* 02:30 Europe/Vienna", "2027-10-30", ["30 00:30", "31 00:30", "01 01:30"]),
        ("Sun *-*-* 01,02:45 Europe/Vienna", "2027-03-27", ["28 00:45", "28 01:00"]),
        ("*-*-* 08:30 Europe/Vienna", "2027-03-27", ["27 07:30", "28 06:30", "29 06:30"]),
        ("Sun *-*-* 02:00 America/New_York", "2029-03-10", ["11 07:00"]),
        ("daily America/Santiago", "2027-09-04", ["04 04:00", "05 04:00", "06 03:00"]),
    ],
)
@pytest.mark.slow
def test_a_job_runs_once_on_the_day_of_a_clock_change(at: str, begin: str, runs: list[str]) -> None:
    """systemd says when the timer fires. A run begins for each due time that is new. Days and times are in UTC."""
    start = datetime.fromisoformat(f"{begin}T00:00Z").timestamp()
    firings = (second for line in (at, *replacement_times(at)) for second in run_job.next_times(line, start))
    due = sorted({run_job.due_time(at, second) for second in firings if second < start + 3 * 86400})
    assert [f"{datetime.fromtimestamp(second, UTC):%d %H:%M}" for second in due] == runs


def test_the_timer_of_a_job_in_the_skipped_hour_also_fires_at_its_end(tmp_path) -> None:
    job = 'jobs.tidy = { command = "x", at = "*-*-* 02:30 Europe/Vienna" }'
    (tmp_path / "colonnade.toml").write_text(
        f'name = "shop"\ndomain = "shop.example.com"\n{RENTED}\n[apps.web]\npath = "."\ncommand = "x"\n{job}\n'
    )
    design = design_of(load(tmp_path / "colonnade.toml").site)
    timer = file_of(design, "s1", "/etc/colonnade/apps/web.units/colonnade-web-tidy.timer")
    assert "OnCalendar=Sun *-03-25,26,27,28,29,30,31 03:00 Europe/Vienna\n" in timer


@pytest.mark.parametrize("times", ["monthly", "*:0/20", "Mon 02:30", "*-*-01 02:30", "*-*~20 02:30", "*-*-* 03:00"])
def test_no_other_timer_fires_then(times: str) -> None:
    """A job that has not run yet would make up for its latest time, which may be weeks ago."""
    assert [replacement_times(f"{times} {zone}") for zone in ("Europe/Vienna", "Asia/Tokyo", "UTC")] == [(), (), ()]


def test_a_point_that_never_was() -> None:
    assert run_job.latest_time("whatever", 1000.0, lambda at, base: [5000]) is None


def test_an_app_that_spools_to_the_disk_keeps_its_folder_there() -> None:
    spools = replace(APP, env=(("TMPDIR", "/var/tmp"),))
    assert "TemporaryFileSystem=/var/tmp:mode=1777,size=25%" in apart(APP, "release")
    assert [line for line in apart(spools, "release") if "/var/tmp" in line or "Tmp" in line] == ["PrivateTmp=true"]
    assert "TemporaryFileSystem=/var/tmp:mode=1777,size=2G" in apart(replace(spools, tmp_size="2G"), "release")


@pytest.mark.parametrize(
    ("seen", "status", "words"),
    [
        (
            "tmpfs 90 100 1048576 /proc/7/root/tmp\next2/ext3 0 100 4096 /proc/7/root/var/tmp\nnow 1",
            Status.OK,
            "within",
        ),
        ("tmpfs 2 100 1048576 /proc/7/root/dev/shm\nnow 1", Status.DEGRADED, "/dev/shm is full at 100 MB"),
        ("journal 9000.5 400\njournal 9900.5 500\nnow 10000", Status.OK, "less than an hour"),
        ("journal 1000.5 400\njournal 9900.5 500\nnow 10000", Status.OK, "within"),
    ],
)
def test_an_app_at_a_bound_is_named(seen: str, status: Status, words: str) -> None:
    result = read_bounds(APP, 1 << 20, Output(0, seen))
    assert result[0] is status and words in result[1]


def test_settings_that_differ_are_named_and_a_deploy_key_compares_secrets_by_name() -> None:
    live = replace(APP, env=(("A", "1"), ("B", "1")), secrets=("TOKEN",))
    spec = replace(live, env=(("A", "2"), ("C", "1")), jobs=())
    names = ["variable C (new)", "variable A (changed)", "variable B (removed)", "job nightly (removed)"]
    assert differences(fingerprints(spec, None), fingerprints(live, str.lower)) == names
    assert differences(fingerprints(live, str.upper), fingerprints(live, str.lower)) == ["secret TOKEN (changed)"]
