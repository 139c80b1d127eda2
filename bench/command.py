"""Running the command as a user does, and what it took."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Callable
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path
from select import select
from tempfile import TemporaryFile
from time import perf_counter

COLONNADE = Path(sys.executable).with_name("colonnade")
LARGE_DISKS = (
    sys.executable,
    "-c",
    "from colonnade.cli.main import main; from colonnade.lab import disk; disk.SIZE = 24 << 30; main()",
)
"""The command, for a `lab up` whose machines have room for a large database with its copies and its WAL."""
# Some computers are set up not to keep Python's bytecode; a user's own keeps it.
ENVIRONMENT = {key: value for key, value in os.environ.items() if key != "PYTHONDONTWRITEBYTECODE"}
# Linux counts a parent's memory as its child's, so a small process starts the command, and reports what it used.
PARENT = """
import os, signal, sys
os.set_inheritable(report := int(sys.argv[1]), False)
child = os.posix_spawnp(sys.argv[2], sys.argv[2:], os.environ)
signal.signal(signal.SIGTERM, lambda *_: os.kill(child, signal.SIGTERM))
signal.signal(signal.SIGINT, signal.SIG_IGN)
_, status, used = os.wait4(child, 0)
signal.signal(signal.SIGTERM, signal.SIG_IGN)
os.write(report, f"{os.waitstatus_to_exitcode(status)} {used.ru_utime + used.ru_stime} {used.ru_maxrss}".encode())
"""


@dataclass(frozen=True)
class Run:
    code: int
    output: str
    errors: str
    seconds: float
    cpu: float
    """Seconds of processor time, that of its children included."""
    memory: float
    """Megabytes of its largest process."""
    first_output: float
    """Seconds until it printed something on either stream, or ended."""
    silence: float
    """The most seconds in which it printed nothing."""


def run(*words: str, folder: Path | None = None, stdin: str = "", until_output: bool = False) -> Run:
    """With `until_output`, a first line on standard output ends the run: the pipe closes, and SIGTERM follows."""
    with TemporaryFile("w+") as given, TemporaryFile() as usage:
        print(stdin, end="", file=given, flush=True)
        given.seek(0)
        times = [perf_counter()]
        with subprocess.Popen(
            [sys.executable, "-I", "-S", "-c", PARENT, str(usage.fileno()), *words],
            stdin=given,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            cwd=folder,
            env=ENVIRONMENT,
            pass_fds=[usage.fileno()],
        ) as process:
            output, errors = _read(process, times, until_output)
            times.append(perf_counter())
            if until_output:
                process.terminate()
        usage.seek(0)
        code, cpu, kilobytes = map(float, usage.read().split())
    code = 0 if until_output and output else int(code)
    silence = max(later - earlier for earlier, later in pairwise(times))
    return Run(code, output, errors, times[-1] - times[0], cpu, kilobytes / 1024, times[1] - times[0], silence)


def _read(process: subprocess.Popen[bytes], times: list[float], until_output: bool) -> tuple[str, str]:
    """Returns standard output and standard error, and notes the time of each piece."""
    assert process.stdout and process.stderr
    received = {process.stdout.fileno(): bytearray(), process.stderr.fileno(): bytearray()}
    (output, errors), pipes = received.values(), list(received)
    while pipes and not (until_output and b"\n" in output):
        for pipe in select(pipes, [], [])[0]:
            if piece := os.read(pipe, 1 << 20):
                received[pipe] += piece
                times.append(perf_counter())
            else:
                pipes.remove(pipe)
    process.stdout.close()
    return output.decode(errors="replace"), errors.decode(errors="replace")


def colonnade(*words: str) -> Run:
    return run(str(COLONNADE), *words)


def best(again: Callable[[], Run], times: int = 5) -> Run:
    """The least disturbed of some runs, after one that fills the caches; a run that did not go well, if any."""
    again()
    runs = [again() for _ in range(times)]
    return next((r for r in runs if r.code), min(runs, key=lambda r: r.seconds))


def seconds_of(*words: str) -> float:
    """Runs colonnade, and ends the benchmark if that fails."""
    done = colonnade(*words)
    if done.code:
        raise SystemExit(done.errors)
    return done.seconds
