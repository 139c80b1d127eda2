"""Receivers of remote write and of syslog over TLS, on this computer's address in the lab."""

from __future__ import annotations

import socket
import ssl
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import UTC, datetime
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from socketserver import BaseRequestHandler, StreamRequestHandler, ThreadingTCPServer
from threading import Event, Thread

from colonnade.components.tls.leaf import issue
from colonnade.model.layout import Certificate
from colonnade.model.vault import Vault
from colonnade.spec.secrets.generate import create_ca

METRICS_PORT, LOGS_PORT = 9409, 6514


def new_ca() -> Vault:
    return Vault(bytes(32), *create_ca("receivers", datetime.now(UTC)))


def context_of(ca: Vault, name: str, folder: Path) -> ssl.SSLContext:
    leaf = issue(ca, Certificate("receiver", "", "", "root", "root", (name,), name))
    (folder / "receiver.pem").write_text(leaf.certificate + leaf.key)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "receiver.pem")
    return context


@dataclass
class Receivers:
    address: str
    ca: Vault
    context: ssl.SSLContext
    lines: list[str] = field(default_factory=list)
    writes: list[tuple[str, bytes]] = field(default_factory=list)
    """The header Authorization, and the request's protobuf."""
    headers: list[dict[str, str]] = field(default_factory=list)
    refused: list[bytes] = field(default_factory=list)
    """The protobuf of each request that got 429."""
    refusals: int = 0
    """So many requests get 429."""
    connections: list[socket.socket] = field(default_factory=list)
    reading: Event = field(default_factory=Event)
    """Cleared, the receiver of logs hangs."""
    _servers: list[ThreadingTCPServer] = field(default_factory=list)

    def start(self) -> None:
        received = self
        self.reading.set()

        class Syslog(StreamRequestHandler):
            def handle(self) -> None:
                length = b""
                while received.reading.wait() and (byte := self.rfile.read(1)):
                    length += byte
                    if byte == b" ":
                        received.lines.append(self.rfile.read(int(length)).decode(errors="replace"))
                        length = b""

        class RemoteWrite(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                body = uncompressed(self.rfile.read(int(self.headers["Content-Length"])))
                if len(received.refused) < received.refusals:
                    received.refused.append(body)
                    self.send_response_only(429)
                else:
                    received.headers.append({name.lower(): value for name, value in self.headers.items()})
                    received.writes.append((self.headers["Authorization"], body))
                    self.send_response_only(204)
                self.end_headers()

        self._servers = [self._serve(LOGS_PORT, Syslog), self._serve(METRICS_PORT, RemoteWrite)]

    def _serve(self, port: int, handler: type[BaseRequestHandler]) -> ThreadingTCPServer:
        received = self

        class Server(ThreadingTCPServer):
            allow_reuse_address = daemon_threads = True

            def finish_request(self, request, client_address) -> None:
                secure = received.context.wrap_socket(request, server_side=True, do_handshake_on_connect=False)
                received.connections.append(secure)
                with suppress(OSError), secure:
                    secure.do_handshake()
                    super().finish_request(secure, client_address)

        server = Server((self.address, port), handler)
        Thread(target=server.serve_forever, daemon=True).start()
        return server

    def stop(self) -> None:
        while self._servers:
            server = self._servers.pop()
            server.shutdown()
            server.server_close()
        while self.connections:
            with suppress(OSError):
                self.connections.pop().shutdown(socket.SHUT_RDWR)

    def lines_with(self, text: str) -> list[str]:
        return [line for line in self.lines if text in line]


def uncompressed(data: bytes) -> bytes:
    """Snappy's block format: the length, then literals and copies."""
    at, text = next(index for index, byte in enumerate(data) if byte < 128) + 1, bytearray()

    def number(size: int) -> int:
        nonlocal at
        at += size
        return int.from_bytes(data[at - size : at], "little")

    while at < len(data):
        size, kind = divmod(number(1), 4)
        if kind == 0:
            length = (number(size - 59) if size >= 60 else size) + 1
            text += data[at : at + length]
            at += length
            continue
        length, back = (size % 8 + 4, size // 8 * 256 + number(1)) if kind == 1 else (size + 1, number(2 * kind - 2))
        text += (text[-back:][:length] * (length // back + 1))[:length]
    return bytes(text)
