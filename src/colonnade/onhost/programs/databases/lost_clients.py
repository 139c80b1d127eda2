"""Ends the sessions of a lost server, so that their locks end.

TCP's keepalives do that only for a quiet connection. With unacknowledged data, the kernel tries for 100 s or more.
`tcp_user_timeout` would also end a healthy client that does not read, so this rule asks the client's server.
"""

from __future__ import annotations

import os
import re
import subprocess
import time
from collections.abc import Collection, Iterable
from dataclasses import dataclass, field
from typing import NamedTuple

from colonnade.onhost.lib.commands import output_of
from colonnade.onhost.lib.postgres import psql
from colonnade.onhost.lib.sessions import ending_sessions
from colonnade.onhost.lib.systemd import warn

# Seconds.
INTERVAL, COMMAND = 2, 20
# Packets in a row that the client's kernel has not acknowledged.
UNANSWERED = 3


class Stalled(NamedTuple):
    """A connection with data that its client has not taken."""

    peer: str
    silence: float
    is_unanswered: bool
    """Otherwise the client has said that it has no room, and the kernel asks again only after up to two minutes."""

    @property
    def address(self) -> str:
        """Returns the client's IP address, without its port."""
        return self.peer.rpartition(":")[0].strip("[]").removeprefix("::ffff:")


@dataclass
class Pings:
    """What the servers with stalled connections have answered."""

    ever_answered: set[str] = field(default_factory=set)
    silent_since: dict[str, float] = field(default_factory=dict)

    def record(self, asked: set[str], answered: set[str], now: float) -> None:
        """Records a round of pings: who has ever answered, and since when each other server has been silent."""
        self.ever_answered |= answered
        self.silent_since = {address: self.silent_since.get(address, now) for address in asked - answered}

    def is_lost(self, connection: Stalled, silence: float, now: float) -> bool:
        """Returns whether the connection's server is lost: stalled for `silence` seconds, and silent to pings."""
        if connection.silence < silence or connection.address not in self.silent_since:
            return False
        if connection.is_unanswered:
            return True
        # A provider's firewall may drop all pings.
        return connection.address in self.ever_answered and now - self.silent_since[connection.address] >= silence


def watch_clients(data: str, silence: float) -> None:
    """Ends the sessions of servers that have been lost for `silence` seconds, in an endless loop."""
    pings = Pings()
    while True:
        time.sleep(INTERVAL)
        is_replica = os.path.exists(f"{data}/standby.signal")
        stalled = [] if is_replica else parse_stalled(sockets("--info", "--options"))
        addresses, now = {connection.address for connection in stalled}, time.monotonic()
        pings.record(addresses, answering(addresses), now)
        end_sessions({connection.peer for connection in stalled if pings.is_lost(connection, silence, now)})


def sockets(*options: str) -> list[str]:
    """Returns a line for each of PostgreSQL's connections. It begins with Recv-Q, Send-Q, the server and the client."""
    return output_of("ss", "-HOtn", *options, "state", "established", "sport = :5432", timeout=COMMAND).splitlines()


def parse_stalled(lines: Iterable[str]) -> list[Stalled]:
    stalled = []
    for line in lines:
        # With data to send, a socket's timer is `on` or `persist`. Its last number counts the attempts.
        timer = re.search(r"timer:\((?:on|persist),[^,]*,(\d+)\)", line)
        silence = _seconds("lastack", line)
        if timer and (silence >= 1 or "persist" in timer[0]):
            is_waiting = "persist" in timer[0] or _seconds("lastsnd", line) + 1 < silence
            stalled.append(Stalled(line.split()[3], silence, is_waiting and int(timer[1]) >= UNANSWERED))
    return stalled


def _seconds(name: str, line: str) -> float:
    """Returns one of the times in a line of ss, which leaves out a time of 0."""
    match = re.search(rf"\b{name}:(\d+)", line)
    return int(match[1]) / 1000 if match else 0.0


def answering(addresses: Iterable[str]) -> set[str]:
    """Pings the addresses at once, and returns those that answer."""
    command = ("ping", "-nqc1", "-W0.5")
    pings = {address: subprocess.Popen([*command, address], stdout=subprocess.DEVNULL) for address in addresses}
    return {address for address, ping in pings.items() if ping.wait(COMMAND) == 0}


def end_sessions(peers: Collection[str]) -> None:
    """Ends the sessions of these clients. The next check finds a session again that has not ended."""
    for line in sockets("--processes") if peers else ():
        peer, pids = line.split()[3], re.findall(r'"postgres",pid=(\d+)', line)
        if peer in peers and len(pids) == 1:
            try:
                if output_of(*psql("-c", ending_sessions(pids[0])), timeout=COMMAND).endswith("|t\n"):
                    warn(f"ending the session of {peer}, process {pids[0]}: its server does not answer")
            except subprocess.SubprocessError as error:
                warn(f"cannot end the session of {peer}: {error}")
