"""Runs a program of `colonnade try` in a unit, and traces it from outside of its sandbox."""

from __future__ import annotations

import fcntl
import os
import select
import socket
import subprocess
import time
from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import TypedDict

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.files import write_atomically
from colonnade.onhost.lib.polling import poll
from colonnade.onhost.lib.transient_units import unit_command
from colonnade.onhost.steps.waiting import operator_is_gone

HOLD = 'echo $$; read -r _; exec "$@" </dev/null'
"""Shell: prints its process id, and starts the program once strace is attached."""
ATTACH = 10.0
PIECE = 1 << 16
# strace holds the program while this pipe is full.
PIPE = 1 << 20
PAUSE = 0.03


class TracedUnit(TypedDict):
    name: str
    shell: Sequence[str]
    command: Sequence[str]
    properties: Sequence[str]
    variables_path: str
    variables: str


class Event(TypedDict):
    calls: list[str]
    output: list[str]
    status: int | None
    """The program's exit status, in the last event."""


class Lines:
    """The whole lines that have arrived on a descriptor."""

    def __init__(self, descriptor: int) -> None:
        self._descriptor, self._rest = descriptor, b""

    def read(self, wait: float = 0) -> list[str]:
        """Returns the lines that are complete after waiting up to `wait` seconds for more data."""
        if select.select([self._descriptor], [], [], wait)[0]:
            self._rest += os.read(self._descriptor, PIECE)
        *lines, self._rest = self._rest.split(b"\n")
        if len(self._rest) > PIECE:
            lines, self._rest = [*lines, self._rest], b""
        return [line.decode(errors="replace") for line in lines]

    def rest(self) -> list[str]:
        """Returns the unfinished last line as a list, which is empty if there is none."""
        return [self._rest.decode(errors="replace")] if self._rest else []


def write_variables(path: str, text: str) -> None:
    os.makedirs(os.path.dirname(path), exist_ok=True)
    write_atomically(path, text, 0o600)


def run_traced(unit: TracedUnit, options: Sequence[str]) -> Iterator[Event]:
    """Yields the program's system calls and output until it ends. It is stopped when the operator disconnects."""
    write_variables(unit["variables_path"], unit["variables"])
    # A socket, as the journal's is: a program cannot open either as /dev/stdout.
    reading_end, writing_end = socket.socketpair()
    words = unit_command("--wait", "--pipe", "--expand-environment=no")
    flags = [f"--unit={unit['name']}", *(f"--property={value}" for value in unit["properties"])]
    held = [*unit["shell"], "-c", HOLD, "sh", *unit["command"]]
    reading, writing = os.pipe()
    fcntl.fcntl(writing, fcntl.F_SETPIPE_SZ, PIPE)
    calls, output = Lines(reading), Lines(reading_end.fileno())
    log = writing_end.fileno()
    runner = subprocess.Popen([*words, *flags, "--", *held], stdin=subprocess.PIPE, stdout=log, stderr=log)
    try:
        is_held = True
        while not operator_is_gone():
            has_ended = runner.poll() is not None
            traced, printed = calls.read(), output.read()
            if is_held and printed and printed[-1].isdigit() and runner.stdin:
                _attach(printed.pop(), options, writing)
                is_held = False
                with suppress(BrokenPipeError):
                    os.write(runner.stdin.fileno(), b"\n")
            if traced or printed:
                yield {"calls": traced, "output": printed, "status": None}
            elif has_ended:
                yield {"calls": [], "output": output.rest(), "status": runner.returncode}
                return
            else:
                time.sleep(PAUSE)
    finally:
        if runner.poll() is None:
            run(["systemctl", "stop", unit["name"]])


def _attach(process: str, options: Sequence[str], output: int) -> None:
    """Returns once strace follows the process. strace ends with the last process that it follows."""
    words = ["strace", *options, f"--output=/proc/self/fd/{output}", f"--attach={process}"]
    nothing = subprocess.DEVNULL
    tracer = subprocess.Popen(words, stdin=nothing, stdout=nothing, stderr=subprocess.PIPE, pass_fds=[output])
    for _ in poll(ATTACH, 0.005):
        if tracer.poll() is not None:
            break
        with suppress(FileNotFoundError), open(f"/proc/{process}/status") as status:
            if "TracerPid:\t0\n" not in status.read():
                return
    tracer.kill()
    if os.path.exists(f"/proc/{process}"):
        raise Failed(f"strace cannot follow the app: {tracer.communicate()[1].decode(errors='replace')}")
