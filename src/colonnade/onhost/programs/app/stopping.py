"""Asks the program of a systemd unit to stop, whatever has started it, and waits until the unit is empty.

The signal goes to the program and to the shells above it, so that no script begins another command. The program stops
its own children, and so does a script with a trap. Whatever outlives them is asked next. Only systemd kills, when the
unit's time is over.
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
from colonnade.onhost.lib.polling import wait_until

SHELLS = ("sh", "ash", "bash", "dash", "ksh", "mksh", "zsh")
# The signals with which a script's trap asks a program to stop.
REQUESTS = [signal.Signals[f"SIG{name}"] for name in ("TERM", "INT", "QUIT", "HUP", "USR1", "USR2", "WINCH")]
# Seconds. A process reacts to a signal within milliseconds, unless it hangs in the kernel or the server is overloaded.
REACTION = 2
LOOK_EVERY = 0.1
# Among the fields of /proc/PID/stat that follow the program's name.
START_TIME = 19

Members = Callable[[], set[int]]
"""Returns the IDs of a unit's processes."""


class Process(NamedTuple):
    """What /proc says of a process. The defaults are for a process that has ended, or that /proc hides."""

    parent: int = 0
    state: str = "Z"
    is_shell: bool = False
    caught: frozenset[int] = frozenset()
    """The REQUESTS for which it has a handler."""
    ignored: frozenset[int] = frozenset()
    started: int = 0
    """In clock ticks."""
    has_request: bool = False
    """One of the REQUESTS is pending."""
    reads: str = ""
    """The pipe that is its standard input."""
    writes: tuple[str, ...] = ()
    """The pipes that are its standard output and error."""
    sleeps: int = 0
    """How often it has gone to sleep."""


def stop_unit(main: int, members: Members, number: int = signal.SIGTERM) -> None:
    """Asks the processes to stop in rounds, beginning at `main`. A round lasts until all its processes have ended."""
    while processes := {pid: read_process(pid) for pid in members()}:
        orphans = [pid for pid, process in processes.items() if process.parent not in processes]
        chosen = recipients(processes, [main] if main in processes else orphans) or orphans
        asked = ask_to_stop(processes, chosen, members, number)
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
    """Returns whether the process is `ancestor` or one of its descendants."""
    return pid == ancestor or (pid in processes and _is_below(processes, processes[pid].parent, ancestor))


def signal_for(process: Process, number: int) -> int:
    """Returns the unit's stop signal, or SIGTERM for a process that would not act on that signal."""
    if not process.is_shell:
        return signal.SIGTERM if number in process.ignored else number
    # Shells catch SIGINT also without a trap, and bash then goes on with its next command.
    needed = {number, signal.SIGTERM} if number == signal.SIGINT else {number}
    return number if needed <= process.caught else signal.SIGTERM


def ask_to_stop(processes: Mapping[int, Process], chosen: Sequence[int], members: Members, number: int) -> set[int]:
    """Signals the chosen processes, and returns those that were asked.

    A script with a trap decides for the programs below it. They are signalled only if no trap has signalled any of
    them, and the script cannot do so. A program without a handler is left alone: it may be the script's own task.
    """
    signals = {pid: signal_for(processes[pid], number) for pid in chosen}
    with_handler = [pid for pid in chosen if signals[pid] in processes[pid].caught]
    shells = [pid for pid in chosen if processes[pid].is_shell]
    scripts = [pid for pid in shells if pid in with_handler]
    below = [pid for pid in chosen if any(_is_below(processes, processes[pid].parent, script) for script in scripts)]
    programs = [pid for pid in below if pid not in shells]
    asked = [pid for pid in chosen if pid not in below]

    def traps_have_run() -> bool:
        before = [read_process(pid) for pid in scripts]
        has_command = any(read_process(pid).parent in scripts for pid in members() - processes.keys())
        # A script that has run meanwhile may have begun or ended a command unseen.
        is_still = before == [read_process(pid) for pid in scripts]
        return is_still and not has_command and all(shell.state in "SZ" and not shell.has_request for shell in before)

    # A suspended program keeps a signal pending, so /proc shows what a trap has sent.
    send(signal.SIGSTOP, programs)
    wait_until(lambda: all(read_process(pid).state in "TZ" for pid in programs), REACTION, 0.005)
    for pid in asked:
        send(signals[pid], [pid])
    send(signal.SIGCONT, shells)
    is_settled = wait_until(traps_have_run, REACTION, 0.005)
    signalled = [pid for pid in programs if read_process(pid).has_request]
    if is_settled and not signalled:
        tree = {pid: processes[pid] for pid in chosen}
        for pid in programs:
            if pid in with_handler and _is_out_of_reach(tree, pid, asked):
                send(signals[pid], [pid])
                signalled.append(pid)
    send(signal.SIGCONT, chosen)
    return {*asked, *signalled}


def _is_out_of_reach(tree: Mapping[int, Process], pid: int, asked: Sequence[int]) -> bool:
    """Returns whether no trap can stop a process: its shell has ended, or runs its trap only after this process."""
    parent = tree[pid].parent
    shell = read_process(parent)
    if shell.state == "Z":
        return True
    siblings = [other for other, process in tree.items() if process.parent == parent]
    if pid != max(siblings, key=lambda other: (tree[other].started, other)):
        return False
    if parent not in asked and not shell.has_request and shell.sleeps == tree[parent].sleeps:
        # No signal has reached this inner script.
        return _is_out_of_reach(tree, parent, asked)
    if parent not in asked:
        return True
    # A command with `&` begins with SIGQUIT ignored. bash ignores that signal in the foreground too.
    return (signal.SIGINT if tree[pid].is_shell else signal.SIGQUIT) not in tree[pid].ignored


def send(number: int, pids: Iterable[int]) -> None:
    """Sends the signal to the processes, and ignores those that have ended."""
    for pid in pids:
        with suppress(ProcessLookupError):
            os.kill(pid, number)


def read_process(pid: int) -> Process:
    """Returns what /proc shows of the process, or an empty `Process` if it cannot be read."""
    try:
        with open(f"/proc/{pid}/status", errors="replace") as status, open(f"/proc/{pid}/cmdline", "rb") as command:
            values = {name: value.strip() for name, _, value in (line.partition(":") for line in status)}
            words = [os.path.basename(os.fsdecode(word)) for word in command.read().split(b"\0")]
        with open(f"/proc/{pid}/stat", "rb") as numbers:
            started = int(numbers.read().rpartition(b")")[2].split()[START_TIME])
    except OSError:
        return Process()
    state = values["State"][0]
    return Process(
        parent=int(values["PPid"]),
        state=state,
        is_shell=(words[1] if words[0] == "busybox" else words[0]) in SHELLS,
        caught=_requests(values["SigCgt"]),
        ignored=_requests(values["SigIgn"]),
        started=started,
        # A zombie still shows the signal of which it has died.
        has_request=state != "Z" and bool(_requests(values["ShdPnd"])),
        reads=_pipe(pid, 0),
        writes=tuple(filter(None, (_pipe(pid, 1), _pipe(pid, 2)))),
        sleeps=int(values["voluntary_ctxt_switches"]),
    )


def _requests(mask: str) -> frozenset[int]:
    """Returns the REQUESTS in one of /proc's masks of signals."""
    return frozenset(number for number in REQUESTS if int(mask, 16) >> (number - 1) & 1)


def _pipe(pid: int, descriptor: int) -> str:
    """Returns an identifier of the pipe that a process has at this descriptor, or "" if it is no pipe."""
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
        """Returns the IDs of the unit's processes, without this process."""
        with open(f"{folder}/cgroup.procs") as pids:
            # 0 is a process of another PID namespace.
            return set(map(int, pids)) - {0, os.getpid()}

    return members
