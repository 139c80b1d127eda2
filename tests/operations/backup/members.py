"""Database servers in containers that share a private network: the real PostgreSQL and pgBackRest with a site's files.

There is no systemd and no Patroni. The first server is the primary, and the tests run the servers' programs themselves.
"""

from __future__ import annotations

import json
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

from colonnade.apply.plan import make_plan
from colonnade.components.pgbackrest.api import INFO, PUSH_WAL, ROOT, STATE
from colonnade.components.shared.postgres.paths import AS_POSTGRES, SOCKETS
from colonnade.lab.host import environment
from colonnade.model.design import Design
from colonnade.onhost.steps.apply import carry_out
from colonnade.remote.agent import COMMAND, payload
from tests.apply.machine import Machine
from tests.golden.test_accepted import CONTAINER
from tests.postgres_paths import BIN, DATA

DISK = 400 << 20
"""Bytes of the file system that has a server's backups."""
REPOSITORY = "/var/lib/pgbackrest"
PG_CTL = f"{AS_POSTGRES} {BIN}/pg_ctl -D {DATA} -l /tmp/postgres.log"
SETTINGS = f"""archive_mode = on
archive_command = '{PUSH_WAL} %p'
unix_socket_directories = '{SOCKETS}'
shared_buffers = 16MB
wal_keep_size = 256MB
fsync = off
"""
INSTALL = f"""set -e; export SYSTEMD_OFFLINE=1
mkdir -p /run/sshd; ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key
mount -t tmpfs -o size={DISK} disk {REPOSITORY}
install -d -o postgres -g postgres {SOCKETS}
if {COMMAND} </payloads/steps | grep -v '"ok": *true'; then exit 1; fi
{AS_POSTGRES} pgbackrest server >/tmp/server.log 2>&1 &"""


@dataclass(frozen=True)
class Member:
    name: str
    address: str
    pid: int
    """Of a process in its container."""

    def run(self, script: str) -> subprocess.CompletedProcess[str]:
        """Runs the script as root. `stdout` has its errors too."""
        words = ["nsenter", f"--target={self.pid}", "--all", "--root", "--wd", "sh", "-c", script]
        return subprocess.run(words, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env=environment())

    def require(self, script: str) -> str:
        done = self.run(script)
        assert done.returncode == 0, done.stdout
        return done.stdout.strip()

    def ask(self, *statements: str) -> str:
        commands = " ".join(f'-c "{statement}"' for statement in statements)
        return self.require(f"{AS_POSTGRES} psql -Atq -v ON_ERROR_STOP=1 {commands}")

    def backups(self) -> list[str]:
        """Returns the type of each backup that it keeps, the oldest first, such as `full` or `diff corrupt`."""
        return [backup["type"] + (" corrupt" if backup["error"] else "") for backup in self.info()]

    def info(self) -> list[dict]:
        return json.loads(self.require(INFO))[0]["backup"]

    def watch(self) -> dict[str, float]:
        """Runs the watcher. Returns its metrics without their prefix, and `due` if it asks for a backup."""
        self.require(f"{AS_POSTGRES} {ROOT}/watch")
        lines = self.require(f"grep -v '^#' {STATE}/watch.prom").splitlines()
        metrics = {name.removeprefix("colonnade_backup_"): float(value) for name, value in map(str.split, lines)}
        return {**metrics, "due": self.run(f"test -e {STATE}/backup-due").returncode == 0}


@contextmanager
def members(root: Path, folder: Path, design: Design) -> Iterator[list[Member]]:
    """Yields all servers of the design, each with a running PostgreSQL. There is no backup yet."""
    with ExitStack() as stack:
        network = _hold(stack, ["unshare", "--net"])
        enter = ["nsenter", f"--net=/proc/{network.pid}/ns/net"]
        subprocess.run([*enter, "sh", "-c", "ip link set lo up && ip link add eth0 type bridge"], check=True)
        started = []
        for name, server in design.servers.items():
            address = server.server.address
            subprocess.run([*enter, "ip", "addr", "add", address, "dev", "lo"], check=True)
            (folder / name).mkdir()
            changes = make_plan(design, {name: Machine().actual()}).changes
            steps = [dict(change.step) for change in changes if change.step["op"] in ("user", "directory", "files")]
            (folder / name / "steps").write_bytes(payload(carry_out, steps))
            options = [word for word in CONTAINER if word != "--private-network"]
            options += [f"--machine=member-{name}", f"--directory={root}", f"--bind-ro={folder / name}:/payloads"]
            container = _hold(stack, [*enter, *options])
            started.append(Member(name, address, _last_descendant(container.pid)))
            started[-1].require(INSTALL)
            _start_postgres(started[-1], started[0])
        yield started


@contextmanager
def little_room(member: Member, share: float, filler: str = f"{REPOSITORY}/filler") -> Iterator[None]:
    """Leaves only this share of the backups' disk free."""
    free = int(member.require(f"df --output=avail -B1 {REPOSITORY} | tail -n 1"))
    member.require(f"fallocate -l {free - int(DISK * share)} {filler}")
    try:
        yield
    finally:
        member.require(f"rm {filler}")


def _hold(stack: ExitStack, command: list[str]) -> subprocess.Popen[bytes]:
    """Runs `cat` under the command until the stack closes, and returns once it runs."""
    pipe = subprocess.PIPE
    process = stack.enter_context(subprocess.Popen([*command, "cat"], stdin=pipe, stdout=pipe, env=environment()))
    process.stdin.write(b"\n")
    process.stdin.flush()
    assert process.stdout.readline(), "it has ended: see its standard error"
    return process


def _last_descendant(pid: int) -> int:
    children = subprocess.run(["pgrep", "-P", str(pid)], capture_output=True, text=True).stdout.split()
    return _last_descendant(int(children[-1])) if children else pid


def _start_postgres(member: Member, primary: Member) -> None:
    settings = f"listen_addresses = '{member.address}'\n"
    if member == primary:
        member.require(f"{AS_POSTGRES} {BIN}/initdb --data-checksums --no-sync -D {DATA}")
        member.require(f"echo 'host replication all all trust' >>{DATA}/pg_hba.conf")
        settings += SETTINGS
    else:
        member.require(f"{AS_POSTGRES} pg_basebackup -h {primary.address} -D {DATA} --checkpoint=fast --no-sync")
        member.require(f"{AS_POSTGRES} touch {DATA}/standby.signal")
        # Where Patroni writes it.
        settings += f"primary_conninfo = 'user=postgres host={primary.address} port=5432'\n"
    member.require(f"cat >>{DATA}/postgresql.conf <<'END'\n{settings}END\n{PG_CTL} start")
