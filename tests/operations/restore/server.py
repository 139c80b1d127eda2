"""A database server in a container with systemd and no network: a site's files, and PostgreSQL without Patroni."""

from __future__ import annotations

import json
import os
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from pathlib import Path

from colonnade.apply.plan import make_plan
from colonnade.components.pgbackrest.api import PASSPHRASE, PUSH_WAL, ROOT, STANZA
from colonnade.components.shared.postgres.paths import AS_POSTGRES, SOCKETS
from colonnade.design import design
from colonnade.lab import cgroups, nspawn, processes
from colonnade.lab.host import environment
from colonnade.lab.spec import Machine
from colonnade.onhost.steps.apply import carry_out
from colonnade.onhost.steps.choose_backup import Choice, choose_backup
from colonnade.operations.backup.recovery_target import Goal, RecoveryTarget, target_of
from colonnade.remote.agent import COMMAND, payload
from colonnade.spec import load
from tests.apply.machine import Machine as EmptyServer
from tests.golden.test_accepted import BEFORE
from tests.postgres_paths import BIN, DATA
from tests.sites import VAULT, measured

ADDRESS = "203.0.113.11"
SPEC = f"""
name = "shop"
domain = "shop.example.com"
servers.all = {{ a = "{ADDRESS}" }}
apps.web = {{ path = ".", command = "true" }}
"""
BOOT = (
    *("systemd-nspawn", "--quiet", "--boot", "--volatile=overlay", "--private-network", "--register=no"),
    *("--keep-unit", "--resolv-conf=off", "--timezone=off", "--link-journal=no", "--console=pipe"),
)
SETTINGS = f"""
cluster_name = 'colonnade'
max_connections = 50
archive_mode = on
archive_command = '{PUSH_WAL} %p'
unix_socket_directories = '{SOCKETS}'
fsync = off
"""
PGBACKREST = f"{AS_POSTGRES} pgbackrest --stanza={STANZA}"
ARCHIVE = f"/var/lib/pgbackrest/archive/{STANZA}"


@dataclass(frozen=True)
class Server:
    init: int

    def run(self, script: str, stdin: bytes = b"", check: bool = True) -> subprocess.CompletedProcess[str]:
        """Returns the script's result, with its errors in `stdout`."""
        command = ["nsenter", "--all", f"--target={self.init}", "sh", "-ec", script]
        outputs = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        done = subprocess.run(command, input=stdin.decode(), text=True, env=environment(), timeout=400, **outputs)
        assert not (check and done.returncode), done.stdout
        return done

    def ask(self, question: str, sockets: str = SOCKETS, port: int = 5432, check: bool = True) -> str:
        psql = f"{AS_POSTGRES} psql -XAtq -h {sockets} -p {port} -v ON_ERROR_STOP=1"
        return self.run(psql, question.encode(), check).stdout.strip()

    def start(self, *settings: str) -> None:
        """Starts PostgreSQL anew, with further lines in its configuration."""
        self.stop()
        self.run(f"cat >>{DATA}/postgresql.conf", "".join(f"{line}\n" for line in settings).encode())
        self.run(f"{AS_POSTGRES} {BIN}/pg_ctl -D {DATA} -l /tmp/log start || {{ tail /tmp/log; false; }}")

    def stop(self) -> None:
        self.run(f"[ ! -e {DATA}/postmaster.pid ] || {AS_POSTGRES} {BIN}/pg_ctl -D {DATA} stop")

    def begin_anew(self) -> None:
        """Starts an empty database with the table `rows`, and makes the first backup of it."""
        self.stop()
        self.run(f"for copy in beside rehearsal; do {ROOT}/$copy stop; done")
        self.run("rm -rf /var/lib/postgresql/* /var/lib/pgbackrest/* /var/spool/pgbackrest/*")
        self.run(f"{AS_POSTGRES} {BIN}/initdb --no-sync --data-checksums {DATA}")
        self.start(SETTINGS)
        self.ask("CREATE TABLE rows (n int)")
        self.run(f"{PGBACKREST} stanza-create")
        self.back_up()

    def back_up(self) -> None:
        self.run(f"{PGBACKREST} --type=full backup")
        # A backup counts from the second after its end.
        time.sleep(1)

    def write(self, number: int) -> datetime:
        """Adds a row, and returns a moment after it."""
        self.ask(f"\\set n {number}\nINSERT INTO rows VALUES (:n)")
        return datetime.now(UTC)

    def rows(self, sockets: str = SOCKETS, port: int = 5432) -> list[int]:
        return [int(line) for line in self.ask("SELECT n FROM rows ORDER BY n", sockets, port).split()]

    def archive(self) -> None:
        self.run(f"{ROOT}/archive")

    def target(self, goal: Goal | None) -> RecoveryTarget:
        answer = json.loads(self.run(COMMAND, payload(choose_backup, STANZA, *(goal.request if goal else ()))).stdout)
        assert "answer" in answer, answer
        fields, warnings = answer["answer"]
        return target_of(Choice(*fields), warnings, goal)


@contextmanager
def booted(root: Path, folder: Path, *binds: str) -> Iterator[Server]:
    """All that the server writes is in memory, except in the folders that `binds` mount: HERE:THERE."""
    (folder / "colonnade.toml").write_text(SPEC)
    site, vault = load(folder / "colonnade.toml").site, replace(VAULT, values=((PASSPHRASE, "open sesame"),))
    facts = {"a": replace(measured(site)["a"], cpus=os.cpu_count() or 1)}
    changes = make_plan(design(site, vault, facts), {"a": EmptyServer().actual()}).changes
    steps = [dict(change.step) for change in changes if change.step["op"] in ("user", "directory", "files")]
    machine = Machine(f"restores-{os.getpid()}", "a", "")
    command = [*cgroups.enter(machine), *BOOT, f"--directory={root}", f"--machine={machine.id}"]
    command += [f"--bind={bind}" for bind in binds]
    with (
        (folder / "boot.log").open("w") as log,
        subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment()),
    ):
        try:
            server = _await_boot(machine)
            # Without a host key sshd fails again and again, and each failure removes /run/sshd.
            server.run("systemctl stop ssh.service")
            server.run(BEFORE.format(address=ADDRESS))
            answers = server.run(COMMAND, payload(carry_out, steps)).stdout
            assert all('"ok":true' in line.replace(" ", "") for line in answers.splitlines()), answers
            yield server
        finally:
            nspawn.halt(machine)


def _await_boot(machine: Machine) -> Server:
    deadline = time.monotonic() + nspawn.PATIENCE
    while True:
        running = processes.find(machine, processes.all_processes())
        # Until it is systemd, the first process may still have this computer's files.
        if running and running.init and Path(f"/proc/{running.init}/comm").read_text() == "systemd\n":
            server = Server(running.init)
            if server.run("systemctl is-system-running --wait", check=False).stdout.strip() in ("running", "degraded"):
                return server
        assert time.monotonic() < deadline, "the container does not boot"
        time.sleep(0.5)
