"""Finds the open SSH logins and their keys, and ends logins.

sshd logs the key of each login, and journald adds the number of the process. So a client has no say in either.
"""

from __future__ import annotations

import os
import re
import signal
import time
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from typing import NamedTuple, TypedDict

from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.files import text_or_empty
from colonnade.onhost.lib.polling import wait_until

SESSION = "sshd-session"
ACCEPTED = re.compile(r"^Accepted \S+ for (\S+) from (\S+) port \d+ ssh2(?:: \S+ (SHA256:[\w+/]+))?", re.MULTILINE)
# sshd ends a connection that has not logged in by then, unless `[ssh] timeout` is longer.
LOGIN_SECONDS = 60
# `colonnade exec` stops its unit when its connection ends, and needs a moment for that.
GRACE_SECONDS = 5


class Login(TypedDict):
    """Each field is empty if the journal does not have it."""

    account: str
    address: str
    key: str
    """A fingerprint."""


class Process(NamedTuple):
    name: str
    parent: int
    started: float
    """Seconds since the boot."""


def own_login() -> Login:
    """Returns the login that has started this process."""
    if not (number := _own_session()):
        return Login(account="", address="", key="")
    if not _read_login(number)["account"]:
        # journald may not have stored the line yet.
        run(["journalctl", "--sync"])
    return _read_login(number)


def logins_with(key: str, account: str = "") -> list[int]:
    """Returns the processes of the open logins that the key has made, to any account or to this account."""
    run(["journalctl", "--sync"])
    logins = {number: _read_login(number) for number in _sessions(_processes())}
    return [number for number, login in logins.items() if login["key"] == key and account in ("", login["account"])]


def logins_running(words: Sequence[str]) -> list[int]:
    """Returns the processes of the open logins that run a command which ends with these words."""
    processes, ending = _processes(), "".join(f"\0{word}" for word in words) + "\0"
    running = {number for number in processes if text_or_empty(f"/proc/{number}/cmdline").endswith(ending)}
    return [session for session in _sessions(processes) if not running.isdisjoint(_family(processes, session))]


def unknown_logins() -> list[int]:
    """Returns the processes of other logins whose line the journal has dropped: any key may have made them."""
    processes, own_session, now = _processes(), _own_session(), time.clock_gettime(time.CLOCK_BOOTTIME)
    older = (number for number in _sessions(processes) if now - processes[number].started > LOGIN_SECONDS)
    return [number for number in older if number != own_session and not _read_login(number)["account"]]


def end_logins(sessions: Iterable[int]) -> None:
    """Ends the connections, and then the commands that have not ended with them."""
    processes = _processes()
    doomed = {number: processes[number] for session in sessions for number in _family(processes, session)}
    _kill({number: process for number, process in doomed.items() if process.name == SESSION})
    wait_until(lambda: not _running(doomed), GRACE_SECONDS, 0.05)
    # With what they have started meanwhile.
    processes = _processes()
    _kill({number: processes[number] for left in _running(doomed) for number in _family(processes, left)})


def _read_login(session: int) -> Login:
    """Returns the account, address and key of an SSH session, from its last accepted login in the journal."""
    # An earlier process may have had the same number.
    lines = ACCEPTED.findall(run(["journalctl", "-b", "-o", "cat", "_UID=0", f"_PID={session}"]).stdout)
    account, address, key = lines[-1] if lines else ("", "", "")
    return Login(account=account, address=address, key=key)


def _own_session() -> int:
    """Returns the first process that sshd has started for this connection, or 0 outside of a connection."""
    number, session = os.getppid(), 0
    while process := _read_process(number):
        if process.name == SESSION:
            session = number
        number = process.parent
    return session


def _sessions(processes: Mapping[int, Process]) -> list[int]:
    """Returns the first process of each connection."""
    numbers = {number for number, process in processes.items() if process.name == SESSION}
    return [number for number in sorted(numbers) if processes[number].parent not in numbers]


def _family(processes: Mapping[int, Process], first: int) -> list[int]:
    """Returns the process `first` and all its descendants."""
    family = [first] if first in processes else []
    for member in family:
        family += [number for number, process in processes.items() if process.parent == member]
    return family


def _running(processes: Mapping[int, Process]) -> list[int]:
    """Returns the ids of those processes that still run. A reused id does not count."""
    current = {number: _read_process(number) for number in processes}
    return [number for number, now in current.items() if now and now.started == processes[number].started]


def _kill(processes: Mapping[int, Process]) -> None:
    """Sends SIGKILL to those of the processes that still run."""
    for number in _running(processes):
        with suppress(ProcessLookupError):
            os.kill(number, signal.SIGKILL)


def _processes() -> dict[int, Process]:
    """Returns all processes of the server, by id."""
    numbers = (int(name) for name in os.listdir("/proc") if name.isdecimal())
    return {number: process for number in numbers if (process := _read_process(number))}


def _read_process(number: int) -> Process | None:
    """Returns None for a process that has ended. The fields are those of proc_pid_stat(5)."""
    name, _, rest = text_or_empty(f"/proc/{number}/stat").partition("(")[2].rpartition(")")
    fields = rest.split()
    if not fields or fields[0] == "Z":
        return None
    return Process(name, int(fields[1]), int(fields[19]) / os.sysconf("SC_CLK_TCK"))
