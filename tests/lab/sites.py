"""A site in the lab, driven by the real command, as a user would."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from functools import cached_property, lru_cache
from itertools import chain, repeat
from pathlib import Path
from time import monotonic, sleep
from typing import Any, TypeVar

from colonnade.cli.common.session import Session, open_session
from colonnade.cli.lab import spec_of
from colonnade.cli.output.status_report import report_document
from colonnade.observe.status_json import dashboard_url
from colonnade.operations.status_report import read_status_report
from colonnade.spec.environments import LAB
from colonnade.spec.lab_network import LabNetwork, lab_network
from tests.lab.connections import Connections, complete

T = TypeVar("T")
EXAMPLES = Path(__file__).parents[2] / "examples"
POOLED = 'database.pool = "transaction"\n'
COMMAND = str(Path(sys.executable).with_name("colonnade"))
# Patroni's floor for a lost server is 26 s; a rejoin, a re-synchronization and two slow cores come on top.
PATIENCE = 120.0


@dataclass(frozen=True)
class LabSite:
    """One example, copied to a folder of its own so that tests never touch another lab's state."""

    spec: Path
    command: str = COMMAND
    connections: Connections = field(default_factory=Connections, compare=False, repr=False)

    def run(
        self, *words: str, check: bool = True, timeout: float = 600, stdin: str | None = None
    ) -> subprocess.CompletedProcess[str]:
        command, folder = [self.command, *words], self.spec.parent
        done = subprocess.run(command, cwd=folder, text=True, capture_output=True, timeout=timeout, input=stdin)
        assert not check or done.returncode == 0, f"{' '.join(words)}: {done.returncode}\n{done.stdout}\n{done.stderr}"
        return done

    def lab(self, *words: str) -> None:
        # A first `up` builds the apps too. The test's own time limit is the one that counts.
        self.run("lab", *words, timeout=3600)

    @property
    def state(self) -> Path:
        return self.spec.parent / ".colonnade" / "lab"

    @property
    def session(self) -> Session:
        """The spec and its secrets as they are now."""
        files = (self.spec, *self.state.glob("*.age"), *self.state.glob("*.pem"))
        return _open_session(self.spec, tuple(file.read_bytes() for file in files))

    @property
    def name(self) -> str:
        return self.session.site.name

    @property
    def network(self) -> LabNetwork:
        return lab_network(self.name)

    def status(self) -> dict[str, Any]:
        """What `status -o json` prints. A site of another version is asked by that version's command."""
        if self.command != COMMAND:
            return json.loads(self.run("status", "-e", "lab", "-o", "json", check=False).stdout)
        return complete(self._status(self.session))

    async def _status(self, session: Session) -> dict[str, Any]:
        fleet = await self.connections.fleet(session.site.servers, session.site.access)
        report = await read_status_report(session, fleet)
        return json.loads(json.dumps(report_document(session.site, report, str(self.ca))))

    def await_verdict(self, verdict: str = "serving", within: float = PATIENCE) -> dict[str, Any]:
        """Looks until the site says so; fails with its reasons."""
        seen = _look_until(self.status, lambda seen: seen["verdict"] == verdict, within)
        assert seen["verdict"] == verdict, f"still {seen['verdict']} after {within:.0f} s: {seen['reasons']}"
        return seen

    def answered_status(self) -> dict[str, Any]:
        """Returns the first status in which no probe is late, as some can be on a busy computer."""
        return _look_until(self.status, _has_no_late_probe)

    def printed_status(self) -> dict[str, Any]:
        """Returns the same through the command, which must end with 0."""
        done = _look_until(
            lambda: self.run("status", "-e", "lab", "-o", "json", check=False),
            lambda done: not done.stdout or _has_no_late_probe(json.loads(done.stdout)),
        )
        assert done.returncode == 0, f"status: {done.returncode}\n{done.stdout}\n{done.stderr}"
        return json.loads(done.stdout)

    @cached_property
    def addresses(self) -> list[str]:
        """Virtual addresses, as URLs."""
        return [dashboard_url(address) for address in self.session.site.addresses]

    @property
    def ca(self) -> Path:
        return self.state / "ca.crt"

    def primary(self, component: str) -> str:
        """The server that has it now. A busy one may not say so at the first look."""
        seen = _look_until(self.status, lambda seen: bool(seen["primary"][component]))
        assert seen["primary"][component], f"{component} has no primary: {seen['reasons']}"
        return str(seen["primary"][component])

    def holder(self) -> str:
        """The load balancer that has the first virtual address."""
        return str(next(iter(self.status()["holders"].values()))[0])

    def address_of(self, server: str) -> str:
        """Also of the machines that the lab adds, such as the one that plays the internet."""
        session = self.session
        if server in session.site.by_name:
            return session.site.by_name[server].address
        return dict(spec_of(session).machines)[server]


def _has_no_late_probe(status: dict[str, Any]) -> bool:
    """An unreachable server and an unreadable answer are unknown too, and are no reason to look again."""
    readings = chain.from_iterable(status["servers"].values())
    return not any(reading["text"].endswith("answer in time") for reading in readings)


def _look_until(look: Callable[[], T], is_wanted: Callable[[T], bool], within: float = PATIENCE) -> T:
    """Returns the first look that is as wanted, or the last look of that time."""
    deadline, pauses = monotonic() + within, _pauses()
    while not is_wanted(seen := look()) and monotonic() < deadline:
        sleep(next(pauses))
    return seen


def _pauses() -> Iterator[float]:
    """Seconds between two looks. Each look takes processor time from the servers while they heal."""
    return chain((1, 1, 2, 2, 3, 3), repeat(4))


@lru_cache(maxsize=4)
def _open_session(spec: Path, contents: tuple[bytes, ...]) -> Session:
    return open_session(spec, LAB)


def copied(example: str, folder: Path, more: str = "", examples: Path = EXAMPLES) -> LabSite:
    """The example with everything its spec refers to, without what a user's own lab left there.

    `more` are tables that are added to its spec.
    """
    ignore = shutil.ignore_patterns(".colonnade", "*.secrets.age", "__pycache__")
    for name in ("guestbook", "flask-notes", example):
        if not (folder / name).exists():
            shutil.copytree(examples / name, folder / name, ignore=ignore)
    spec = folder / example / "colonnade.toml"
    renamed(spec)
    text = pooled_and_quick(spec.read_text(), example) if examples == EXAMPLES else spec.read_text()
    spec.write_text(text + more)
    return LabSite(spec)


def pooled_and_quick(text: str, example: str) -> str:
    """Puts each app on PgBouncer, whose hold of queries many tests assert, and shortens the watch of each deploy."""
    watch = 5 if example == "guestbook" else 0
    return re.sub(r"(?m)^\[apps\.\w+\]\n", rf"\g<0>{POOLED}watch = {watch}\n", text)


def renamed(spec: Path) -> None:
    """A name of its own: a lab of the same site that somebody is looking at stays as it is.

    COLONNADE_TEST_SUFFIX lets two checkouts run lab tests at the same time.
    """
    suffix = os.environ.get("COLONNADE_TEST_SUFFIX", "test")
    spec.write_text(re.sub(r'^name = "(\w+)"', rf'name = "\1-{suffix}"', spec.read_text(), flags=re.M))
