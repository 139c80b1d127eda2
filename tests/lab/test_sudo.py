"""Calls through the real root process. A stand-in for sudo starts that process as the user of the tests."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from colonnade.errors import Exit, UserError
from colonnade.lab import processes, sudo

ROOT = Path(__file__).parents[2]
# Python's own handler misses a signal that arrives just before the sleep.
TOOL = """
import os, signal, time
assert signal.signal(signal.SIGINT, signal.SIG_DFL) != signal.SIG_IGN
print(os.getpid())
time.sleep(200)
"""


@sudo.as_root
def shell(script, log):
    with subprocess.Popen(["sh", "-c", script], stdout=subprocess.PIPE, text=True) as process:
        for line in process.stdout:
            log(line.strip())
    return process.returncode


@sudo.as_root
def refuse():
    raise UserError("a", "problem", "hint", detail="detail", exit_code=Exit.USAGE)


@sudo.as_root
def root_process_id():
    return os.getppid()


@pytest.fixture
def stand_in(tmp_path, monkeypatch):
    program = tmp_path / "sudo"
    program.write_text(f'#!/bin/sh\nshift 3\nexec env -i PATH="$PATH" PYTHONPATH="{ROOT}" "$@"\n')
    program.chmod(0o700)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setattr(sudo, "is_root", lambda: False)
    monkeypatch.setattr(sudo, "channel", None)
    yield program
    if sudo.channel:
        sudo.channel.close()


def test_one_sudo_serves_a_whole_command_and_ends_with_it(stand_in, monkeypatch):
    lines = []
    monkeypatch.setenv("http_proxy", "proxy")
    sudo.obtain_root(lines.append)
    stand_in.write_text("#!/bin/sh\nexit 1\n")
    sudo.obtain_root(lines.append)
    assert shell("echo $http_proxy; exit 3", lines.append) == 3
    assert lines == [sudo.ANNOUNCEMENT, "proxy"]
    with pytest.raises(UserError, match="a: problem\n  try: hint\n  detail") as caught:
        refuse()
    assert caught.value.exit_code == Exit.USAGE
    pid = root_process_id()
    sudo.channel.close()
    assert processes.wait_gone(pid, 60)


def test_calls_run_at_the_same_time(stand_in, tmp_path):
    sudo.obtain_root(print)
    os.mkfifo(tmp_path / "pipe")
    lines = []
    with ThreadPoolExecutor() as pool:
        pool.submit(shell, f"cat {tmp_path}/pipe", lines.append)
        shell(f"echo met >{tmp_path}/pipe", print)
    assert lines == ["met"]


def test_ctrl_c_ends_the_tools_of_a_call_and_leaves_root_for_the_cleanup(stand_in):
    def interrupt(line):
        raise KeyboardInterrupt(int(line))

    sudo.obtain_root(print)
    with pytest.raises(KeyboardInterrupt) as caught:
        shell(f"exec {sys.executable} -uc '{TOOL}'", interrupt)
    assert processes.wait_gone(caught.value.args[0], 60)
    assert shell("true", print) == 0


def test_a_root_process_that_was_killed_is_an_error(stand_in):
    sudo.obtain_root(print)
    os.kill(root_process_id(), signal.SIGKILL)
    with pytest.raises(UserError, match="that sudo started has ended"):
        root_process_id()


def test_a_computer_without_a_way_to_root_gets_the_reason(stand_in, monkeypatch):
    with pytest.raises(UserError, match="the machines need root"):
        root_process_id()
    stand_in.write_text("#!/bin/sh\nexit 1\n")
    with pytest.raises(UserError, match="sudo has not granted it"):
        sudo.obtain_root(print)
    monkeypatch.setenv("PATH", "/nowhere")
    with pytest.raises(UserError, match="has no sudo"):
        sudo.obtain_root(print)
    monkeypatch.setattr(sys, "platform", "darwin")
    with pytest.raises(UserError, match="need Linux\n  try: run the lab in a virtual machine"):
        sudo.obtain_root(print)
