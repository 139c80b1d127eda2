"""Asks the program of a systemd unit to stop, whatever has started it, and waits until the unit is empty.

SIGTERM goes to the program and to the shells above it, so that no script begins another command. The program stops its
own children. Whatever outlives it is asked next. Only systemd kills, when the unit's time is over.
"""

from __future__ import annotations

import os
import signal
import stat
import sys
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from typing import NamedTuple

from colonnade.onhost.lib.control_groups import own_group

SHELLS = ("sh", "ash", "bash", "dash", "ksh", "mksh", "zsh")
# The signals with which a script's trap asks a program to stop.
REQUESTS = [signal.Signals[f"SIG{name}"] for name in ("TERM", "INT", "QUIT", "HUP", "USR1", "USR2", "WINCH")]
# Seconds. A process reacts to a signal within milliseconds, unless it hangs in the kernel or the server is overloaded.
REACTION = 2
LOOK_EVERY = 0.1

Members = Callable[[], set[int]]
"""Returns the IDs of a unit's processes."""


class Process(NamedTuple):
    """What /proc says of a process. The defaults are for a process that has ended, or that /proc hides."""

    parent: int = 0
    state: str = "Z"
    is_shell: bool = False
    catches_sigterm: bool = False
    has_request: bool = False
    """One of the REQUESTS is pending."""
    reads: str = ""
    """The pipe that is its standard input."""
    writes: tuple[str, ...] = ()
    """The pipes that are its standard output and error."""
    sleeps: int = 0
    """How often it has gone to sleep."""


def stop_unit(main: int, members: Members) -> None:
    """Asks the processes to stop in rounds, beginning at `main`. A round lasts until all its processes have ended."""
    while processes := {pid: read_process(pid) for pid in members()}:
        orphans = [pid for pid, process in processes.items() if process.parent not in processes]
        chosen = recipients(processes, [main] if main in processes else orphans) or orphans
        asked = ask_to_stop(processes, chosen, members)
        while asked & members():
            time.sleep(LOOK_EVERY)


def recipients(processes: Mapping[int, Process], tops: Iterable[int]) -> list[int]:
    """Returns these processes, and below each shell its children. Parents come first.

    The reader of a pipe, such as `tee`, is left out: it must outlive the program that writes to the pipe.
    """
    chosen: list[int] = []
    for pid in tops:
        writers = (other for other, process in processes.items() if processes[pid].reads in process.writes)
        if all(_is_below(processes, writer, pid) for writer in writers):
            children = [child for child, process in processes.items() if process.parent == pid]
            chosen += [pid, *recipients(processes, children if processes[pid].is_shell else ())]
    return chosen


def _is_below(processes: Mapping[int, Process], pid: int, ancestor: int) -> bool:
    return pid == ancestor or (pid in processes and _is_below(processes, processes[pid].parent, ancestor))


def ask_to_stop(processes: Mapping[int, Process], chosen: Sequence[int], members: Members) -> set[int]:
    """Sends the chosen processes SIGTERM, and returns those that were asked.

    Below a script with a trap, a program gets SIGTERM only if the trap has sent it nothing, since many programs give
    up their work at a second signal. It must also handle SIGTERM: otherwise it may be a task that the script waits for.
    """
    shells = [pid for pid in chosen if processes[pid].is_shell]
    scripts = [pid for pid in shells if processes[pid].catches_sigterm]
    below = [pid for pid in chosen if any(_is_below(processes, processes[pid].parent, script) for script in scripts)]
    programs = [pid for pid in below if pid not in shells]
    asked = [pid for pid in chosen if pid not in below]

    def traps_have_run() -> bool:
        before = [read_process(pid) for pid in scripts]
        has_command = any(read_process(pid).parent in scripts for pid in members() - processes.keys())
        # A script that has run meanwhile may have begun or ended a command unseen.
        is_still = before == [read_process(pid) for pid in scripts]
        return is_still and not has_command and all(own.state in "SZ" and not own.has_request for own in before)

    # A suspended program keeps a signal pending, so /proc shows what a trap has sent.
    send(signal.SIGSTOP, programs)
    soon(lambda: all(read_process(pid).state in "TZ" for pid in programs))
    send(signal.SIGTERM, asked)
    send(signal.SIGCONT, shells)
    is_settled = soon(traps_have_run)
    for pid in programs:
        if read_process(pid).has_request:
            asked.append(pid)
        elif is_settled and processes[pid].catches_sigterm:
            send(signal.SIGTERM, [pid])
            asked.append(pid)
    send(signal.SIGCONT, chosen)
    return set(asked)


def send(number: int, pids: Iterable[int]) -> None:
    for pid in pids:
        with suppress(ProcessLookupError):
            os.kill(pid, number)


def soon(condition: Callable[[], bool]) -> bool:
    """Returns whether the condition becomes true within REACTION seconds."""
    deadline = time.monotonic() + REACTION
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.005)
    return True


def read_process(pid: int) -> Process:
    try:
        with open(f"/proc/{pid}/status", errors="replace") as status, open(f"/proc/{pid}/cmdline", "rb") as command:
            values = {name: value.strip() for name, _, value in (line.partition(":") for line in status)}
            words = [os.path.basename(os.fsdecode(word)) for word in command.read().split(b"\0")]
    except OSError:
        return Process()
    state, caught, pending = values["State"][0], int(values["SigCgt"], 16), int(values["ShdPnd"], 16)
    return Process(
        parent=int(values["PPid"]),
        state=state,
        is_shell=(words[1] if words[0] == "busybox" else words[0]) in SHELLS,
        catches_sigterm=bool(caught >> (signal.SIGTERM - 1) & 1),
        # A zombie still shows the signal of which it has died.
        has_request=state != "Z" and any(pending >> (number - 1) & 1 for number in REQUESTS),
        reads=_pipe(pid, 0),
        writes=tuple(filter(None, (_pipe(pid, 1), _pipe(pid, 2)))),
        sleeps=int(values["voluntary_ctxt_switches"]),
    )


def _pipe(pid: int, descriptor: int) -> str:
    with suppress(OSError):
        if stat.S_ISFIFO((file := os.stat(f"/proc/{pid}/fd/{descriptor}")).st_mode):
            return f"{file.st_dev}:{file.st_ino}"
    return ""


def own_unit() -> Members:
    """Returns what lists the other processes of this program's unit. Exits unless the unit is one of colonnade's."""
    folder = group.folder if (group := own_group()) else "a machine without control groups"
    if not os.path.basename(folder).startswith("colonnade-"):
        sys.exit(f"this program runs only in a unit of an app, and not in {folder}")

    def members() -> set[int]:
        with open(f"{folder}/cgroup.procs") as pids:
            # 0 is a process of another PID namespace.
            return set(map(int, pids)) - {0, os.getpid()}

    return members
