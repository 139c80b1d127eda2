"""shares.lua: how many of an app's requests the primary's server gets. Each app has one worker on each server."""

import re
import socket
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from dataclasses import dataclass
from http.client import HTTPConnection
from time import sleep

import pytest

from colonnade.components.local_proxy.api import GATE_HEADER, gate_password
from tests.lua.members import serve
from tests.lua.proxy import until

pytestmark = pytest.mark.lab
SLOW, FAST = 0.2, 0.002


@dataclass
class Worker:
    """Answers with its server's name. A health check gets its answer at once."""

    server: str
    seconds: float = FAST
    status: int = 200
    listener: socket.socket | None = None

    def answer(self, client):
        is_page = b" /page " in client.recv(4096)
        sleep(self.seconds if is_page else 0)
        status = self.status if is_page else 200
        client.sendall(f"HTTP/1.0 {status} X\r\nContent-Length: {len(self.server)}\r\n\r\n{self.server}".encode())

    def stop(self):
        if self.listener:
            self.listener.shutdown(socket.SHUT_RDWR)
        self.listener = None


@pytest.fixture
def workers(proxy):
    """By app and server. The readiness of b and c is that of a: its port listens on all addresses."""
    started = {}
    for server in "bc":
        proxy.start_relay(server)
    for app in ("web", "api"):
        for server in "abc":
            worker = started[app, server] = Worker(server)
            worker.listener = serve(socket.create_server(proxy.address_of(app, f"{server}-1.http")), worker.answer)
    await_workers(proxy)
    yield started
    for worker in started.values():
        worker.stop()


def lines(proxy):
    """Return the status and the weight of each worker that is not down."""
    rows = (row.split(",") for row in proxy.admin("show stat").splitlines() if re.match(r"app-(web|api),\w-", row))
    return {(row[0], row[1]): (row[17], row[18]) for row in rows if not row[17].startswith("DOWN")}


def await_workers(proxy):
    healthy = {(f"app-{app}", f"{server}-1.http"): ("UP", "100") for app in ("web", "api") for server in "abc"}
    until(lambda: lines(proxy) == healthy, "one worker of each server is up")


def get(proxy, app="web", headers=None):
    with closing(HTTPConnection(app)) as nginx:
        nginx.sock = socket.socket(socket.AF_UNIX)
        nginx.sock.connect(f"{proxy.folder}/run/colonnade-endpoints/{app}.sock")
        nginx.request("GET", "/page", headers=headers or {})
        return nginx.getresponse().read().decode()


def answers(proxy, count, app="web"):
    """One request after another, so that `leastconn` alone gives each server a third."""
    return Counter(get(proxy, app) for _ in range(count))


def share(proxy, app="web"):
    found = re.search(r"<(\d+)>", proxy.admin(f"get var proc.share.{app}"))
    return found and int(found[1])


def load_until(proxy, is_reached):
    """A slow server answers four requests of a round, and half of them count. So five steps take about 25 rounds."""
    with ThreadPoolExecutor(12) as pool:
        for _ in range(200):
            list(pool.map(get, [proxy] * 120))
            if is_reached(share(proxy)):
                return
    pytest.fail(f"the share stays at {share(proxy)} %")


def slow_down(proxy, workers, server, to=75):
    workers["web", server].seconds = SLOW
    load_until(proxy, lambda percent: percent <= to)


def assert_spared(proxy, workers, server):
    """Of 150 requests the server gets 12 on average. More than 30 would be ten standard deviations."""
    slow_down(proxy, workers, server, to=24)
    counts = answers(proxy, 150)
    assert counts.keys() <= set("abc")
    assert counts.pop(server, 0) <= 30 and len(counts) == 2 and min(counts.values()) >= 45, counts


def test_a_slow_primarys_server_gets_fewer_requests_of_that_app_until_it_is_fast_again(proxy, workers):
    assert_spared(proxy, workers, "a")
    assert answers(proxy, 9, "api") == {"a": 3, "b": 3, "c": 3}
    await_workers(proxy)
    gate = {GATE_HEADER: f"{gate_password(proxy.design.layout)}:a-1.http"}
    assert [get(proxy, headers=gate) for _ in range(5)] == ["a"] * 5
    workers["web", "a"].seconds = 0
    workers["web", "b"].seconds = workers["web", "c"].seconds = 0.02
    load_until(proxy, lambda percent: percent == 100)
    assert answers(proxy, 9) == {"a": 3, "b": 3, "c": 3}


@pytest.mark.parametrize(
    ("seconds", "status"),
    [((SLOW, SLOW, SLOW), 200), ((FAST, SLOW, FAST), 200), ((SLOW, 0, 0), 500)],
    ids=["equal", "a replica's server is slow", "the others fail quickly"],
)
def test_the_share_stays_whole(proxy, workers, seconds, status):
    for server, delay in zip("abc", seconds, strict=True):
        workers["web", server].seconds = delay
    workers["web", "b"].status = workers["web", "c"].status = status
    assert (answers(proxy, 45), share(proxy)) == ({"a": 15, "b": 15, "c": 15}, 100)


def test_the_smaller_share_follows_a_failover_and_returns_after_a_reload(proxy, workers):
    slow_down(proxy, workers, "a")
    proxy.members["a"].role, proxy.members["b"].role = "replica", "primary"
    proxy.await_roles()
    until(lambda: get(proxy) and share(proxy) == 100, "the share is whole")
    assert answers(proxy, 9) == {"a": 3, "b": 3, "c": 3}
    workers["web", "a"].seconds = FAST
    assert_spared(proxy, workers, "b")
    proxy.start()
    await_workers(proxy)
    assert answers(proxy, 9) == {"a": 3, "b": 3, "c": 3}
    slow_down(proxy, workers, "b")


def test_drained_and_stopped_workers_get_none_of_the_spared_requests(proxy, workers):
    slow_down(proxy, workers, "a", to=56)
    proxy.admin("set server app-web/b-1.http state drain")
    assert answers(proxy, 30).keys() <= {"a", "c"}
    # No health check has noticed yet.
    workers["web", "c"].stop()
    assert answers(proxy, 5) == {"a": 5}
    proxy.admin("set server app-web/b-1.http state ready")
    proxy.admin("set server app-web/a-1.http state drain")
    assert answers(proxy, 30) == {"b": 30}


def test_no_request_fails_for_workers_that_a_reload_counts_as_healthy(proxy, workers):
    """A site grows, and the workers of b and c do not run yet. Having no requests, they are the least busy."""
    workers["web", "a"].seconds = 0.02
    for server in "bc":
        workers["web", server].stop()
    with ThreadPoolExecutor(6) as pool:
        for _ in range(3):
            requests = [pool.submit(get, proxy) for _ in range(300)]
            proxy.start()
            assert Counter(request.result() for request in requests) == {"a": 300}


def test_the_health_gate_reaches_its_worker_while_no_worker_is_in_rotation(proxy, workers):
    for server in "abc":
        proxy.admin(f"set server app-web/{server}-1.http state drain")
    gate = {GATE_HEADER: f"{gate_password(proxy.design.layout)}:b-1.http"}
    assert [get(proxy, headers=gate) for _ in range(6)] == ["b"] * 6
