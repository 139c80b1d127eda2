"""The client for colonnade's own requests to an S3 bucket. It repeats what S3 asks its clients to repeat."""

from __future__ import annotations

import base64
import hashlib
import html
import http.client
import re
import socket
import ssl
import time
from collections.abc import Mapping
from functools import cache
from urllib.parse import quote

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.aws import Access, Request, sign

# Seconds for one request.
SECONDS = 10
# Seconds in which a request that has failed is sent again, and the first and the longest pause.
PATIENCE = 30.0
FIRST_PAUSE, LONGEST_PAUSE = 0.25, 4.0
# Bytes of an answer that are read. A page of 1,000 versions with the longest keys has 1.5 MB.
LONGEST_ANSWER = 4 << 20


class Bucket(Access):
    name: str
    folder: str
    host: str
    port: int
    style: str
    cas: str


def send(
    bucket: Bucket,
    method: str,
    key: str,
    query: str = "",
    body: bytes | memoryview = b"",
    patience: float = PATIENCE,
    *,
    headers: Mapping[str, str] | None = None,
    seconds: float = SECONDS,
) -> tuple[int, bytes]:
    """Returns the status and the body of the answer. Raises Failed with the reason if there is no answer.

    After 5xx, 429, a timeout or a broken connection, the request is repeated for `patience` seconds.
    """
    deadline, pause = time.monotonic() + patience, FIRST_PAUSE
    while True:
        try:
            status, answer = _send_once(bucket, method, key, query, body, headers, seconds)
        except (OSError, ValueError, http.client.HTTPException) as error:
            if _is_lasting(error) or time.monotonic() + pause > deadline:
                raise Failed(str(error) or type(error).__name__) from error
        else:
            if (status < 500 and status != 429) or time.monotonic() + pause > deadline:
                return status, answer
        time.sleep(pause)
        pause = min(2 * pause, LONGEST_PAUSE)


def describe_refusal(status: int, answer: bytes) -> str:
    """Returns the status with the code and the message of S3's error."""
    parts = map(html.unescape, re.findall(r"<(?:Code|Message)>([^<]*)", answer.decode(errors="replace")))
    return ": ".join([str(status), *parts])[:300]


def _is_lasting(error: Exception) -> bool:
    """Returns whether the error is one of the settings: an unknown host, or a certificate that is not trusted."""
    is_unknown_host = isinstance(error, socket.gaierror) and error.errno == socket.EAI_NONAME
    return is_unknown_host or isinstance(error, ValueError)


def _send_once(
    bucket: Bucket,
    method: str,
    key: str,
    query: str,
    body: bytes | memoryview,
    more: Mapping[str, str] | None,
    seconds: float,
) -> tuple[int, bytes]:
    """Sends one signed request to the bucket, and returns the status and the body."""
    in_host = bucket["style"] == "host"
    host = f"{bucket['name']}.{bucket['host']}" if in_host else bucket["host"]
    path = quote(f"/{key}" if in_host else f"/{bucket['name']}/{key}")
    # The Host header has no port, as pgBackRest sends it.
    headers = signed(bucket, method, host, path, query, body, time.time(), more)
    connection = http.client.HTTPSConnection(host, bucket["port"], timeout=seconds, context=trust(bucket["cas"]))
    try:
        connection.request(method, f"{path}?{query}" if query else path, body or None, headers)
        answer = connection.getresponse()
        return answer.status, answer.read(LONGEST_ANSWER)
    finally:
        connection.close()


@cache
def trust(cas: str) -> ssl.SSLContext:
    """Returns a context for TLS. The default context refuses certificates that pgBackRest accepts."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(cadata=cas.encode("ascii", "ignore").decode())
    context.load_default_certs()
    return context


def signed(
    access: Access,
    method: str,
    host: str,
    path: str,
    query: str,
    body: bytes | memoryview,
    now: float,
    more: Mapping[str, str] | None = None,
) -> dict[str, str]:
    """Returns the headers of a request to S3."""
    headers = {"host": host, "x-amz-content-sha256": hashlib.sha256(body).hexdigest(), **(more or {})}
    if body:
        # A bucket with object lock demands this header, and AWS demands that it is signed.
        headers["content-md5"] = base64.b64encode(hashlib.md5(body, usedforsecurity=False).digest()).decode()
    return sign(Request(method, path, query, headers, body), "s3", access, now)
