"""SIGTERM reaches a program once, and not its children, whatever has started the program. With real processes."""

import os
import shutil
import signal
import subprocess
import sys
from contextlib import contextmanager, suppress
from pathlib import Path
from threading import Thread

import pytest

from colonnade.onhost.programs.app import stopping
from colonnade.onhost.programs.app.stopping import stop_unit
from tests.build.test_stop_signal import run_script
from tests.operations.dumps.postgres_on_loopback import wait_until

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="servers run Linux")

# As Celery's pool: the child has a task, and dies of SIGTERM. The task ends with the file `go`.
POOL = """
import os, signal, sys, time

def say(text):
    os.write(1, f"{text}\\n".encode())

if not (child := os.fork()):
    while not os.path.exists("go"):
        time.sleep(0.01)
    say("task finished")
    os._exit(0)
for number in (signal.SIGTERM, signal.SIGQUIT, signal.SIGINT):
    signal.signal(number, lambda number, frame: say(signal.Signals(number).name))
with open("pid", "w") as file:
    file.write(str(os.getpid()))
say("ready")
# Python misses a signal that comes just before a blocking call begins, or begins again after SIGCONT.
while not (ended := os.waitpid(child, os.WNOHANG))[0]:
    time.sleep(0.01)
say(f"ends with {ended[1]}")
"""
FINISHED = ["task finished", "ends with 0"]
SHELLS = [shell for shell in ("dash", "bash", "busybox sh") if shutil.which(shell.split()[0])]


class Unit:
    """Processes in a session of their own, in place of a control group."""

    def __init__(self, folder, words):
        self.folder = folder
        (folder / "pool").write_text(f"#!{sys.executable} -IS{POOL}")
        (folder / "start.sh").write_text("#!/bin/sh\n./pool\n")
        for name in ("pool", "start.sh"):
            (folder / name).chmod(0o755)
        with (folder / "output").open("a") as output:
            # Tests that run in the background of a shell inherit ignored signals.
            self.main = subprocess.Popen(
                ["env", "--default-signal", f"HOME={folder}", *words],
                cwd=folder,
                stdin=subprocess.DEVNULL,
                stdout=output,
                start_new_session=True,
            )

    def members(self):
        pids = set()
        for pid in (int(path.name) for path in Path("/proc").glob("[0-9]*")):
            with suppress(OSError):
                if os.getsid(pid) == self.main.pid and stopping.read_process(pid).state != "Z":
                    pids.add(int(pid))
        return pids

    def lines(self):
        return (self.folder / "output").read_text().splitlines()

    def stop(self, number=signal.SIGTERM):
        """Stops the unit while the task runs, and returns what was printed since."""
        stopper = Thread(target=stop_unit, args=(self.main.pid, self.members, number), daemon=True)
        stopper.start()
        wait_until(lambda: any(line.startswith("SIG") for line in self.lines()))
        # Some looks, in which a second signal would come.
        stopper.join(2 * stopping.LOOK_EVERY)
        assert stopper.is_alive(), "systemd would kill the task now"
        (self.folder / "go").touch()
        stopper.join(30)
        assert not stopper.is_alive() and not self.members()
        return self.lines()[1:]


@contextmanager
def running(folder, *words):
    unit = Unit(folder, words)
    try:
        wait_until(lambda: "ready" in unit.lines())
        yield unit
    finally:
        stopping.send(signal.SIGKILL, unit.members())
        unit.main.wait()


@pytest.mark.parametrize("shell", SHELLS)
@pytest.mark.parametrize(
    "command",
    [
        "exec ./pool",
        "THREADS=1 ./pool",
        "cd . && ./pool && echo another command begins",
        "./start.sh; true",
        "while true; do ./pool; done",
        "./pool & wait",
        "./pool 2>&1 | cat",
        'cd . && ./pool | while read -r line; do echo "$line"; done',
        "sleep 600 | ./pool",
        "trap 'sleep 0.2' EXIT; ./pool; true",
        "trap 'sleep 0.3; exit' TERM; ./pool & wait",
        "trap 'exit 0' TERM; ./pool; true",
        "trap '' TERM; ./pool; true",
        "trap 'kill $pid' TERM; ./pool & pid=$!; wait $pid",
        "trap 'kill $pid; wait $pid' TERM; ./pool & pid=$!; wait $pid",
        "trap 'kill $pid; wait $pid' TERM; ./start.sh & pid=$!; wait $pid",
    ],
)
@pytest.mark.slow
def test_the_program_gets_one_sigterm_and_its_child_finishes(tmp_path, shell, command):
    with running(tmp_path, *shell.split(), "-c", command) as unit:
        assert unit.stop() == ["SIGTERM", *FINISHED]


@pytest.mark.parametrize("shell", SHELLS)
@pytest.mark.parametrize("trap", ["kill -QUIT $pid", 'sh -c "sleep 0.3; kill -QUIT $pid"'])
@pytest.mark.slow
def test_a_script_that_stops_its_program_in_its_own_way_is_left_to_it(tmp_path, shell, trap):
    with running(tmp_path, *shell.split(), "-c", f"trap '{trap}; wait' TERM; ./pool & pid=$!; wait") as unit:
        assert unit.stop() == ["SIGQUIT", *FINISHED]


@pytest.mark.parametrize("shell", SHELLS)
@pytest.mark.parametrize("name", ["INT", "QUIT"])
@pytest.mark.parametrize(
    "command",
    [
        "exec ./pool",
        "./start.sh; echo another command begins",
        "trap 'exit 0' TERM {name}; ./pool; true",
        "trap 'kill -{name} $pid; wait $pid' {name}; ./pool & pid=$!; wait $pid",
        "trap 'kill $pid' TERM; trap 'kill -{name} $pid; wait $pid' {name}; ./pool & pid=$!; wait $pid",
    ],
)
@pytest.mark.slow
def test_the_program_gets_only_the_signal_that_the_spec_names(tmp_path, shell, name, command):
    with running(tmp_path, *shell.split(), "-c", command.format(name=name)) as unit:
        assert unit.stop(signal.Signals[f"SIG{name}"]) == [f"SIG{name}", *FINISHED]


# It says so when it gets SIGTERM, which no script below sends: each stops it with SIGUSR1.
PROXY = """
import signal, sys, time
signal.signal(signal.SIGTERM, lambda *_: print("the proxy is overruled", flush=True))
signal.signal(signal.SIGUSR1, lambda *_: sys.exit(print("the proxy ends")))
open("up", "w").close()
while True:
    time.sleep(0.01)
"""
IN_ORDER = "kill -QUIT $pool; wait $pool; kill -USR1 $proxy; wait"


@pytest.mark.parametrize("shell", SHELLS)
@pytest.mark.parametrize(
    ("script", "received"),
    [
        (f"trap '{IN_ORDER}' TERM; ./proxy & proxy=$!; ./pool & pool=$!; wait", "SIGQUIT"),
        (f"trap '{IN_ORDER}' TERM; ./pool & pool=$!; ./proxy & proxy=$!; wait", "SIGQUIT"),
        (f"trap s=1 TERM; ./proxy & proxy=$!; ./pool & pool=$!; until [ $s ]; do sleep 1; done; {IN_ORDER}", "SIGQUIT"),
        ("trap 'kill -USR1 $proxy; wait' TERM; ./proxy & proxy=$!; ./pool; true", "SIGTERM"),
        ("trap 'echo SIGNED; wait $pool; kill -USR1 $!; wait' TERM; ./pool & pool=$!; ./proxy & wait", "SIGNED"),
    ],
    ids=["proxy first", "proxy last", "a loop with a flag", "in the foreground", "without a signal"],
)
@pytest.mark.slow
def test_a_script_stops_its_programs_in_its_own_order(tmp_path, shell, script, received):
    (tmp_path / "proxy").write_text(f"#!{sys.executable} -IS{PROXY}")
    (tmp_path / "proxy").chmod(0o755)
    with running(tmp_path, *shell.split(), "-c", script) as unit:
        wait_until((tmp_path / "up").exists)
        assert unit.stop() == [received, *FINISHED, "the proxy ends"]


def test_a_script_that_has_died_of_its_signal_keeps_no_program_suspended(tmp_path, monkeypatch):
    # Until its parent collects it, /proc shows the dead script's SIGTERM as pending.
    monkeypatch.setattr(stopping, "REACTION", 600)
    with running(tmp_path, "bash", "-c", "trap true EXIT; ./pool; true") as unit:
        assert unit.stop() == ["SIGTERM", *FINISHED]


def test_the_program_is_asked_when_a_slow_trap_has_ended_its_script(tmp_path, monkeypatch):
    monkeypatch.setattr(stopping, "REACTION", 0.1)
    with running(tmp_path, "sh", "-c", "trap 'sleep 0.5; exit' TERM; ./pool & wait") as unit:
        assert unit.stop() == ["SIGTERM", *FINISHED]


@pytest.mark.parametrize("shell", SHELLS)
def test_a_script_that_is_itself_the_program_finishes_its_task(tmp_path, shell):
    task = "sh -c 'echo ready; sleep 1 && echo task finished'"
    with running(tmp_path, *shell.split(), "-c", f"trap 'stop=1' TERM; until [ $stop ]; do {task}; done") as unit:
        stop_unit(unit.main.pid, unit.members)
        assert unit.lines().count("ready") == unit.lines().count("task finished")


def test_the_program_of_an_image_gets_only_its_stop_signal(tmp_path):
    with running(tmp_path, run_script(tmp_path, "SIGQUIT", ("sh", "-c", "cd $HOME; exec ./pool"))) as unit:
        assert unit.stop() == ["SIGQUIT", *FINISHED]


def test_the_program_below_a_starter_that_dies_of_sigterm_is_asked_next(tmp_path):
    with running(tmp_path, sys.executable, "-ISc", "import os; os.system('./start.sh')") as unit:
        assert unit.stop() == ["SIGTERM", *FINISHED]


def test_a_daemon_that_the_script_has_started_is_asked_after_the_program(tmp_path):
    daemon = "trap 'echo daemon ends; exit' TERM; touch up; sleep 600 & wait"
    with running(tmp_path, "sh", "-c", f'(sh -c "{daemon}" &); exec ./pool') as unit:
        wait_until((tmp_path / "up").exists)
        assert unit.stop() == ["SIGTERM", *FINISHED, "daemon ends"]


def test_what_copies_the_output_of_an_image_outlives_the_program(tmp_path):
    with running(tmp_path, "sh", "-c", "mkfifo out; (cat <out &); exec >out; rm out; ./start.sh; true") as unit:
        assert unit.stop() == ["SIGTERM", *FINISHED]


def test_a_suspended_program_is_woken(tmp_path):
    with running(tmp_path, "./start.sh") as unit:
        os.kill(int((tmp_path / "pid").read_text()), signal.SIGSTOP)
        assert unit.stop() == ["SIGTERM", *FINISHED]


def test_outside_of_a_unit_of_colonnade_nothing_is_stopped():
    if "/colonnade-" in Path("/proc/self/cgroup").read_text():
        pytest.skip("the tests run in such a unit")
    code = "from colonnade.onhost.programs.app.stop_program import main; main()"
    done = subprocess.run([sys.executable, "-Ic", code], capture_output=True, text=True)
    assert done.returncode == 1 and "runs only in a unit of an app" in done.stderr
