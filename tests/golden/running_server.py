"""One server of a site in a container without a network: the real proxies with its files, and workers that echo."""

from __future__ import annotations

import json
import shutil
import subprocess
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path
from time import monotonic, sleep
from typing import Any

from colonnade.apply.plan import make_plan
from colonnade.components.app.workers import port
from colonnade.lab.host import environment
from colonnade.model.design import Design
from colonnade.onhost.steps.apply import carry_out
from colonnade.remote.agent import COMMAND, payload
from colonnade.spec import load
from tests.apply.machine import Machine
from tests.golden.test_accepted import BEFORE, CONTAINER
from tests.sites import VAULT, design_of

DOMAIN, ADDRESS, ADDRESS6 = "shop.example.com", "203.0.113.11", "2001:db8::11"
VISITOR = "192.0.2.1"
SITE = f"""
name = "shop"
domain = "{DOMAIN}"
servers.all = {{ a = "{ADDRESS}", b = "203.0.113.12", c = "203.0.113.13" }}
"""
"""Only a runs."""


@dataclass(frozen=True)
class Answer:
    status: int
    """0 where no connection was made."""
    headers: dict[str, str] = field(default_factory=dict)
    body: str = ""

    @property
    def echo(self) -> Any:
        """What the worker got: app, path, headers, size; and the worker's port."""
        assert self.status == 200, self
        return json.loads(self.body)


@dataclass(frozen=True)
class RunningServer:
    design: Design
    process: subprocess.Popen[str]

    def ask(
        self,
        path: str,
        host: str = DOMAIN,
        *,
        source: str = VISITOR,
        headers: Mapping[str, str] | None = None,
        method: str = "GET",
        body: str = "",
        **connection: Any,
    ) -> Answer:
        """Sends the path and the host as they are. `connection`: to, certified (no TLS when None), preface, account."""
        fields = {"Host": host, "Content-Length": len(body), **(headers or {})}
        lines = "".join(f"{name}: {value}\r\n" for name, value in fields.items())
        usual = {"to": (ADDRESS6 if ":" in source else ADDRESS, 443), "certified": DOMAIN, "preface": ""}
        text = f"{method} {path} HTTP/1.1\r\n{lines}\r\n{body}"
        return self._send({**usual, "account": "root", "source": source, "text": text, **connection})

    def succeeds(self, script: str) -> bool:
        return self._send({"shell": script}).status == 0

    def _send(self, request: Mapping[str, Any]) -> Answer:
        assert self.process.stdin
        assert self.process.stdout
        print(json.dumps(request), file=self.process.stdin, flush=True)
        line = self.process.stdout.readline()
        assert line, "the container has ended: see its standard error"
        return Answer(**json.loads(line))


def container(root: Path, folder: Path, script: str) -> list[str]:
    return [*CONTAINER, f"--directory={root}", f"--bind-ro={folder}:/payloads", "/bin/sh", "-c", script]


@contextmanager
def running(root: Path, folder: Path, spec: str, secrets: Mapping[str, str]) -> Iterator[RunningServer]:
    """`spec` has all but the site's name and servers."""
    (folder / "colonnade.toml").write_text(SITE + spec)
    site = load(folder / "colonnade.toml").site
    design = design_of(site, replace(VAULT, values=tuple(secrets.items())))
    changes = make_plan(design, {"a": Machine().actual()}).changes
    steps = [dict(change.step) for change in changes if change.step["op"] in ("user", "directory", "files")]
    (folder / "steps").write_bytes(payload(carry_out, steps))
    shutil.copy(Path(__file__).with_name("inside_server.py"), folder)
    apps = design.layout.site.apps
    workers = " ".join(f"{app.name}={port(app, n)}" for app in apps for n in range(1, app.workers + 1))
    script = f"""set -e; {BEFORE.format(address=ADDRESS)}; ip link set lo up; ip addr add {ADDRESS6} dev lo nodad
        {COMMAND} </payloads/steps | grep -v '"ok": *true' >&2 && exit 1
        exec python3 /payloads/inside_server.py {ADDRESS} {workers}"""
    pipe = subprocess.PIPE
    with subprocess.Popen(
        container(root, folder, script), stdin=pipe, stdout=pipe, text=True, env=environment()
    ) as process:
        server = RunningServer(design, process)
        _wait_until_others_are_down(server)
        yield server


def _wait_until_others_are_down(server: RunningServer) -> None:
    """Until then some requests wait for them."""
    sockets = "/run/haproxy/admin.sock /run/colonnade-endpoints/admin.sock"
    rows = f"for socket in {sockets}; do echo show stat | socat stdio $socket; done"
    deadline = monotonic() + 60
    while server.succeeds(f"{rows} | grep -qE '^(web|private|app-[^,]*),[bc][^,]*,.*,UP'"):
        assert monotonic() < deadline
        sleep(0.5)
