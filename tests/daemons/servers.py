"""Servers of a site as containers without systemd, on one loopback interface. A test starts their daemons."""

from __future__ import annotations

import json
import shlex
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

from colonnade.apply.plan import make_plan
from colonnade.lab.host import environment
from colonnade.model.design import Design
from colonnade.onhost.steps.apply import carry_out
from colonnade.remote.agent import COMMAND, payload
from colonnade.spec import load
from tests.apply.machine import Machine
from tests.golden.test_accepted import CONTAINER
from tests.sites import design_of

ADDRESSES = {"a": "203.0.113.11", "b": "203.0.113.12", "c": "203.0.113.13"}
COMPONENTS = ("prepare", "base", "tls", "etcd", "patroni", "endpoints", "pgbouncer")
AS_POSTGRES = "setpriv --reuid=postgres --regid=postgres --init-groups"


@dataclass(frozen=True)
class Container:
    name: str
    pid: int
    """Of its first process, on this computer."""

    @property
    def address(self) -> str:
        return ADDRESSES[self.name]

    def attempt(self, script: str, stdin: bytes = b"") -> subprocess.CompletedProcess[bytes]:
        command = ["nsenter", f"--target={self.pid}", "--all", "/bin/sh", "-ec", script]
        variables = {"PATH": "/usr/local/bin:/usr/sbin:/usr/bin", "SYSTEMD_OFFLINE": "1"}
        return subprocess.run(command, input=stdin, capture_output=True, env=variables, timeout=150)

    def run(self, script: str, stdin: bytes = b"") -> str:
        done = self.attempt(script, stdin)
        assert done.returncode == 0, f"{self.name}: {script}\n{done.stdout.decode()}{done.stderr.decode()}"
        return done.stdout.decode().strip()

    def succeeds(self, script: str) -> bool:
        return self.attempt(script).returncode == 0

    def write(self, path: str, text: str) -> None:
        self.run(f"cat >{path}; chmod 755 {path}", text.encode())

    def start(self, name: str, command: str) -> None:
        """Run the command in the background. Its output is in `log(name)`, and its number in /run/NAME.pid."""
        # Like systemd, pass on no ignored signal: a test run below `nohup` ignores SIGHUP.
        self.run(f"setsid env --default-signal {command} </dev/null >>/run/{name}.log 2>&1 & echo $! >/run/{name}.pid")

    def log(self, name: str) -> str:
        return self.run(f"cat /run/{name}.log 2>/dev/null || true")

    def sql(self, *queries: str) -> str:
        options = " ".join(f"-c {shlex.quote(query)}" for query in queries)
        return self.run(f"{AS_POSTGRES} psql -AtqX -v ON_ERROR_STOP=1 {options}")


def designed_site(folder: Path, names: str, more: str = "", app_keys: str = "") -> Design:
    """`names`: the database servers. Two of them need a third server for etcd."""
    servers = ", ".join(f'{name} = "{ADDRESSES[name]}"' for name in ("abc" if len(names) > 1 else names))
    roles = "".join(f"servers.{role} = {list(ADDRESSES)}\n" for role in ("web", "app", "etcd", "cache"))
    placed = f"servers.lb = {{ {servers} }}\n{roles}servers.db = {list(names)}"
    placed = placed if len(names) == 2 else f"servers.all = {{ {servers} }}"
    spec = f'name = "shop"\ndomain = "shop.example.com"\n{placed}\n{more}'
    app = 'path = "."\ncommand = "serve"\ndatabase.pool = "transaction"'
    (folder / "colonnade.toml").write_text(f"{spec}\n[apps.web]\n{app}\n{app_keys}\n")
    return design_of(load(folder / "colonnade.toml").site)


@contextmanager
def containers(root: Path, design: Design) -> Iterator[dict[str, Container]]:
    """Each has the files of its server. All their processes end with them."""
    with ExitStack() as stack:
        started: dict[str, Container] = {}
        for name in design.servers:
            first = next(iter(started.values()), None)
            container = started[name] = stack.enter_context(_container(root, name, first))
            container.run(f"ip link set lo up; ip addr add {container.address} dev lo")
            _install(container, design)
        yield started


@contextmanager
def _container(root: Path, name: str, neighbour: Container | None) -> Iterator[Container]:
    network = f"--network-namespace-path=/proc/{neighbour.pid}/ns/net" if neighbour else "--private-network"
    options = [network if option == "--private-network" else option for option in CONTAINER]
    command = [
        *options,
        f"--directory={root}",
        "/bin/sh",
        "-c",
        "echo; read end",
    ]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=environment()) as process:
        assert process.stdout.readline(), "the container has ended: see its standard error"
        children = Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text().split()
        own = Path("/proc/self/ns/pid").readlink()
        (pid,) = (int(child) for child in children if Path(f"/proc/{child}/ns/pid").readlink() != own)
        yield Container(name, pid)


def _install(container: Container, design: Design) -> None:
    changes = make_plan(design, {container.name: Machine().actual()}).changes
    steps = [dict(change.step) for change in changes if change.step["op"] in ("user", "directory", "files")]
    steps = [step for step in steps if step["op"] != "files" or step["component"] in COMPONENTS]
    for file in (file for step in steps for file in step.get("files", ())):
        file["check"] = file["prepare"] = None
    answers = container.run(COMMAND, payload(carry_out, steps))
    assert all(json.loads(answer)["ok"] for answer in answers.splitlines()), answers
