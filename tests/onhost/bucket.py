"""As much of S3 as the test of a bucket needs, over TLS."""

from __future__ import annotations

import re
import ssl
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread

from tests.lab.backups.storage import write_certificate


@dataclass
class Bucket:
    """It is called `backups`."""

    port: int = 0
    denied: tuple[str, ...] = ()
    """Methods."""
    objects: dict[str, bytes] = field(default_factory=dict)
    methods: list[str] = field(default_factory=list)

    def answer(self, method: str, path: str, headers: Message, body: bytes) -> tuple[int, bytes]:
        self.methods.append(method)
        if unsigned_headers(headers):
            return 403, b"<Error><Code>AccessDenied</Code><Message>HeadersNotSigned</Message></Error>"
        if not path.startswith("/backups/"):
            return 404, b"<Error><Code>NoSuchBucket</Code></Error>"
        if method in self.denied:
            return 403, b"<Error><Code>AccessDenied</Code><Message>Access Denied</Message></Error>"
        if method == "PUT":
            self.objects[path] = body
        elif method == "DELETE":
            del self.objects[path]
        return 200, self.objects.get(path, b"") if method == "GET" else b""


def unsigned_headers(headers: Message) -> set[str]:
    """Return the headers of a request that AWS wants signed, and that its signature leaves out."""
    names = {name.lower() for name in headers}
    required = {name for name in names if name in ("host", "content-md5") or name.startswith("x-amz-")}
    return required - set(re.findall(r"SignedHeaders=([^,]*)", headers["authorization"])[0].split(";"))


@contextmanager
def serving(folder: Path) -> Iterator[Bucket]:
    """On loopback. The certificate of its CA is `storage.pem` in the folder."""
    bucket = Bucket()

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            status, answer = bucket.answer(self.command, self.path, self.headers, body)
            self.send_response(status)
            self.send_header("Content-Length", str(len(answer)))
            self.end_headers()
            self.wfile.write(answer)

        do_PUT = do_DELETE = do_GET

    write_certificate(folder, "127.0.0.1")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "storage.pem", folder / "storage.key")
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.socket, bucket.port = context.wrap_socket(server.socket, server_side=True), server.server_port
        Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield bucket
        server.shutdown()
