"""end-workers stop|restart FOLDER APP SECONDS CLOSING code|no-code NAME…: ends workers that get no new requests.

It waits until their connections have ended. The last of them are closed one by one over CLOSING seconds, so that their
clients do not all come back in one moment. A server that sends a close `code` closes its own WebSockets when it stops.
Workers of a drained server `restart`: they are needed again when it is undrained.
"""

from __future__ import annotations

import os
import random
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext

from colonnade.onhost.lib.files import remove
from colonnade.onhost.lib.unit_names import AppUnit

PROXY_USER = "colonnade-endpoints"
PAUSE = 0.25
STEP = 0.2
"""Seconds between two groups of connections that are closed."""
REST = 0.25
"""The part of CLOSING for what such a server has not closed: event streams."""


def main(verb: str, folder: str, app: str, seconds: str, closing: str, code: str, *names: str) -> None:
    names = tuple(name for name in names if os.path.exists(f"{folder}/workers/{name}"))
    if not names:
        return
    units = {name: AppUnit(app, instance=name).service for name in names}
    ports = [port(folder, app, name) for name in names]
    end = time.monotonic() + float(seconds)
    with closed_to_web_servers(ports) if verb == "stop" else nullcontext():
        wait_until_closed(ports, end - float(closing))
        if code == "code":
            chosen = [units[name] for name in names if verb == "stop" or not is_retired(folder, name)]
            subprocess.run(["systemctl", verb, "--no-block", *chosen], check=False)
            wait_until_closed(ports, end - float(closing) * REST)
        close_one_by_one(ports, end)
        if verb == "restart":
            return
        subprocess.run(["systemctl", "stop", *units.values()], check=False)
    # The first worker last: its link stands for all.
    for name in reversed(names):
        path = f"{folder}/workers/{name}"
        remove(path, f"{path}.settings", f"{path}.retired")


@contextmanager
def closed_to_web_servers(ports: list[int]) -> Iterator[None]:
    """Refuses new connections to these ports: a web server that was away does not know that they are drained.

    The kernel removes a table with the flag `owner` when its nft ends, so the rule cannot outlive this program's unit.
    """
    numbers = ", ".join(map(str, ports))
    refuse = f"tcp dport {{ {numbers} }} tcp flags syn / syn,ack reject with tcp reset"
    # The relay connects for other servers.
    sources = {"input": "iif != lo", "output": f'oif lo meta skuid "{PROXY_USER}"'}
    chains = "".join(
        f"chain {hook} {{ type filter hook {hook} priority filter + 1; {source} {refuse}; }}; "
        for hook, source in sources.items()
    )
    table = f"add table inet colonnade_retired_{ports[0]} {{ flags owner; {chains}}}"
    # nft would write its history to HOME.
    command = ["env", "HOME=/nonexistent", "nft", "--interactive"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, text=True) as nft:
        print(table, file=nft.stdin, flush=True)
        yield


def is_retired(folder: str, name: str) -> bool:
    return os.path.exists(f"{folder}/workers/{name}.retired")


def port(folder: str, app: str, name: str) -> int:
    """Returns the worker's port, read from its environment file."""
    with open(f"{folder}/workers/{name}.settings/{app}-{name}.env") as file:
        pairs = dict(line.strip().split("=", 1) for line in file if "=" in line)
    return int(pairs["PORT"].strip('"'))


def wait_until_closed(ports: list[int], until: float) -> None:
    while time.monotonic() < until and connections(ports):
        time.sleep(PAUSE)


def close_one_by_one(ports: list[int], end: float) -> None:
    """Closes the connections evenly over the time that is left, and at the end those that have come meanwhile."""
    clients = connections(ports)
    random.shuffle(clients)
    while clients:
        steps = max(1, int((end - time.monotonic()) / STEP))
        count = -(-len(clients) // steps)
        close(ports, clients[:count])
        clients = clients[count:]
        time.sleep(STEP)
    close(ports, connections(ports))


def connections(ports: list[int]) -> list[int]:
    """Returns the client's port of each open connection to these ports."""
    lines = ss("-Htn", "state", "established", ports=ports).splitlines()
    return [int(line.split()[3].rpartition(":")[2]) for line in lines]


def close(ports: list[int], clients: list[int]) -> None:
    """Kills the established connections from the client ports `clients` to the workers' `ports`."""
    for start in range(0, len(clients), 50):
        chosen = " or ".join(f"dport = :{client}" for client in clients[start : start + 50])
        ss("-K", "-Htn", "state", "established", ports=ports, more=f"and ( {chosen} )")


def ss(*words: str, ports: list[int], more: str = "") -> str:
    """Runs `ss` for the sockets whose local port is among `ports`, and returns its output."""
    port_filter = " or ".join(f"sport = :{port}" for port in ports)
    command = ["ss", *words, *f"( {port_filter} ) {more}".split()]
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False).stdout
