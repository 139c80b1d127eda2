"""The commands of the faults `fill-disk` and `jump-clock`. No test here fills a disk or sets the clock."""

from __future__ import annotations

import subprocess
from types import SimpleNamespace

import pytest

from colonnade.model.step_programs import step_command
from colonnade.onhost.steps import fault_actions
from colonnade.onhost.steps.fault_actions import fill_disks, jump_clock, restore_clock


def test_the_clock_is_set_ahead_and_back_to_the_true_time(tmp_path, monkeypatch):
    clock = SimpleNamespace(now=5000.0, since_boot=100.0)
    monkeypatch.setattr("time.clock_settime", lambda which, seconds: setattr(clock, "now", seconds))
    monkeypatch.setattr("time.clock_gettime", lambda which: clock.since_boot)
    monkeypatch.setattr("time.time", lambda: clock.now)
    monkeypatch.setattr(fault_actions, "CLOCK", str(tmp_path / "clock"))

    def run(action):
        action()
        return clock.now

    assert run(restore_clock) == 5000
    assert run(jump_clock) == 8600
    clock.since_boot += 7
    assert run(restore_clock) == 5007
    assert not list(tmp_path.iterdir())


def test_one_nameless_file_takes_what_becomes_free(tmp_path, monkeypatch):
    (tmp_path / "same file system").mkdir()
    free, taken = iter([10, 3]), []
    monkeypatch.setattr("os.fstatvfs", lambda file: SimpleNamespace(f_bavail=next(free), f_frsize=4096))
    monkeypatch.setattr("os.posix_fallocate", lambda *arguments: taken.append(arguments))
    monkeypatch.setattr(fault_actions, "time", SimpleNamespace(sleep=lambda seconds: None))
    with pytest.raises(StopIteration):
        fill_disks(str(tmp_path))
    file = taken[0][0]
    assert taken == [(file, 0, 40960), (file, 40960, 12288)]
    assert not [path for path in tmp_path.rglob("*") if path.is_file()]


def test_the_command_of_an_action_passes_its_words_on_and_reports_a_failure(tmp_path):
    done = subprocess.run(["sh", "-c", f"{step_command(fill_disks)} {tmp_path}/none"], capture_output=True, text=True)
    assert (done.returncode, done.stderr) == (1, f"[Errno 2] No such file or directory: '{tmp_path}/none'\n")
