"""HTTP arrives as it was sent, in both directions."""

from __future__ import annotations

import gzip
import re
import socket
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from random import Random
from uuid import uuid4

import pytest

from colonnade.model.site import Role
from tests.lab.generated_requests import generate_request, slow_readers
from tests.lab.machines import on
from tests.lab.probing import Request, Response, alone, ask, connect, exchange
from tests.lab.sites import LabSite

pytestmark = [pytest.mark.lab, pytest.mark.timeout(300)]
PAGE = Path(__file__).parents[3] / "docs/http.md"
VARY = ("vary", "Accept-Encoding")
GZIP = [("Accept-Encoding", "gzip")]


def documented(row: str) -> set[str]:
    """The headers that a row of the manual's table names."""
    (line,) = (line for line in PAGE.read_text().splitlines() if line.startswith(f"| {row}"))
    return {name.lower() for name in re.findall(r"`([A-Za-z-]+)`", line)}


def comparable(request: Request, response: Response) -> dict[str, object]:
    of_connection, set_by_app = documented("describe one connection"), dict(request.orders["headers"]).keys()
    of_site = of_connection | documented("replaced in responses") | (documented("added to responses") - set_by_app)
    first, _, rest = response.body.partition(b"\n")
    seen = response.seen if first else {"headers": []}
    not_compared = of_connection | documented("set in requests")
    return {
        "status": response.status,
        "informational": response.informational,
        "response headers": sorted(
            header for header in response.headers if header[0] not in of_site and header != VARY
        ),
        "response bytes": len(rest),
        "request headers": [header for header in seen["headers"] if header[0] not in not_compared],
        **{key: seen.get(key) for key in ("method", "path", "query", "body")},
    }


def test_the_app_and_the_client_get_what_they_get_without_the_site(guestbook: LabSite) -> None:
    random, host = Random(42), guestbook.session.site.domain
    with alone() as address:
        for request in (generate_request(random) for _ in range(120)):
            expected = comparable(request, exchange(socket.create_connection(address), host, request))
            assert comparable(request, ask(guestbook, request)) == expected, request.target[:200]


def test_a_slow_reader_gets_what_it_gets_without_the_site(guestbook: LabSite) -> None:
    requests, host = slow_readers(), guestbook.session.site.domain
    with alone() as address, ThreadPoolExecutor(2 * len(requests)) as pool:
        direct = pool.map(lambda request: exchange(socket.create_connection(address), host, request), requests)
        through_site = pool.map(lambda request: ask(guestbook, request), requests)
        assert list(map(comparable, requests, through_site)) == list(map(comparable, requests, direct))


def test_the_app_sees_the_client_who_cannot_pass_for_another(guestbook: LabSite) -> None:
    forged = ("X-Forwarded-For", "X_Forwarded_For", "X.Real.IP", "X-Forwarded_Proto", "X_Request_ID", "Content_Length")
    peer = connect(guestbook)
    own = peer.getsockname()[0]
    seen = exchange(peer, guestbook.session.site.domain, Request(headers=[(name, "192.0.2.9") for name in forged])).seen
    assert (seen["client"], seen["scheme"]) == (own, "https")
    assert [name for name, value in seen["headers"] if value == "192.0.2.9"] == []


def test_large_headers_pass_over_http2_and_larger_ones_are_logged_with_the_key(guestbook: LabSite) -> None:
    site = guestbook.session.site
    words = ["curl", "-sSi", "--http2", "--cacert", guestbook.ca, "--resolve", f"{site.domain}:443:{site.addresses[0]}"]
    words += ["-H", 'X-Probe: {"cookies": 31}', "-H", "X-Large: " + "y" * 31_000, f"https://{site.domain}/probe"]
    output = subprocess.run(words, capture_output=True, text=True, check=True).stdout
    assert output.startswith("HTTP/2 200") and output.count("set-cookie") == 31 and "y" * 31_000 in output

    assert ask(guestbook, Request(headers=[("X-Large", "y" * 34_000)])).status == 431
    assert ask(guestbook, Request(orders={"cookies": 34})).status == 502
    logs = guestbook.run("logs", "-e", "lab", "--since", "1min").stdout
    assert "request headers are larger than [web] max_headers_kb" in logs
    assert "response headers are larger than [web] max_headers_kb" in logs


@pytest.mark.parametrize("has_length", [False, True])
def test_the_first_bytes_of_a_stream_arrive_before_its_last_are_sent(guestbook: LabSite, has_length: bool) -> None:
    orders = {"parts": [1], "pause": 3, "length": has_length, "headers": [("content-type", "application/json")]}
    response = ask(guestbook, Request(headers=GZIP, orders=orders))
    assert response.arrivals[-1] - response.arrivals[0] > 1.5
    assert response.values("content-encoding") == []


def test_text_is_compressed_unless_it_streams_or_the_app_objects(guestbook: LabSite) -> None:
    def answer(*headers: tuple[str, str], length: bool = True) -> Response:
        orders = {"parts": [5000], "length": length, "headers": [("content-type", "text/html"), *headers]}
        return ask(guestbook, Request(headers=GZIP, orders=orders))

    assert gzip.decompress(answer().body).endswith(b"x" * 5000)
    assert answer(("content-encoding", "br")).values("content-encoding") == ["br"]
    for response in (answer(length=False), answer(("cache-control", "private, no-transform"))):
        assert response.values("content-encoding") == [] and response.body.endswith(b"x" * 5000)


@pytest.mark.parametrize(("method", "crashes"), [("GET", 2), ("PUT", 1)])
def test_a_request_that_crashes_a_worker_is_tried_on_one_more_at_most(
    guestbook: LabSite, method: str, crashes: int
) -> None:
    mark, since = uuid4().hex, time.time()
    assert ask(guestbook, Request(method, orders={"crash": mark})).status == 502
    guestbook.await_verdict()
    command = f"journalctl --namespace='*' -q -u 'colonnade-web@*' --since=@{since - 1:.0f}"
    journals = "".join(on(guestbook, server.name, command) for server in guestbook.session.site.with_role(Role.APP))
    assert journals.count(f"crashing for {mark}") == crashes
