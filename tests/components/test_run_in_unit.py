"""What waits for a unit ends the unit when it is ended itself."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from pathlib import Path

from colonnade.onhost.programs.app import run_in_unit
from tests.lab.waiting import until

PROGRAM = f"import sys; from {run_in_unit.__name__} import main; sys.exit(main(*sys.argv[1:]))"


def handles_sigterm(pid: int) -> bool:
    caught = Path(f"/proc/{pid}/status").read_text().partition("SigCgt:")[2].split()[0]
    return bool(int(caught, 16) & 1 << (signal.SIGTERM - 1))


def test_a_stop_reaches_the_unit(tmp_path: Path) -> None:
    systemctl = tmp_path / "systemctl"
    systemctl.write_text(
        f'#!/bin/sh\necho "$@" >>{tmp_path}/calls\n[ $2 != --no-block ] || kill $(cat {tmp_path}/pid)\n'
    )
    systemctl.chmod(0o755)
    program = f"echo $$ >{tmp_path}/new; mv {tmp_path}/new {tmp_path}/pid; exec sleep 30"
    environment = {**os.environ, "PATH": f"{tmp_path}:/usr/bin:/bin"}
    command = [sys.executable, "-c", PROGRAM, "shop-run.service", "/bin/sh", "-c", program]
    with subprocess.Popen(command, env=environment) as process:
        until((tmp_path / "pid").exists, "it did not start")
        until(lambda: handles_sigterm(process.pid), "it has no handler for SIGTERM")
        process.send_signal(signal.SIGTERM)
        assert process.wait(10) == 128 + signal.SIGTERM
    assert (tmp_path / "calls").read_text() == "stop --no-block shop-run.service\nstop shop-run.service\n"


def test_the_status_is_the_programs_and_its_unit_has_ended_by_then(tmp_path: Path) -> None:
    (tmp_path / "systemctl").symlink_to("/bin/echo")
    command = [sys.executable, "-c", PROGRAM, "shop-run.service", "/bin/sh", "-c", "exit 3"]
    done = subprocess.run(command, env={"PATH": str(tmp_path)}, stdout=subprocess.PIPE, text=True)
    assert (done.returncode, done.stdout) == (3, "stop shop-run.service\n")
