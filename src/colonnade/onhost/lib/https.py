"""Fetches JSON over TLS, with one time limit for the whole request."""

from __future__ import annotations

import encodings.idna  # noqa: F401 - the first connection would load it, from a disk that may hang by then
import json
import socket
import ssl
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from http.client import HTTPConnection, HTTPException
from threading import Timer
from time import monotonic
from typing import Any
from urllib.parse import urlsplit

Json = dict[str, Any]


def trusting(ca: str) -> ssl.SSLContext:
    """Returns a client's context that accepts only the certificates of this authority."""
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.load_verify_locations(ca)
    return tls


def fetch(url: str, seconds: float, tls: ssl.SSLContext, body: str | None = None) -> Json:
    """Returns the JSON of the answer, whatever its status. Raises OSError unless all of it arrives within `seconds`."""
    parts, deadline = urlsplit(url), monotonic() + seconds
    try:
        with closing(HTTPConnection(parts.netloc, timeout=seconds)) as connection:
            connection.connect()
            with connection.sock as plain, ending(plain, deadline):
                # TLS takes over the socket that it gets, and the deadline must be able to end the handshake too.
                connection.sock = tls.wrap_socket(plain.dup(), server_hostname=parts.hostname)
                connection.request("POST" if body else "GET", parts.path, body)
                return dict(json.load(connection.getresponse()))
    except (HTTPException, OSError, ValueError) as error:
        raise OSError(f"{url}: {error if monotonic() < deadline else f'no answer within {seconds} s'}") from error


@contextmanager
def ending(connection: socket.socket, deadline: float) -> Iterator[None]:
    """Ends the connection at the deadline. A socket's own timeout begins anew with each packet."""

    def end() -> None:
        with suppress(OSError):
            connection.shutdown(socket.SHUT_RDWR)

    timer = Timer(deadline - monotonic(), end)
    timer.start()
    try:
        yield
    finally:
        timer.cancel()
        timer.join()
