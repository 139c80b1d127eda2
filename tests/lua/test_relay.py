"""Requests reach workers without TLS through the relays of their servers, and a stopped worker loses none."""

import csv
import json
import socket
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from http.client import HTTPConnection, RemoteDisconnected
from http.server import BaseHTTPRequestHandler
from threading import Event

import pytest

from colonnade.components.local_proxy.api import GATE_HEADER, NO_WORKER, gate_password
from colonnade.components.local_proxy.relay import WORKER_HEADER
from colonnade.components.shared.timeouts import SMALL_BODY
from tests.golden.running_server import SITE as THREE_SERVERS
from tests.lua.members import serve
from tests.lua.proxy import PATIENCE, until

pytestmark = pytest.mark.lab
SITE = f"""{THREE_SERVERS}
apps.shop = {{ path = ".", command = "serve", host = "a.example.com", workers = 1 }}
apps.paged = {{ path = ".", command = "serve", host = "b.example.com", workers = 1, health = "/health" }}
"""
SERVING = ("a-1.http", "b-1.http", "c-1.http")
LARGE = 30 * SMALL_BODY
# The example of RFC 6455.
KEY, ACCEPT = "dGhlIHNhbXBsZSBub25jZQ==", b"s3pPLMBiTxaQ9kYGzzhZRbK+xOo="


class Workers:
    """An app's workers. Each answers with its name and the request's size and headers, and notes each POST's path."""

    def __init__(self, proxy, app):
        self.proxy, self.app, self.listeners, self.posts = proxy, app, {}, []
        self.released, self.abandoned = Event(), Event()
        self.is_health_slow, self.slow_checks = False, []

    def start(self, name):
        listener = socket.create_server(self.proxy.address_of(self.app, name))
        self.listeners[name] = serve(listener, lambda client: Handler(client, name, self))

    def stop(self, *names):
        for name in names:
            self.listeners.pop(name).shutdown(socket.SHUT_RDWR)

    def rows(self):
        rows = csv.DictReader(self.proxy.admin("show stat").splitlines())
        return {row["svname"]: row for row in rows if row["# pxname"] == f"app-{self.app}" and row["type"] == "2"}

    def await_checks(self):
        def healthy():
            return {name for name, row in self.rows().items() if not row["status"].startswith("DOWN")}

        until(lambda: healthy() == self.listeners.keys(), "the checks have found the running workers")

    def connect(self):
        nginx = HTTPConnection(self.app)
        nginx.sock = self.proxy.connect(f"run/colonnade-endpoints/{self.app}.sock").connection
        return nginx

    def post(self, path="/", size=10, chosen=None, headers=None):
        """The body comes after the headers, as from a visitor."""
        gate = {GATE_HEADER: f"{gate_password(self.proxy.design.layout)}:{chosen}"} if chosen else {}

        def body():
            time.sleep(0.02)
            yield b"x" * size

        with closing(self.connect()) as nginx:
            nginx.request("POST", path, body(), {"Content-Length": size, **gate, **(headers or {})})
            answer = nginx.getresponse()
            return answer.status, json.loads(answer.read()) if answer.status in (200, 425) else {}


class Handler(BaseHTTPRequestHandler):
    """`client_address` is the worker's name, and `server` has all workers."""

    def do_POST(self):
        size = len(self.rfile.read(int(self.headers["Content-Length"])))
        self.server.posts.append(self.path)
        if self.path == "/busy":
            self.server.released.wait(PATIENCE)
        if self.path != "/crash":
            echo = json.dumps({"by": self.client_address, "size": size, **self.headers}).encode()
            self.send_response_only(int(self.headers.get("Status", 200)))
            self.send_header("Content-Length", len(echo))
            self.end_headers()
            self.wfile.write(echo)

    def do_GET(self):
        if self.path == "/health" and self.server.is_health_slow:
            self.server.slow_checks.append(self.client_address)
            self.server.released.wait(3 * PATIENCE)
        if self.path != "/socket":
            self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n")
            return
        self.wfile.write(b"HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: websocket\r\n")
        self.wfile.write(b"Sec-WebSocket-Accept: %s\r\n\r\n" % ACCEPT)
        for line in self.rfile:
            self.wfile.write(line)
        self.server.abandoned.set()


@pytest.fixture(params=["shop", "paged"])
def workers(proxy, request):
    running = Workers(proxy, request.param)
    for server in "bc":
        proxy.start_relay(server)
    for name in SERVING:
        running.start(name)
    running.await_checks()
    yield running
    running.released.set()
    running.stop(*running.listeners)


def test_each_worker_gets_the_request_as_it_was_sent_and_its_answer_is_not_repeated(workers):
    for name in SERVING:
        status, echo = workers.post(chosen=name, headers={WORKER_HEADER: "a-1b.http"})
        assert (status, echo["by"], echo["size"]) == (200, name, 10)
        assert not [header for header in echo if "relay" in header.lower()]
        assert workers.post("/early", chosen=name, headers={"Status": "425"})[0] == 425
        assert workers.post("/unwell", chosen=name, headers={"Status": "503"})[0] == 503
        with pytest.raises(RemoteDisconnected):
            workers.post("/crash", chosen=name)
    assert workers.posts == ["/", "/early", "/unwell", "/crash"] * 3
    answers = [workers.post(size=size) for size in (SMALL_BODY, LARGE) * 15]
    assert {(echo["by"], echo["size"]) for _, echo in answers} == {(n, s) for n in SERVING for s in (SMALL_BODY, LARGE)}
    assert all(int(workers.rows()[name]["reuse"]) for name in SERVING), "each request has cost a handshake"


@pytest.mark.parametrize("workers", ["paged"], indirect=True)
def test_a_slow_health_page_takes_one_thread_of_each_worker(workers):
    def failed_checks():
        return min(int(workers.rows()[name]["chkdown"]) for name in SERVING)

    before, workers.is_health_slow = failed_checks(), True
    until(lambda: failed_checks() > before, "all workers are down")
    time.sleep(3)
    assert sorted(workers.slow_checks) == list(SERVING)
    workers.released.set()
    workers.await_checks()


def test_killed_workers_lose_no_post_while_the_other_worker_is_busy(workers):
    with ThreadPoolExecutor(20) as pool:
        busy = [pool.submit(workers.post, "/busy", chosen="a-1.http") for _ in range(3)]
        until(lambda: len(workers.posts) == 3, "a is busy")
        workers.stop("b-1.http", "c-1.http")
        paths = [f"/{number}" for number in range(3)]
        answers = list(pool.map(workers.post, paths, (0, 10, SMALL_BODY)))
        workers.released.set()
    assert [(status, echo.get("by")) for status, echo in answers] == [(200, "a-1.http")] * 3
    assert sorted(workers.posts[3:]) == paths and {answer.result()[0] for answer in busy} == {200}
    assert sum(int(row["wretr"]) + int(row["wredis"]) for row in workers.rows().values()), "no request was refused"


def test_a_large_body_waits_for_a_killed_worker(workers):
    workers.stop(*SERVING)
    with ThreadPoolExecutor(1) as pool:
        upload = pool.submit(workers.post, size=LARGE)
        time.sleep(2)
        for name in SERVING:
            workers.start(name)
    status, echo = upload.result()
    assert (status, echo["size"], workers.posts) == (200, LARGE, ["/"])


def test_reloads_lose_no_post_and_end_no_websocket(workers, proxy):
    nginx = workers.connect().sock
    gate = f"{GATE_HEADER}: {gate_password(proxy.design.layout)}:b-1.http"
    upgrade = f"Connection: upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Key: {KEY}"
    nginx.sendall(f"GET /socket HTTP/1.1\r\nHost: a\r\n{upgrade}\r\n{gate}\r\n\r\n".encode())
    assert nginx.recv(1000).startswith(b"HTTP/1.1 101")
    with ThreadPoolExecutor(6) as pool:
        for reload in (proxy.start, lambda: proxy.start_relay("b"), lambda: proxy.start_relay("c")):
            reload()
            assert {status for status, _ in pool.map(workers.post, ["/"] * 12, (10, LARGE) * 6)} == {200}
    assert len(workers.posts) == 36
    nginx.sendall(b"still here\n")
    assert nginx.recv(100) == b"still here\n"
    nginx.close()
    assert workers.abandoned.wait(PATIENCE)


def test_without_a_worker_visitors_get_503_and_the_health_gate_its_own_status(workers):
    workers.stop(*SERVING)
    workers.await_checks()
    assert (workers.post()[0], workers.post(chosen="b-1.http")[0]) == (503, NO_WORKER)
