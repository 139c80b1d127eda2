"""Sends requests at given moments, however many are open, for a small part of a core.

The visitors share the processors with the site. With aiohttp, a crowd takes most of a core from that site.
"""

from __future__ import annotations

import gzip
import math
import selectors
import socket
import ssl
from collections import deque
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from http import HTTPStatus
from itertools import cycle
from time import monotonic

from bench.real_page.visitors import Entrance

REFUSED = 1e9
"""In place of the seconds of a request that got 503, or whose connection was closed before the request was sent."""
HTTPS_PORT = 443
LONGEST_PAUSE = 0.05
LAST_CHUNK = b"0\r\n\r\n"


@dataclass(frozen=True)
class Answer:
    status: int
    headers: dict[str, str]
    body: bytes


@dataclass(frozen=True)
class Request:
    text: bytes
    check: Callable[[Answer], None] = lambda _: None
    """Is called with an answer below 500, and raises if that is the wrong page."""


@dataclass(eq=False)
class Visit:
    request: Request
    due: float
    link: ssl.SSLSocket
    is_sent: bool = False
    received: bytearray = field(default_factory=bytearray)
    seconds: float | None = None


def whole_answer(received: bytes | bytearray) -> Answer | None:
    """Returns the answer, or None while a part of it is missing."""
    head, separator, body = bytes(received).partition(b"\r\n\r\n")
    if not separator:
        return None
    status_line, *lines = head.decode().split("\r\n")
    headers = {name.lower(): value.strip() for name, _, value in (line.partition(":") for line in lines)}
    if "content-length" in headers:
        if len(body) < int(headers["content-length"]):
            return None
    elif body.endswith(LAST_CHUNK):
        body = _joined_chunks(body)
    else:
        return None
    if headers.get("content-encoding") == "gzip":
        body = gzip.decompress(body)
    return Answer(int(status_line.split()[1]), headers, body)


def _joined_chunks(chunks: bytes) -> bytes:
    body = b""
    while chunks != LAST_CHUNK:
        size, _, rest = chunks.partition(b"\r\n")
        length = int(size, 16)
        body += rest[:length]
        chunks = rest[length + len(b"\r\n") :]
    return body


class Crowd:
    """Visitors who give up after `patience` seconds. Without `keeps_connections`, each request has a full handshake."""

    def __init__(self, entrance: Entrance, patience: float, *, keeps_connections: bool, port: int = HTTPS_PORT) -> None:
        self._entrance = entrance
        self._port = port
        self._patience = patience
        self._keeps_connections = keeps_connections
        # The server pays the same for a handshake, and the visitors a third less.
        self._tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self._tls.check_hostname = False
        self._tls.verify_mode = ssl.CERT_NONE
        self._selector = selectors.DefaultSelector()
        self._idle: deque[ssl.SSLSocket] = deque()
        self.lateness = 0.0
        """The most seconds by which a request began late."""

    def close(self) -> None:
        for link in self._idle:
            link.close()
        self._selector.close()

    def open_connections(self, count: int, request: Request) -> None:
        """Leaves so many idle connections. A connection needs a first request, or the load balancer closes it."""
        opened: list[ssl.SSLSocket] = []
        for _ in range(math.ceil(count / 10)):
            self.send([request], [0] * 10)
            opened += self._idle
            self._idle.clear()
        self._idle.extend(opened)

    def send(self, requests: Sequence[Request], moments: Sequence[float]) -> list[float]:
        """Returns the seconds from each moment to its page. They are `REFUSED`, or infinite without an answer."""
        began = monotonic()
        coming = deque(zip((began + moment for moment in moments), cycle(requests), strict=False))
        visits = []
        waiting: deque[Visit] = deque()
        while coming or waiting:
            # A generator that has fallen behind must still read answers and close connections.
            if coming and coming[0][0] <= monotonic():
                self.lateness = max(self.lateness, monotonic() - coming[0][0])
                visits.append(self._begin(*coming.popleft()))
                waiting.append(visits[-1])
            pause = min(LONGEST_PAUSE, coming[0][0] - monotonic()) if coming else LONGEST_PAUSE
            for key, _ in self._selector.select(pause):
                self._continue(key.data)
            self._give_up_on_overdue(waiting)
        return [visit.seconds or math.inf for visit in visits]

    def _give_up_on_overdue(self, waiting: deque[Visit]) -> None:
        while waiting and (waiting[0].seconds is not None or monotonic() - waiting[0].due > self._patience):
            visit = waiting.popleft()
            if visit.seconds is None:
                self._end(visit, math.inf, keeps_link=False)

    def _begin(self, due: float, request: Request) -> Visit:
        visit = Visit(request, due, self._idle_link() or self._new_link())
        self._selector.register(visit.link, selectors.EVENT_READ, visit)
        self._continue(visit)
        return visit

    def _idle_link(self) -> ssl.SSLSocket | None:
        """Returns the latest connection that the server has not closed."""
        while self._idle:
            link = self._idle.pop()
            try:
                link.recv(1)
            except ssl.SSLWantReadError:
                return link
            except OSError:
                pass
            link.close()
        return None

    def _new_link(self) -> ssl.SSLSocket:
        plain = socket.socket()
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        link = self._tls.wrap_socket(plain, server_hostname=self._entrance.domain, do_handshake_on_connect=False)
        # The lab's network has no delay, so this waits only if the server drops the packet.
        link.settimeout(self._patience)
        # The handshake then fails too.
        with suppress(ConnectionResetError):
            link.connect((self._entrance.address, self._port))
        link.setblocking(False)
        return link

    def _continue(self, visit: Visit) -> None:
        try:
            answer = _exchange(visit)
        except ssl.SSLWantReadError:
            return
        except OSError:
            self._end(visit, math.inf if visit.is_sent else REFUSED, keeps_link=False)
            return
        keeps_link = self._keeps_connections and answer.headers.get("connection") != "close"
        self._end(visit, _seconds_of(visit, answer), keeps_link=keeps_link)

    def _end(self, visit: Visit, seconds: float, *, keeps_link: bool) -> None:
        visit.seconds = seconds
        visit.received.clear()
        self._selector.unregister(visit.link)
        if keeps_link:
            self._idle.append(visit.link)
        else:
            visit.link.close()


def _exchange(visit: Visit) -> Answer:
    """Sends the request and reads its answer. Raises SSLWantReadError where it has to wait, and goes on from there."""
    if not visit.is_sent:
        visit.link.do_handshake()
        visit.link.sendall(visit.request.text)
        visit.is_sent = True
    while not (answer := whole_answer(visit.received)):
        part = visit.link.recv(1 << 16)
        if not part:
            raise ConnectionResetError
        visit.received += part
    return answer


def _seconds_of(visit: Visit, answer: Answer) -> float:
    if answer.status == HTTPStatus.SERVICE_UNAVAILABLE:
        return REFUSED
    if answer.status >= HTTPStatus.INTERNAL_SERVER_ERROR:
        return math.inf
    visit.request.check(answer)
    return monotonic() - visit.due
