"""Writes, reads, lists and deletes one small object in an S3 bucket, as backups will."""

from __future__ import annotations

import base64
import hashlib
import hmac
import html
import http.client
import os
import re
import ssl
import time
from typing import TypedDict
from urllib.parse import quote

SECONDS = 10
CONTENT = b"written by colonnade to test this bucket; it can be deleted\n"


class Bucket(TypedDict):
    name: str
    folder: str
    host: str
    port: int
    region: str
    style: str
    access_key: str
    secret_key: str
    cas: str


class Failure(TypedDict):
    step: str
    status: int
    """HTTP's status, or 0 without an answer."""
    reason: str


def try_bucket(bucket: Bucket) -> Failure | None:
    """Returns the first step that fails, or None if all work."""
    key = f"{bucket['folder']}/colonnade-test-{os.urandom(8).hex()}"
    if failure := attempt(bucket, "write", "PUT", key, body=CONTENT):
        return failure
    listing = f"list-type=2&prefix={quote(key, safe='')}"
    failure = attempt(bucket, "read", "GET", key, expected=CONTENT) or attempt(bucket, "list", "GET", "", listing)
    not_deleted = attempt(bucket, "delete", "DELETE", key)
    return failure or not_deleted


def attempt(
    bucket: Bucket, step: str, method: str, key: str, query: str = "", body: bytes = b"", expected: bytes = b""
) -> Failure | None:
    try:
        status, answer = send(bucket, method, key, query, body)
        # S3 asks its clients to repeat these.
        if status >= 500:
            status, answer = send(bucket, method, key, query, body)
    except (OSError, ValueError, http.client.HTTPException) as error:
        return {"step": step, "status": 0, "reason": str(error) or type(error).__name__}
    if status >= 300:
        parts = map(html.unescape, re.findall(r"<(?:Code|Message)>([^<]*)", answer.decode(errors="replace")))
        return {"step": step, "status": status, "reason": ": ".join([str(status), *parts])[:300]}
    if expected and answer != expected:
        return {"step": step, "status": status, "reason": "the object has other content than was written"}
    return None


def send(bucket: Bucket, method: str, key: str, query: str, body: bytes) -> tuple[int, bytes]:
    in_host = bucket["style"] == "host"
    host = f"{bucket['name']}.{bucket['host']}" if in_host else bucket["host"]
    path = quote(f"/{key}" if in_host else f"/{bucket['name']}/{key}")
    # The Host header has no port, as pgBackRest sends it.
    headers = signed(bucket, method, host, path, query, body, time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()))
    connection = http.client.HTTPSConnection(host, bucket["port"], timeout=SECONDS, context=trust(bucket))
    try:
        connection.request(method, f"{path}?{query}" if query else path, body or None, headers)
        answer = connection.getresponse()
        return answer.status, answer.read(1 << 16)
    finally:
        connection.close()


def trust(bucket: Bucket) -> ssl.SSLContext:
    """Not the default context, which refuses certificates that pgBackRest accepts."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(cadata=bucket["cas"].encode("ascii", "ignore").decode())
    context.load_default_certs()
    return context


def signed(bucket: Bucket, method: str, host: str, path: str, query: str, body: bytes, now: str) -> dict[str, str]:
    """Return the request's headers with AWS's signature, version 4."""
    content, scope = hashlib.sha256(body).hexdigest(), f"{now[:8]}/{bucket['region']}/s3/aws4_request"
    headers = {"host": host, "x-amz-content-sha256": content, "x-amz-date": now}
    if body:
        # A bucket with object lock demands this header, and AWS demands that it is signed. Names are signed sorted.
        digest = base64.b64encode(hashlib.md5(body, usedforsecurity=False).digest()).decode()
        headers = {"content-md5": digest, **headers}
    names, lines = ";".join(headers), "".join(f"{name}:{value}\n" for name, value in headers.items())
    request = f"{method}\n{path}\n{query}\n{lines}\n{names}\n{content}"
    text = f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(request.encode()).hexdigest()}"
    key = f"AWS4{bucket['secret_key']}".encode()
    for part in scope.split("/"):
        key = hmac.digest(key, part.encode(), "sha256")
    signature = hmac.digest(key, text.encode(), "sha256").hex()
    access = f"Credential={bucket['access_key']}/{scope}"
    headers["authorization"] = f"AWS4-HMAC-SHA256 {access},SignedHeaders={names},Signature={signature}"
    return headers
