"""Signs requests to AWS, and to every S3 server: AWS's signature, version 4."""

from __future__ import annotations

import hashlib
import hmac
import time
from collections.abc import Mapping
from typing import NamedTuple, TypedDict


class Access(TypedDict):
    region: str
    access_key: str
    secret_key: str


class Request(NamedTuple):
    """`path` and `query` are as they are sent: quoted, and the query sorted. Names of headers are in lower case."""

    method: str
    path: str
    query: str
    headers: Mapping[str, str]
    body: bytes | memoryview


def sign(request: Request, service: str, access: Access, now: float) -> dict[str, str]:
    """Returns the request's headers with its date and signature."""
    date = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(now))
    scope = f"{date[:8]}/{access['region']}/{service}/aws4_request"
    headers = dict(sorted({**request.headers, "x-amz-date": date}.items()))
    names, lines = ";".join(headers), "".join(f"{name}:{value}\n" for name, value in headers.items())
    content = hashlib.sha256(request.body).hexdigest()
    canonical = "\n".join((request.method, request.path, request.query, lines, names, content))
    text = f"AWS4-HMAC-SHA256\n{date}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"
    key = f"AWS4{access['secret_key']}".encode()
    for part in scope.split("/"):
        key = hmac.digest(key, part.encode(), "sha256")
    signature = hmac.digest(key, text.encode(), "sha256").hex()
    credential = f"AWS4-HMAC-SHA256 Credential={access['access_key']}/{scope}"
    return {**headers, "authorization": f"{credential}, SignedHeaders={names}, Signature={signature}"}
