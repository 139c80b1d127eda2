"""HTTPS requests over new connections, as visitors make them. Servers and the operator's computer use this module."""

from __future__ import annotations

import asyncio
import math
import ssl
from collections.abc import Mapping, Sequence

from colonnade.onhost.lib.answers import Failed

REQUEST = "GET {path} HTTP/1.1\r\nHost: {host}\r\nUser-Agent: colonnade\r\nConnection: close\r\n{extra}\r\n"
OWN_BALANCER = ("127.0.0.1", 443)
PIECE = 1 << 16
RETRY_AFTER = "retry-after"
# So many equal requests are in flight at a time.
VISITORS = 2

Head = tuple[int, dict[str, str]]
"""The status of an answer, and its headers with their names in lower case."""


def request_pages(host: str, requests: Sequence[tuple[str, Mapping[str, str]]], seconds: float) -> list[Head | None]:
    """Sends each path with its headers to this server's load balancer, and reads the whole answers.

    Returns for each request its head, or None if the answer has not ended in time. A head has only Retry-After and
    the headers that the request had too. Raises Failed for a failed connection, which says nothing about the app.
    """
    # The request does not leave this server, and an expired certificate is no fault of a release.
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    turns: dict[object, asyncio.Semaphore] = {}

    async def in_turn(path: str, headers: Mapping[str, str]) -> Head:
        async with turns.setdefault((path, *headers.items()), asyncio.Semaphore(VISITORS)):
            return await exchange(OWN_BALANCER, host, path, headers, context)

    async def request(path: str, headers: Mapping[str, str]) -> Head | None:
        """Returns the page's status and some of its headers, or None after a timeout."""
        try:
            status, received = await asyncio.wait_for(in_turn(path, headers), seconds)
        except TimeoutError:
            return None
        except OSError as error:
            raise Failed(f"a request to its load balancer has failed: {error}") from error
        return status, {name: received[name] for name in (*map(str.lower, headers), RETRY_AFTER) if name in received}

    async def request_all() -> list[Head | None]:
        return await asyncio.gather(*(request(path, headers) for path, headers in requests))

    return asyncio.run(request_all())


async def exchange(
    address: tuple[str, int],
    host: str,
    path: str,
    headers: Mapping[str, str],
    context: ssl.SSLContext,
    most: float = math.inf,
) -> Head:
    """Requests a page, and reads its body to the end, or for `most` bytes. Raises OSError if there is no answer."""
    extra = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
    reader, writer = await asyncio.open_connection(*address, ssl=context, server_hostname=host)
    try:
        writer.write(REQUEST.format(path=path, host=host, extra=extra).encode())
        head = await reader.readuntil(b"\r\n\r\n")
        while most > 0 and (piece := await reader.read(PIECE)):
            most -= len(piece)
    except (asyncio.IncompleteReadError, asyncio.LimitOverrunError) as error:
        raise ConnectionError("the connection was closed without an answer") from error
    finally:
        # A polite close would go on receiving the rest of the body.
        writer.transport.abort()
    return _parsed(head.removesuffix(b"\r\n\r\n"))


def _parsed(head: bytes) -> Head:
    """Parses the head of an HTTP response into its status and headers."""
    try:
        first, *lines = head.decode("latin-1").split("\r\n")
        parted = (line.partition(":") for line in lines if line)
        return int(first.split()[1]), {name.lower(): value.strip() for name, _, value in parted}
    except (IndexError, ValueError) as error:
        raise ConnectionError(f"not an HTTP answer: {head[:80]!r}") from error
