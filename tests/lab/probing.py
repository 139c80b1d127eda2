"""The probe app beside the guestbook or alone, and a client that sends a request exactly as it is given."""

from __future__ import annotations

import json
import shutil
import socket
import ssl
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from time import monotonic, sleep
from typing import Any

import h11
import uvicorn

from tests.lab import probe_app
from tests.lab.sites import LabSite

ENTRY = "\nfrom guestbook.main import app as guestbook\n\napp = beside(guestbook)\n"


def add_probe(site: LabSite) -> None:
    """Before the first deploy. It answers below /probe."""
    module = site.spec.parent.parent / "guestbook/guestbook/probe.py"
    shutil.copy(probe_app.__file__, module)
    module.write_text(module.read_text() + ENTRY)
    site.spec.write_text(site.spec.read_text().replace("guestbook.main:app", "guestbook.probe:app"))


@contextmanager
def alone() -> Iterator[tuple[str, int]]:
    """The address of the probe app, as its author would run it."""
    config = uvicorn.Config(probe_app.probe, http="h11", lifespan="off", log_level="error", proxy_headers=False)
    server = uvicorn.Server(config)
    with socket.create_server(("127.0.0.1", 0)) as listener:
        thread = threading.Thread(target=server.run, args=([listener],))
        thread.start()
        try:
            yield listener.getsockname()
        finally:
            server.should_exit = True
            thread.join()


def connect(site: LabSite, address: str = "") -> ssl.SSLSocket:
    """To the first virtual address, or to another."""
    plain = socket.create_connection((address or site.session.site.addresses[0], 443), timeout=120)
    context = ssl.create_default_context(cafile=site.ca)
    return context.wrap_socket(plain, server_hostname=site.session.site.domain)


@dataclass(frozen=True)
class Request:
    method: str = "GET"
    target: str = "/probe"
    headers: list[tuple[str, str]] = field(default_factory=list)
    body: bytes = field(default=b"", repr=False)
    is_chunked: bool = False
    orders: dict[str, Any] = field(default_factory=dict)
    reads_after: float = 0
    """Seconds for which the client reads nothing, after the headers of the response."""
    awaits_continue: bool = False
    """It sends `Expect: 100-continue`, and its body only after that response."""


@dataclass(frozen=True)
class Response:
    status: int
    headers: list[tuple[str, str]]
    body: bytes = field(repr=False)
    arrivals: list[float]
    """Of each part of the body, in seconds after the request was sent."""
    informational: list[int]
    """Statuses of the 1xx responses before it."""

    @property
    def seen(self) -> dict[str, Any]:
        """What the app has received."""
        return json.loads(self.body.partition(b"\n")[0])

    def values(self, name: str) -> list[str]:
        return [value for own, value in self.headers if own == name]


def ask(site: LabSite, request: Request, address: str = "") -> Response:
    return exchange(connect(site, address), site.session.site.domain, request)


def exchange(peer: socket.socket, host: str, request: Request) -> Response:
    """Closes the connection. Raises if it is cut before the answer has ended."""
    client = h11.Connection(h11.CLIENT, max_incomplete_event_size=1 << 20)
    headers = [("Host", host), ("X-Probe", json.dumps(request.orders)), *request.headers]
    if request.body:
        headers.append(
            ("Transfer-Encoding", "chunked") if request.is_chunked else ("Content-Length", str(len(request.body)))
        )
    if request.awaits_continue:
        headers.append(("Expect", "100-continue"))

    def receive() -> h11.Event:
        while (event := client.next_event()) is h11.NEED_DATA:
            client.receive_data(peer.recv(1 << 16))
        return event

    with peer:
        peer.sendall(client.send(h11.Request(method=request.method, target=request.target, headers=headers)))
        informational = [receive().status_code] if request.awaits_continue else []
        for event in (h11.Data(request.body), h11.EndOfMessage()):
            peer.sendall(client.send(event))
        sent, parts, arrivals = monotonic(), [], []
        while not isinstance(event := receive(), h11.EndOfMessage):
            if isinstance(event, h11.InformationalResponse):
                informational.append(event.status_code)
            elif isinstance(event, h11.Response):
                response = event
                sleep(request.reads_after)
            elif isinstance(event, h11.Data):
                parts.append(event.data)
                arrivals.append(monotonic() - sent)
    names = [(name.decode(), value.decode("latin-1")) for name, value in response.headers]
    return Response(response.status_code, names, b"".join(parts), arrivals, informational)
