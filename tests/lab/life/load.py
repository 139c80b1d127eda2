"""Visitors who write rows and files to each app, and remember what was acknowledged."""

from __future__ import annotations

import socket
import ssl
from collections import Counter, defaultdict
from collections.abc import Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass, field
from http.client import HTTPException, HTTPSConnection
from itertools import cycle
from threading import Event, Thread

from tests.lab.life.model import NAMES
from tests.lab.life.project import host
from tests.lab.life.shell import Shell

PAUSE = 0.8
TIMEOUT = 15
KINDS = ("rows", "files", "rows", "rows")


def request(
    shell: Shell, app: str, method: str, page: str, *, name: str = "", server: str = "", verify: bool = True
) -> tuple[int, str]:
    """Return status and body of a page below the app's prefix. The status is 0 if there is no answer.

    `name` replaces the app's host, and `server` the virtual address.
    """
    name = name or host(app)
    try:
        # Read each time, because a rotation replaces the CA.
        tls = ssl.create_default_context(cafile=shell.folder / ".colonnade/lab/ca.crt")
        # During the colleague's rotation only the colleague has the new CA.
        for file in ("colleague/.colonnade/lab/ca.crt", ".colonnade/lab/internet-ca.pem"):
            if (shell.folder / file).exists():
                tls.load_verify_locations(shell.folder / file)
        if not verify:
            tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
        with closing(HTTPSConnection(name, context=tls)) as connection:
            connection.auto_open = False
            address = shell.addresses[server] if server else shell.virtual_address
            connection.sock = tls.wrap_socket(socket.create_connection((address, 443), TIMEOUT), server_hostname=name)
            connection.request(method, f"/ledger/{page}")
            response = connection.getresponse()
            return response.status, response.read().decode()[:200]
    except (OSError, HTTPException) as error:
        return 0, repr(error)


@dataclass
class Load:
    acknowledged: dict[tuple[str, str], set[str]] = field(default_factory=lambda: defaultdict(set))
    """Keys by app and kind. The key `14-350` is of period 14."""
    failures: Counter = field(default_factory=Counter)
    period: int = 0
    apps: tuple[str, ...] = ()
    sent: Counter = field(default_factory=Counter)

    def enter(self, period: int, apps: list[str]) -> None:
        self.period, self.apps = period, tuple(apps)

    @contextmanager
    def running(self, shell: Shell) -> Iterator[None]:
        """Afterwards no request is in flight."""
        stop = Event()
        threads = [Thread(target=self._visit, args=(shell, app, stop)) for app in NAMES]
        self.failures.clear()
        for thread in threads:
            thread.start()
        try:
            yield
        finally:
            stop.set()
            for thread in threads:
                thread.join()

    def _visit(self, shell: Shell, app: str, stop: Event) -> None:
        kinds = cycle(KINDS)
        while not stop.wait(PAUSE):
            if app in self.apps:
                self.sent[app] += 1
                kind, key = next(kinds), f"{self.period}-{self.sent[app]}"
                status, body = request(shell, app, "POST", f"{kind}/{key}")
                if status == 200 and body.split()[0] == app:
                    self.acknowledged[app, kind].add(key)
                else:
                    self.failures[app] += 1
                    shell.append("requests.log", f"{app} {kind} {key}: {status} {body!r}")
