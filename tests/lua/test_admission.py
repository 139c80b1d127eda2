"""admission.lua before real granian. Each app has one worker, and most have five slots, of which a page gets four."""

import re
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from time import sleep

import pytest
from websockets.sync.client import unix_connect

from colonnade.components.local_proxy.api import GATE_HEADER, gate_password
from tests.lua.proxy import CONFIG, until
from tests.lua.workers import ONE_SERVER, Visit, begun, running_worker
from tests.lua.workers import packages as packages

pytestmark = pytest.mark.lab
DEFAULT = 'path = ".", wsgi = "pages_app:wsgi", workers = 1'
LIMITED = DEFAULT + ', concurrency = 5, long_requests = ["/poll"]'
SITE = f"""{ONE_SERVER}
apps.shop = {{ {LIMITED}, host = "a.example.com" }}
apps.hasty = {{ {LIMITED}, host = "b.example.com", timeout = 2 }}
apps.plain = {{ {DEFAULT}, host = "c.example.com", timeout = 10, database.connections = 17 }}
apps.brisk = {{ {LIMITED}, host = "e.example.com", timeout = 6 }}
apps.live = {{ {LIMITED.replace("wsgi", "asgi")}, host = "d.example.com" }}
"""


def visits(proxy, path, count, app="shop"):
    return [Visit(proxy, app, path.format(name=f"user-{number}", number=number)) for number in range(count)]


def assert_begun(proxy, pattern, count, app="shop"):
    until(lambda: begun(proxy, pattern) >= count, f"{count} requests have begun")
    assert [Visit(proxy, app, path).status() for path in ("/", "/about", "/users/ann/profile")] == [200] * 3
    assert begun(proxy, pattern) == count


def assert_all_slots_are_free(proxy):
    visits(proxy, "/a?until=never", 5)
    until(lambda: begun(proxy, "/a") == 4, "the page has its slots")


@pytest.mark.parametrize("path", ["/pay", "/orders/{number}/pay", "/users/{name}/pay"])
def test_a_stalled_page_leaves_a_slot_and_loses_no_request(packages, proxy, path):
    with running_worker(proxy, packages, "shop"):
        stalled = visits(proxy, f"{path}?until=go", 30)
        assert_begun(proxy, ".*/pay", 4)
        (proxy.folder / "go").touch()
        assert [visit.status() for visit in stalled] == [200] * 30


def test_a_request_whose_visitor_has_left_is_not_begun(packages, proxy):
    with running_worker(proxy, packages, "shop"):
        running = visits(proxy, "/pay?until=go", 4)
        assert_begun(proxy, "/pay", 4)
        waiting = visits(proxy, "/pay", 10)
        assert_begun(proxy, "/pay", 4)
        last = Visit(proxy, "shop", "/pay")
        for visit in (*waiting, *running[1:]):
            visit.leave()
        # Only after such a wait does the proxy look for the visitor.
        sleep(2)
        assert_begun(proxy, "/pay", 4)
        (proxy.folder / "go").touch()
        assert last.status() == 200
        assert_begun(proxy, "/pay", 5)


def test_requests_that_timed_out_count_until_their_page_answers(packages, proxy):
    with running_worker(proxy, packages, "hasty"):
        first = visits(proxy, "/pay?until=go", 4, "hasty")
        assert [visit.status() for visit in first] == [504] * 4
        statuses = [visit.status() for visit in visits(proxy, "/pay?until=go", 10, "hasty")]
        # A second trial may begin just before the wait of the others ends.
        assert (statuses.count(504), statuses.count(503)) in ((1, 9), (2, 8))
        (proxy.folder / "go").touch()
        assert Visit(proxy, "hasty", "/pay").status() == 200
        before = begun(proxy, "/pay")
        visits(proxy, "/pay?until=never", 4, "hasty")
        until(lambda: begun(proxy, "/pay") == before + 4, "the page has its slots again")


def test_a_hanging_page_gets_one_request_at_a_time_also_if_their_visitors_leave(packages, proxy):
    with running_worker(proxy, packages, "shop"):
        visits(proxy, "/pay?until=never", 4)
        assert_begun(proxy, "/pay", 4)
        trial = Visit(proxy, "shop", "/pay?until=never")
        sleep(2)
        visits(proxy, "/pay?until=never", 10)
        proxy.admin("shutdown sessions server app-shop/a-1")
        assert_begun(proxy, "/pay", 5)
        trial.leave()
        sleep(2)
        assert_begun(proxy, "/pay", 5)


def test_the_proxys_own_504_after_a_long_wait_is_no_answer_of_the_page(packages, proxy):
    with running_worker(proxy, packages, "brisk"):
        visits(proxy, "/pay?until=never", 4, "brisk")
        assert_begun(proxy, "/pay", 4, "brisk")
        sleep(1)
        assert Visit(proxy, "brisk", "/pay?until=never").status() == 504
        visits(proxy, "/pay?until=never", 10, "brisk")
        assert_begun(proxy, "/pay", 6, "brisk")


def test_a_page_heals_as_soon_as_the_workers_in_which_it_hangs_are_drained(packages, proxy):
    with running_worker(proxy, packages, "shop"):
        visits(proxy, "/pay?until=never", 4)
        assert_begun(proxy, "/pay", 4)
        repaired = visits(proxy, "/pay", 10)
        assert_begun(proxy, "/pay", 4)
        # With no worker in rotation, the same worker stands in for its successor.
        proxy.admin("set server app-shop/a-1 state drain")
        assert [visit.status() for visit in repaired] == [200] * 10


def test_no_way_of_ending_keeps_a_slot(packages, proxy):
    with running_worker(proxy, packages, "shop"):
        for path in ("/export?rows=100000&width=1000", "/export?rows=5&end=error", "/export?rows=1&length=9") * 8:
            visit = Visit(proxy, "shop", path)
            until(visit.has_answer, "the answer begins")
            visit.leave()
        for visit in visits(proxy, "/quick", 50):
            visit.leave()
        Visit(proxy, "shop", "/quick").answer()
        visits(proxy, "/crash?until=never", 3)
        assert_begun(proxy, "/crash", 3)
    until(lambda: re.search(r"\napp-shop,a-1,.*,DOWN,", proxy.admin("show stat")), "the worker is down")
    assert Visit(proxy, "shop", "/").status() == 503
    with running_worker(proxy, packages, "shop"):
        # Each comes after what is left of its page in the queue, and clears the page's unanswered requests.
        assert [Visit(proxy, "shop", path).status() for path in ("/export", "/quick", "/crash", "/")] == [200] * 4
        assert_all_slots_are_free(proxy)


def test_long_polls_and_the_health_gate_need_no_slot(packages, proxy):
    with running_worker(proxy, packages, "shop"):
        visits(proxy, "/poll/{number}?until=never", 30)
        assert_begun(proxy, "/poll/.*", 30)
        visits(proxy, "/pay?until=never", 5)
        assert_begun(proxy, "/pay", 4)
        gate = {GATE_HEADER: f"{gate_password(proxy.design.layout)}:a-1"}
        assert Visit(proxy, "shop", "/pay", gate).status() == 200


def test_streams_and_long_polls_of_a_wsgi_app_need_no_key(packages, proxy):
    with running_worker(proxy, packages, "plain"):
        for _ in range(300):
            stream = Visit(proxy, "plain", "/events?rows=1&then=never", {"Accept": "text/event-stream"})
            until(stream.has_answer, "the stream has begun")
        assert_begun(proxy, "/events", 300, "plain")
        polls = visits(proxy, "/poll?until=go", 20, "plain")
        assert_begun(proxy, "/poll", 20, "plain")
        (proxy.folder / "go").touch()
        assert [poll.status() for poll in polls] == [200] * 20


def test_a_refusal_names_the_page_and_what_has_limited_it(packages, proxy):
    with running_worker(proxy, packages, "plain"):
        # These sessions stand in for those that the requests would open. Requests may use 12 connections.
        for _ in range(9):
            assert proxy.session("plain")[1] == ""
        last = visits(proxy, "/users/{name}/pay?until=never", 12, "plain")[-1]
        assert_begun(proxy, ".*/pay", 9, "plain")
        refusal = last.connection.getresponse()
        assert refusal.status == 503
        pattern = r"by=(connections count=9 limit=9|no-answer count=9 limit=6) page=GET /users/\*/pay"
        assert re.fullmatch(pattern, refusal.headers["X-Colonnade-Refusal"])


def test_requests_wait_through_a_stall_and_a_reload(packages, proxy):
    with running_worker(proxy, packages, "shop"):
        stalled = visits(proxy, "/pay?until=go", 20)
        assert_begun(proxy, "/pay", 4)
        proxy.start()
        # Longer than an overload would be tolerated.
        sleep(6)
        (proxy.folder / "go").touch()
        assert [visit.status() for visit in stalled] == [200] * 20
        until(lambda: proxy.processes[0].poll() is not None, "the replaced process has ended")


def test_websockets_and_streams_of_an_asgi_worker_keep_no_slot(packages, proxy):
    path = f"{proxy.folder}/run/colonnade-endpoints/live.sock"
    with running_worker(proxy, packages, "live"), ExitStack() as stack:
        websockets = [stack.enter_context(unix_connect(path, close_timeout=0)) for _ in range(20)]
        # granian's default is 1,024 connections.
        streams = [Visit(proxy, "live", "/stream").connection.getresponse() for _ in range(1100)]
        assert {stream.status for stream in streams} == {200}
        assert Visit(proxy, "live", "/").status() == 200
        for websocket in websockets:
            websocket.send("hello")
            assert websocket.recv(20) == "hello"


def test_threads_that_interrupt_each_other_lose_no_request_and_no_slot(packages, proxy):
    config = Path(f"{proxy.folder}{CONFIG}")
    config.write_text(re.sub(r"nbthread \d+", "nbthread 2\n    tune.lua.forced-yield 20", config.read_text()))
    proxy.start()
    with running_worker(proxy, packages, "shop"), ThreadPoolExecutor(40) as visitors:
        statuses = list(visitors.map(lambda number: Visit(proxy, "shop", f"/n{number % 7}/x").status(), range(2000)))
        assert (statuses.count(200), statuses.count(503)) == (begun(proxy, "/n./x"), 2000 - begun(proxy, "/n./x"))
        assert_all_slots_are_free(proxy)
