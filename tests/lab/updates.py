"""Updates for lab machines, and what reboots them. The test makes its own: what Debian's mirror has changes daily."""

from __future__ import annotations

import json
import shlex
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from colonnade.cli.common.session import open_session
from colonnade.cli.lab import spec_of
from colonnade.remote.connection import Remote
from tests.lab.bench import bench, done
from tests.lab.machines import on
from tests.lab.sites import LabSite

PROGRAM = Path(__file__).with_name("repackage.py")
PATCH = ("patch", "-e", "lab", "--watch", "5")
# What runs on every kind of server: the balancers, the endpoints beside the app, and all that speaks TLS.
PACKAGES = ("haproxy", "nginx", "patroni", "libssl3t64")
CONFIG = "/etc/apt/apt.conf.d/99test-updates"


@contextmanager
def updates(site: LabSite) -> Iterator[None]:
    """Afterwards the machines use the lab's package source again."""
    try:
        yield
    finally:
        on_all(site, f"rm -rf {CONFIG} /srv/updates")


def publish(site: LabSite, number: int, *packages: str, broken: tuple[str, ...] = ()) -> None:
    """A higher version of each package, on every machine; a number that is higher than the last one's."""
    versions = dict.fromkeys(packages, f"+test{number}")
    words = shlex.quote(json.dumps([versions, broken]))
    # A machine that crashes loses what it has not flushed.
    on_all(site, f"python3 -I - {words} && sync --file-system /srv/updates", PROGRAM.read_bytes())


def reboot_required(site: LabSite, *servers: str) -> None:
    for server in servers:
        on(site, server, "touch /run/reboot-required")


def versions(site: LabSite, package: str) -> dict[str, str]:
    """By server: what was added to the version, as `test1`."""
    found = on_all(site, f"dpkg-query -W -f '${{Version}}' {package}")
    return {name: text.rpartition("+")[2] for name, text in found.items()}


def on_all(site: LabSite, command: str, stdin: bytes = b"") -> dict[str, str]:
    """The output of a command on every server; it must succeed everywhere."""

    async def run(remote: Remote) -> str:
        status, output, error = await remote.run(f"exec bash -c {shlex.quote(command)}", stdin)
        assert status == 0, f"{remote.server.name}: {(output + error).decode()}"
        return output.decode()

    async def run_everywhere() -> dict[str, str]:
        async with bench(site) as own:
            answers, failures = await own.breaker.fleet.run_on(run)
        assert not failures, failures
        return answers

    return done(run_everywhere())


@contextmanager
def power_button(site: LabSite) -> Iterator[list[str]]:
    """Yields a list that gets the name of each machine that boots again, in that order."""
    spec, stop, started = spec_of(open_session(site.spec, "lab")), threading.Event(), list[str]()
    boots = {machine: machine.boot_record.read_text() for machine in spec.all}

    def watch() -> None:
        while not stop.wait(0.2):
            for machine in spec.all:
                with suppress(FileNotFoundError):
                    if (boot := machine.boot_record.read_text()) not in ("", boots[machine]):
                        boots[machine] = boot
                        started.append(machine.name)

    thread = threading.Thread(target=watch)
    thread.start()
    try:
        yield started
    finally:
        stop.set()
        thread.join()
