"""Arms the lease of a drain, and sets the state of HAProxy's servers. Each drain sends this module: keep it small."""

from __future__ import annotations

import os
import re

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.files import exclusive, text_or_empty, write_atomically
from colonnade.onhost.lib.haproxy import ask_haproxy
from colonnade.onhost.lib.transient_units import start_timer, timer_command

LOCK_SECONDS = 120
# Such a server gets no traffic: it is new in the design, or was removed.
UNKNOWN = ("No such server.", "No such backend.")


def run_drain_step(name: str, *words: str) -> None:
    (arm_lease if name == "arm-lease" else set_servers)(*words)


def arm_lease(file: str, seconds: str, at_boot: str, undrain: str) -> None:
    """Stores the shell command `undrain` in the file, and starts a timer of the same name that runs the file.

    A boot runs the file without an argument. If `at_boot` is `renew`, that starts the timer again.
    """
    folder, unit = os.path.split(file)
    script = ("/bin/sh", file, "ended")
    timer = timer_command(unit, int(seconds), *script)
    renew = f"[ $# = 1 ] || exec {' '.join(timer)}\n" if at_boot == "renew" else ""
    os.makedirs(folder, exist_ok=True)
    write_atomically(file, f"{renew}{{ {undrain}\n}} && rm -f {file}\n")
    start_timer(unit, int(seconds), *script)


def set_servers(file: str, pattern: str, states: str, config: str, backend: str, socket: str, commands: str) -> None:
    """Replaces the state file's lines that match the pattern by `states`, then sends the commands to HAProxy."""
    os.makedirs(os.path.dirname(file), exist_ok=True)
    try:
        # Several leases can end at once.
        lock = exclusive(f"{file}.lock", LOCK_SECONDS)
    except BlockingIOError:
        raise Failed(f"{file} is still locked after {LOCK_SECONDS} s") from None
    with lock:
        # The first line is the version of the format.
        lines = [line for line in text_or_empty(file).splitlines() if not re.match(pattern, line)] or ["1"]
        configured = server_lines(text_or_empty(config), backend) if states else {}
        for fields in map(str.split, states.splitlines()):
            if words := configured.get(fields[3]):
                fields[18], fields[20], fields[21] = connection_fields(words)
            lines.append(" ".join(fields))
        write_atomically(file, "\n".join(lines) + "\n")
        tell_haproxy(socket, commands)


def server_lines(config: str, backend: str) -> dict[str, list[str]]:
    """Returns the words after the name of each server that HAProxy's configuration has in the backend."""
    section = re.search(rf"^backend {re.escape(backend)}(?!\S).*((?:\n(?![a-z]).*)*)", config, re.MULTILINE)
    lines = re.findall(r"^ +server +(\S+) +(.+)", section[1], re.MULTILINE) if section else []
    return {name: rest.split() for name, rest in lines}


def connection_fields(words: list[str]) -> tuple[str, str, str]:
    """Returns a server's port, use of TLS and port of checks, as the state file has them. They replace the line's."""
    check_port = words[words.index("port") + 1] if "port" in words else "0"
    port = check_port if words[0].startswith("unix@") else words[0].rpartition(":")[2]
    return port, str(int("ssl" in words)), check_port


def tell_haproxy(socket: str, commands: str) -> None:
    """Raises Failed if HAProxy refuses or hangs. A HAProxy that does not run reads the state file when it starts."""
    try:
        answer = ask_haproxy(socket, commands)
    except (FileNotFoundError, ConnectionError):
        return
    except OSError as error:
        raise Failed(f"HAProxy does not answer at {socket}: {error}") from None
    if refusals := [line for line in answer.splitlines() if line and line not in UNKNOWN]:
        raise Failed("\n".join(refusals))
