"""Stays while the operator's dashboard is open: a beat twice a second, and answers to what it is asked.

A beat costs no process: it reads one file and asks HAProxy's sockets. Probes start processes, so they run when asked.
"""

from __future__ import annotations

import json
import os
import select
import socket
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from threading import Lock
from typing import Any, NoReturn

from colonnade.onhost.lib.answers import reply
from colonnade.onhost.lib.commands import shell
from colonnade.onhost.steps.patroni_probe import run_with_patroni

# Twice within the time after which the operator calls a server silent.
BEAT = 0.5
# An operator that watches asks every few seconds; one whose link is gone must not be beaten to until TCP notices.
SILENCE = 30.0
# HAProxy's answer is on this server; what does not come within this time tells nothing any more.
PATIENCE = 1.0
LONGEST = 8 << 20
"""Bytes of an answer that are read."""
# Of the whole machine, also where it is a container: cgroups version 2, and version 1 in nanoseconds.
CPU, CPU_1 = "/sys/fs/cgroup/cpu.stat", "/sys/fs/cgroup/cpuacct/cpuacct.usage"
STANDARD_INPUT = 0


class Watch:
    """`commands` are probes, `sockets` pairs of a unix socket and what to ask there in every second beat."""

    def __init__(self, commands: Sequence[str], sockets: Sequence[tuple[str, str]], timeout: float) -> None:
        self.commands, self.sockets, self.timeout = commands, sockets, timeout
        self.pool = ThreadPoolExecutor(max_workers=len(self.commands) + 4)
        self.lock = Lock()
        self.received = b""
        self.heard = time.monotonic()

    def run(self) -> None:
        """Sends beats and reads requests, until the operator is gone or has been silent too long."""
        count, due = 0, time.monotonic()
        while time.monotonic() - self.heard < SILENCE:
            if due <= time.monotonic():
                self.beat(count % 2 == 0)
                count, due = count + 1, max(due + BEAT, time.monotonic())
            ready, _, _ = select.select([STANDARD_INPUT], [], [], max(0.0, due - time.monotonic()))
            if ready and not self.listen():
                return

    def beat(self, full: bool) -> None:
        """Sends the server's clock and processor time. A `full` beat also has the sockets' answers."""
        answers = [ask(path, words) for path, words in self.sockets] if full else None
        self.reply({"beat": time.monotonic(), "cpu": cpu(), "cpus": os.cpu_count(), "sockets": answers})

    def listen(self) -> bool:
        """Starts an answer to each new request. Returns False if the operator is gone."""
        data = os.read(STANDARD_INPUT, 1 << 16)
        self.heard = time.monotonic()
        *lines, self.received = (self.received + data).split(b"\n")
        for line in lines:
            self.pool.submit(self.answer, json.loads(line))
        return bool(data)

    def answer(self, request: dict[str, Any]) -> None:
        """Runs the requested command, or else all probes, and sends the output."""
        if "run" in request:
            self.reply({"ran": request["id"], "output": shell(*request["run"])})
        else:
            self.reply({"look": request["id"], "outputs": run_with_patroni(self.commands, self.timeout)})

    def reply(self, answer: object) -> None:
        """Sends one line of JSON to the operator."""
        with self.lock:
            reply(answer)


def cpu() -> int | None:
    """Returns the microseconds of processor time that this machine has used, or None if that is unknown."""
    try:
        if os.path.exists(CPU):
            with open(CPU) as file:
                return int(file.readline().split()[1])
        with open(CPU_1) as file:
            return int(file.readline()) // 1000
    except (OSError, ValueError, IndexError):
        return None


def ask(path: str, words: str) -> str | None:
    """Sends a line to a Unix socket, and returns the answer, or None without an answer."""
    try:
        with socket.socket(socket.AF_UNIX) as opened:
            opened.settimeout(PATIENCE)
            opened.connect(path)
            opened.sendall(words.encode() + b"\n")
            return read_all(opened).decode(errors="replace")
    except OSError:
        return None


def read_all(opened: socket.socket) -> bytes:
    """Reads from the socket until it closes, or until `LONGEST` bytes have arrived."""
    parts, length = [], 0
    while (data := opened.recv(1 << 16)) and length < LONGEST:
        parts.append(data)
        length += len(data)
    return b"".join(parts)


def watch(commands: Sequence[str], sockets: Sequence[tuple[str, str]], timeout: float) -> NoReturn:
    """Runs a Watch until the operator is gone, and ends the process."""
    with suppress(BrokenPipeError):
        Watch(commands, sockets, timeout).run()
    # Threads may still wait for probes; the operator has disconnected and needs no results.
    os._exit(0)
