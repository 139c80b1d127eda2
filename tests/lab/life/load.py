"""Visitors who write rows and files to each app, and remember what was acknowledged."""

from __future__ import annotations

import socket
import ssl
from collections import defaultdict
from collections.abc import Collection, Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass, field
from http.client import HTTPException, HTTPSConnection
from itertools import cycle
from threading import Event, Thread
from time import monotonic, strftime, time_ns

from tests.lab.life.model import NAMES
from tests.lab.life.project import host
from tests.lab.life.shell import Shell
from tests.lab.visitor_ledger import Visit

PAUSE = 0.4
TIMEOUT = 15
KINDS = ("rows", "files", "rows", "rows")


def request(
    shell: Shell, app: str, method: str, page: str, *, name: str = "", server: str = "", verify: bool = True
) -> tuple[int, str]:
    """Return status and body of a page below the app's prefix. The status is 0 if there is no answer.

    `name` replaces the app's host, and `server` the site's address.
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
            address = shell.addresses[server] if server else shell.site_address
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
    failures: list[str] = field(default_factory=list)
    """The requests of this step that have failed, although their app had to serve."""
    visits: list[Visit] = field(default_factory=list)
    orders: tuple[int, Collection[str], Collection[str]] = (0, (), ())

    def enter(self, period: int, apps: Collection[str], excused: Collection[str] = ()) -> None:
        """Visit these apps from now on. Requests to the excused apps may fail."""
        self.orders = period, apps, excused

    @contextmanager
    def running(self, shell: Shell) -> Iterator[None]:
        """Afterwards no request is in flight."""
        stop = Event()
        threads = [Thread(target=self._visit, args=(shell, app, stop)) for app in NAMES]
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
            self.write(shell, app, next(kinds))

    def write(self, shell: Shell, app: str, kind: str) -> bool:
        """Send a row or a file to the app, if the app is visited. Return whether the write was acknowledged."""
        period, apps, excused = self.orders
        if app not in apps:
            return False
        key, sent = f"{period}-{time_ns()}", strftime("%T")
        status, body = request(shell, app, "POST", f"{kind}/{key}")
        self.visits.append(Visit(app, kind, status, monotonic()))
        if status == 200 and body.split()[0] == app:
            self.acknowledged[app, kind].add(key)
            return True
        failure = f"{sent} POST of {kind} to {app}: {status} {body!r}"
        # No step lets another app take the write.
        is_allowed = app in excused and status != 200
        shell.append("life.log", failure + (" (allowed)" if is_allowed else ""))
        if not is_allowed:
            self.failures.append(failure)
        return False
