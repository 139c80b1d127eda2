"""Python programs on a server that connect as the app's programs do."""

from __future__ import annotations

import shlex
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.lab.machines import on
from tests.lab.sites import LabSite
from tests.lab.waiting import until

BEHAVIOURS = Path(__file__).with_name("behaviours.py").read_text()
HEAD = BEHAVIOURS.partition("def advisory_locks")[0]


def as_worker(code: str, variable: str = "DATABASE_URL") -> str:
    """A shell command. `new()` connects to the workers' variable of this name, and `ask` runs a statement."""
    python = f"exec runuser -u app-web -- /usr/bin/python3 -uc {shlex.quote(HEAD + code)}"
    return f"set -a; . /etc/colonnade/apps/web.env; DATABASE_URL=${variable}; cd /; {python}"


class Client:
    def __init__(self, site: LabSite, server: str, name: str) -> None:
        self.site, self.server, self.output = site, server, f"/run/{name}.out"

    @property
    def lines(self) -> list[str]:
        return on(self.site, self.server, f"cat {self.output}").splitlines()

    def await_line(self, line: str, within: float = 30) -> None:
        until(lambda: line in self.lines, f"the client has not printed {line}", within)


@contextmanager
def running(
    site: LabSite, server: str, name: str, code: str, variable: str = "DATABASE_SESSION_URL"
) -> Iterator[Client]:
    """In the background, from when it has printed `ready`."""
    client, command = Client(site, server, name), shlex.quote(as_worker(code, variable))
    unit = f"--unit={name} --collect --expand-environment=no -p StandardOutput=append:{client.output}"
    on(site, server, f": > {client.output}; systemd-run {unit} bash -c {command}")
    try:
        client.await_line("ready")
        yield client
    finally:
        print(name, client.lines[-20:])
        on(site, server, f"systemctl stop {name} || true")
