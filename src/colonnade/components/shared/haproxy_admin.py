"""Drains and undrains the servers of a HAProxy backend, in a way that survives a reload, a restart and a boot.

Drains are stored in HAProxy's own server state file, which it reads at each start before it takes a connection; the
admin socket makes it so at once. A HAProxy that is not running sends no traffic: there the file is enough.
"""

from __future__ import annotations

import shlex
from dataclasses import asdict, dataclass

from colonnade.model.drain import STEP
from colonnade.model.scripts import shell_script

# The balancer's; where Debian's HAProxy makes it.
BALANCER = "/run/haproxy/admin.sock"
# Of the process that starts the workers, also by Debian's unit.
MASTER = "/run/haproxy/master.sock"
# Read at start by HAProxy and, for keepalived's script, by everybody.
FOLDER = "/var/lib/colonnade-drained"
# Format 1 of HAProxy's `show servers state`: up (2), in forced drain (8), its last check passed (6 3 4 6). The address
# is left to the configuration; neither port nor TLS can be: a 0 is taken at its word, also once the server is back.
LINE = "0 {backend} 0 {name} - 2 8 {weight} {weight} 0 6 3 4 6 0 0 0 - {port} - {tls:d} 0 - - 0"
# Rows of `show stat`: of all proxies (-1) the backends (2), of each the sum of its servers (-1).
BACKENDS = "-1 2 -1"
# For awk, on the balancer's `show stat`. Its health checks go on while it is drained.
NOT_CHECKS = '$1 != "checks"'
# Before the name of a backend: its twin for requests with large bodies, whose servers follow the state of its own.
BODIES = "bodies-"
NOTHING = "test -e {file} || echo 1 >{file}"


@dataclass(frozen=True, slots=True)
class Member:
    """A server line of a backend."""

    name: str
    port: int
    weight: int
    tls: bool
    """Requests go to it over TLS; its checks are another matter."""


@dataclass(frozen=True, slots=True)
class Backend:
    """Some servers of one backend, as one HAProxy knows them."""

    name: str
    members: tuple[Member, ...]
    socket: str
    file: str
    config: str = ""
    """HAProxy's configuration, where its ports and TLS count instead of the members': only an apply knows those."""

    @property
    def commands(self) -> tuple[str, str, str, str]:
        """Returns the four shell commands of a Drain, in its order."""
        return self.drain, self.undrain, self.is_idle, self.is_drained

    @property
    def drain(self) -> str:
        """Returns a shell command that drains these servers."""
        return self._set_state("drain", "\n".join(LINE.format(backend=self.name, **asdict(m)) for m in self.members))

    @property
    def undrain(self) -> str:
        """Returns a shell command that undrains these servers."""
        return self._set_state("ready", "")

    @property
    def is_idle(self) -> str:
        """Returns a shell test that these servers have no in-flight request.

        `scur` counts requests, not idle connections.
        """
        is_member = " || ".join(f'$2 == "{m.name}"' for m in self.members)
        is_backend = f'$1 == "{self.name}" || $1 == "{BODIES}{self.name}"'
        # Of all proxies: asked by name, HAProxy takes a frontend of that name, which has no servers.
        return nothing_in_flight(self.socket, "-1 4 -1", f"({is_backend}) && ({is_member})")

    @property
    def is_drained(self) -> str:
        """Returns a shell test that the state file lists all these servers as drained."""
        return " && ".join(f"grep -q '^0 {self.name} 0 {m.name} ' {self.file}" for m in self.members)

    def _set_state(self, state: str, lines: str) -> str:
        """Returns a shell command that sets the servers' state, in the state file and in the running HAProxy."""
        pattern = f"^0 {self.name} 0 ({'|'.join(m.name for m in self.members)}) "
        commands = "; ".join(f"set server {self.name}/{m.name} state {state}" for m in self.members)
        words = (self.file, pattern, lines, self.config, self.name, self.socket, commands)
        return f"{STEP} set-servers {shlex.join(words)}"


def admin_command(socket: str, words: str) -> str:
    return f"echo {shlex.quote(words)} | timeout 2 socat stdio {socket}"


def nothing_in_flight(socket: str, rows: str, which: str) -> str:
    """Returns a shell test that the rows of `show stat` that the awk condition `which` picks have no request."""
    return shell_script("components/shared", "is-haproxy-idle", SOCKET=socket, ROWS=rows, CONDITION=which)


def nothing_in_flight_anywhere(master: str, rows: str, which: str) -> str:
    """Returns a test like `nothing_in_flight` that also covers workers which a reload has replaced and which still
    finish requests.
    """
    return shell_script("components/shared", "are-haproxy-workers-idle", MASTER=master, ROWS=rows, CONDITION=which)
