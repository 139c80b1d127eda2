"""`sticky` and idle connections, through the real HAProxys and nginx. Server a has three workers of each app."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from itertools import product
from pathlib import Path

import pytest

from colonnade.components.app.workers import port
from colonnade.components.local_proxy.api import GATE_HEADER, SOCKET, gate_password
from colonnade.components.shared.haproxy_admin import admin_command
from colonnade.components.shared.timeouts import SMALL_BODY
from tests.golden.running_server import Answer, RunningServer, running
from tests.golden.test_accepted import root  # noqa: F401
from tests.golden.test_page_cache import is_cached, wait_for_instance, wait_for_versions

pytestmark = pytest.mark.lab

SPEC = """
balance.sticky = true
apps.api = { path = ".", command = "serve", workers = 3, prefix = "/api" }
apps.my_docs = { path = ".", command = "serve", workers = 3, prefix = "/docs", page_cache = true }

[apps.web]
path = "."
command = "serve"
health = "/"
workers = 3
sticky = true
page_cache = true
page_cache_ignore.headers = ["X-Answer"]
limit_requests = true
"""
COOKIE, WORKERS = "colonnade-worker-web", ("a-1.http", "a-2.http", "a-3.http")
PRIVATE = {"X-Answer": "Cache-Control: no-store"}
REQUESTS = {"GET": ("GET", ""), "POST": ("POST", "note"), "upload": ("POST", "x" * (SMALL_BODY + 1))}


@pytest.fixture(scope="module")
def server(root: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[RunningServer]:  # noqa: F811
    with running(root, tmp_path_factory.mktemp("sticky"), SPEC, {}) as started:
        for app in ("web", "my_docs"):
            for worker in WORKERS:
                wait_for_instance(started, worker.replace(".", "b."), "DOWN", app)
        wait_for_versions(started)
        yield started


@dataclass
class Visitor:
    server: RunningServer
    cookie: str = ""
    """The value of the worker's cookie."""
    others: str = "colonnade=a"

    def ask(self, method: str = "GET", body: str = "", headers: dict[str, str] = PRIVATE) -> Answer:
        cookies = f"{self.others}; {COOKIE}={self.cookie}" if self.cookie else self.others
        answer = self.server.ask("/poll", method=method, body=body, headers={**headers, "Cookie": cookies})
        if "set-cookie" in answer.headers:
            self.cookie = answer.headers["set-cookie"].removeprefix(f"{COOKIE}=").partition(";")[0]
        return answer

    def workers(self) -> set[str]:
        """Returns the workers that answer two requests of each kind."""
        return {worker_of(self.server, self.ask(*request)) for request in [*REQUESTS.values()] * 2}


def worker_of(server, answer):
    app = next(app for app in server.design.layout.site.apps if app.name == answer.echo["app"])
    return WORKERS[answer.echo["port"] - port(app, 1)]


@contextmanager
def drained(server, worker):
    assert server.succeeds(admin_command(SOCKET, f"set server app-web/{worker} state drain"))
    yield
    assert server.succeeds(admin_command(SOCKET, f"set server app-web/{worker} state ready"))


@contextmanager
def refusing(server, worker):
    """The worker's port refuses connections, as after a crash."""
    number = port(next(app for app in server.design.layout.site.apps if app.sticky), WORKERS.index(worker) + 1)
    rules = f"table inet crash {{ chain out {{ type filter hook output priority 0; tcp dport {number} reject with tcp reset; }}; }}"  # noqa: E501
    assert server.succeeds(f"echo '{rules}' | nft -f -")
    yield
    assert server.succeeds("nft delete table inet crash")
    wait_for_instance(server, worker, "UP")


@pytest.mark.parametrize("others", ["colonnade=a", "colonnade=a; session=ada"])
def test_visitors_spread_over_the_workers_and_each_stays_with_one(server, others):
    visitors = [Visitor(server, others=others) for _ in range(6)]
    for visitor in visitors:
        visitor.ask()
    assert {visitor.cookie for visitor in visitors} == set(WORKERS)
    for visitor in visitors:
        first = visitor.cookie
        assert visitor.workers() == {first}


def test_the_cookie_is_set_once(server):
    visitor = Visitor(server)
    cookie = visitor.ask().headers["set-cookie"]
    assert cookie == f"{COOKIE}={visitor.cookie}; Path=/; HttpOnly; Secure; SameSite=None"
    assert "set-cookie" not in visitor.ask().headers


@pytest.mark.parametrize("first_request", REQUESTS)
@pytest.mark.parametrize("leaving", [drained, refusing])
def test_a_drained_or_lost_worker_gives_its_visitors_up_for_good(server, leaving, first_request):
    visitor = Visitor(server, WORKERS[1])
    with leaving(server, WORKERS[1]):
        successor = worker_of(server, visitor.ask(*REQUESTS[first_request]))
        assert successor != WORKERS[1]
        assert visitor.workers() == {successor}
    assert visitor.workers() == {successor}


@pytest.mark.parametrize("cookie", ["a-1b.http", "b-1.http", "z-9.http", "%s,x", '"'])
def test_a_cookie_that_names_no_running_worker_is_replaced(server, cookie):
    visitor = Visitor(server, cookie)
    assert visitor.workers() == {visitor.cookie}


def test_visitors_stay_while_all_workers_fail_their_checks(server):
    """As in an overload."""
    assert server.succeeds("touch /run/unhealthy")
    for worker in WORKERS:
        wait_for_instance(server, worker, "DOWN")
    answered = [Visitor(server, worker).workers() for worker in WORKERS]
    assert server.succeeds("rm /run/unhealthy")
    for app, worker in product(("web", "api", "my_docs"), WORKERS):
        wait_for_instance(server, worker, "UP", app)
    assert answered == [{worker} for worker in WORKERS]


def test_the_health_gate_outweighs_the_cookie(server):
    gate = {GATE_HEADER: f"{gate_password(server.design.layout)}:{WORKERS[2]}"}
    assert worker_of(server, Visitor(server, WORKERS[0]).ask(headers=PRIVATE | gate)) == WORKERS[2]


@pytest.mark.parametrize("prefix", ["", "/docs"])
def test_public_pages_are_cached_with_and_without_the_cookie(server, prefix):
    wait_for_versions(server)
    with_cookie = {"Cookie": f"colonnade=a; {COOKIE}={WORKERS[0]}"}
    assert is_cached(server, f"{prefix}/first-visit", headers={"Cookie": "colonnade=a"})
    miss, hit = server.ask(f"{prefix}/later", headers=with_cookie), server.ask(f"{prefix}/later")
    assert hit.body == miss.body
    assert "cookie" not in miss.echo["headers"]
    assert "set-cookie" not in miss.headers | hit.headers


def test_an_app_without_the_key_sets_no_cookie_and_uses_all_workers(server):
    headers = {**PRIVATE, "Cookie": f"colonnade=a; colonnade-worker-api={WORKERS[0]}"}
    answers = [server.ask("/api/a", headers=headers) for _ in range(9)]
    assert {worker_of(server, answer) for answer in answers} == set(WORKERS)
    assert not any("set-cookie" in answer.headers for answer in answers)


@pytest.mark.parametrize("kind", REQUESTS)
def test_no_request_meets_a_worker_that_closes_an_idle_connection(server, kind):
    method, body = REQUESTS[kind]
    headers = {"X-Idle-Timeout": "now"}
    assert {server.ask("/api/a", method=method, body=body, headers=headers).status for _ in range(20)} == {200}
