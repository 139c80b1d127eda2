"""The script that starts an image's program, with a program that says which signal stops it."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from colonnade.build.image_start import ImageConfig
from colonnade.build.image_tree import ImageTree
from colonnade.model.container_image import COMMANDS

# Both have process substitution.
SHELL = f"{busybox} sh" if (busybox := shutil.which("busybox")) else "/bin/bash"
PROGRAM = """
import os, signal, sys, time

def stop(number, frame):
    time.sleep(0.1)
    # The signal may come while print is still at work.
    os.write(1, f"{signal.Signals(number).name}\\n".encode())
    sys.exit(0)

for number in (signal.SIGTERM, signal.SIGINT, signal.SIGQUIT, signal.SIGWINCH):
    assert signal.signal(number, stop) != signal.SIG_IGN
print(input(), flush=True)
time.sleep(30)
"""
PYTHON = (sys.executable, "-c", PROGRAM)


def run_script(folder: Path, signal: str, command: tuple[str, ...] = PYTHON, entrypoint: str | None = None) -> Path:
    config = ImageConfig.read({"Config": {"Cmd": command, "StopSignal": signal}}, entrypoint)
    scripts = {
        "run": config.run_script(ImageTree({})),
        "enter": config.enter_script(),
        "busybox": f'#!/bin/sh\nshift\nexec {SHELL} "$@"\n',
    }
    for name, text in scripts.items():
        (folder / name).write_text(text.replace(f"{COMMANDS}/sh", "/bin/sh").replace(COMMANDS, str(folder)))
        (folder / name).chmod(0o755)
    return folder / "run"


def stopped_by(script: Path, *arguments: str) -> str:
    """What the program says when the main process gets SIGTERM, as from systemd."""
    with (output := script.with_name("output")).open("w") as file:
        variables = {"HOME": str(script.parent)}
        # Tests that run in the background of a shell inherit ignored signals.
        words = [shutil.which("env"), "--default-signal", script, *arguments]
        with subprocess.Popen(words, env=variables, stdin=subprocess.PIPE, stdout=file) as process:
            assert process.stdin
            process.stdin.write(b"input\n")
            process.stdin.close()
            while not output.read_text():
                with pytest.raises(subprocess.TimeoutExpired):
                    process.wait(0.02)
            process.terminate()
    assert process.returncode == 0
    return output.read_text().removeprefix("input\n").strip()


@pytest.mark.parametrize(
    ("declared", "received"),
    [("SIGQUIT", "SIGQUIT"), ("winch", "SIGWINCH"), ("2", "SIGINT"), ("SIGTERM", "SIGTERM"), ("", "SIGTERM")],
)
def test_the_images_program_gets_its_signal_and_time_to_finish(tmp_path: Path, declared: str, received: str) -> None:
    assert stopped_by(run_script(tmp_path, declared)) == received


def test_other_programs_get_sigterm(tmp_path: Path) -> None:
    assert stopped_by(run_script(tmp_path, "SIGWINCH"), *PYTHON) == "SIGTERM"
    assert stopped_by(run_script(tmp_path, "SIGWINCH", entrypoint="env")) == "SIGTERM"


def test_a_crash_keeps_its_exit_status(tmp_path: Path) -> None:
    script = run_script(tmp_path, "SIGQUIT", ("sh", "-c", "exit 7"))
    assert subprocess.run([script], env={"HOME": str(tmp_path)}).returncode == 7
