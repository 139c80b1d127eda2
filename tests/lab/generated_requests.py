"""Ordinary and odd requests for the probe app, from a seed."""

from __future__ import annotations

from random import Random

from colonnade.components.shared.timeouts import UNANSWERED
from tests.lab.probing import Request

METHODS = ("GET", "GET", "GET", "HEAD", "OPTIONS", "DELETE", "POST", "POST", "PUT", "PATCH", "PROPFIND", "REPORT")
SEGMENTS = (
    "a",
    "A.b",
    "",
    ".",
    "%2F",
    "%2f",
    "%20",
    "+",
    "%C3%A9",
    "%E9",
    "%25",
    ";v=1",
    "@me",
    "a:b",
    "~",
    "[0]",
    "'",
)
QUERIES = ("", "?a=1&a=2", "?q=%20+%2B", "?a[]=1;b", "?url=http://x/../y?z", "?%E9=%00", "?=&&", "?q=" + "x" * 9000)
REQUEST_HEADERS = (
    ("api_key", "1"),
    ("api.key", "2"),
    ("Api-Key", "3"),
    ("Authorization", "Bearer " + "t" * 7000),
    ("Cookie", "a=" + "c" * 12000 + "; b=2"),
    ("X-Empty", ""),
    ("X-List", '"a, b",  c'),
    ("Range", "bytes=0-9"),
    ("If-None-Match", '"v1"'),
    ("Cache-Control", "no-cache"),
    ("Origin", "https://elsewhere.example"),
)
RESPONSE_HEADERS = (
    ("content-type", "text/html"),
    ("strict-transport-security", "max-age=60; includeSubDomains"),
    ("content-security-policy", "default-src 'self'"),
    ("cache-control", "private, max-age=0"),
    ("etag", '"v1"'),
    ("location", "http://web/next"),
    ("vary", "Cookie"),
    ("x_request_cost", "7"),
    ("x-request-id", "the app's own"),
)
STATUSES = (200, 200, 200, 201, 204, 206, 302, 304, 404, 418, 500, 502, 503)


def generate_request(random: Random) -> Request:
    method = random.choice(METHODS)
    size = random.choice((0, 1, 5000, 40_000, 900_000)) if method not in ("GET", "HEAD", "OPTIONS") else 0
    headers = random.sample(REQUEST_HEADERS, random.randrange(5))
    awaits_continue = bool(size) and random.random() < 0.3
    orders = {
        "status": random.choice(STATUSES),
        "headers": random.sample(RESPONSE_HEADERS, random.randrange(5)),
        "cookies": random.choice((0, 0, 2, 6, 29)),
        "parts": random.choices((1, 2000, 300_000), k=random.randrange(3)),
        "length": random.random() < 0.5,
    }
    target = "/".join(("/probe", *random.choices(SEGMENTS, k=random.randrange(5)))) + random.choice(QUERIES)
    body, is_chunked = random.randbytes(size), random.random() < 0.5
    return Request(method, target, headers, body, is_chunked, orders, awaits_continue=awaits_continue)


def slow_readers() -> list[Request]:
    """Each pauses for longer than a lost server is waited for. The larger responses fill all buffers on their way."""
    return [
        Request(
            orders={"parts": [1_000_000] * megabytes, "length": has_length, "headers": []}, reads_after=UNANSWERED + 3
        )
        for megabytes in (1, 40)
        for has_length in (False, True)
    ]
