"""The benchmark of a real page: its sites, what it accepts as the page, and its arithmetic."""

from __future__ import annotations

import asyncio
import gzip
import math
from collections import Counter
from contextlib import closing, suppress

import pytest
from bench.real_page.arrivals import send_at
from bench.real_page.crowd import REFUSED, Crowd, Request
from bench.real_page.figures import AIMS, Comparison, Turn, Usage, comparison_rows
from bench.real_page.overload import Overload, overload_rows
from bench.real_page.project import add_page_cache, set_memory, write_project
from bench.real_page.visitors import Entrance, require_page

from colonnade.errors import UserError
from colonnade.spec import load
from tests.observe.test_https import server_context
from tests.sites import design_of

PAGE = '<h1>Tasks of user1</h1><td class="title">Review</td><p>the note</p></html>'


@pytest.mark.parametrize("servers", AIMS)
def test_init_writes_its_sites(servers, tmp_path):
    spec = write_project(tmp_path, servers)
    assert 'DJANGO_SETTINGS_MODULE = "colonnade_settings"' in spec.read_text()
    assert not load(spec).site.apps[0].page_cache
    add_page_cache(spec)
    set_memory(spec, "8G")
    site = load(spec).site
    assert {server.memory for server in site.servers} == {8 << 30}
    assert site.apps[0].page_cache
    assert len(design_of(site).servers) == servers
    assert f'ALLOWED_HOSTS = ["{site.domain}"]' in (spec.parent / "tracker/settings.py").read_text()


@pytest.mark.parametrize(
    ("page", "queries", "problem"),
    [
        (PAGE.replace("user1", "user12"), 10, "lacks <h1>Tasks of user1<"),
        (PAGE.replace("the note", "an older note"), 10, "lacks the note"),
        (PAGE.removesuffix("</html>"), 10, "lacks </html>"),
        (PAGE, 9, "made 9 queries"),
    ],
)
def test_only_the_whole_page_of_the_user_counts(page, queries, problem):
    require_page(PAGE, 10, "user1", "the note")
    with pytest.raises(UserError, match=problem):
        require_page(page, queries, "user1", "the note")


def test_the_wait_behind_a_slow_answer_counts_as_latency():
    times = asyncio.run(send_at([lambda: asyncio.sleep(0.02)], [0, 0, 0]))
    assert max(times) >= 0.059


def turn(workers: int, patroni_each_second: int, latency: float, seconds: float = 10) -> Turn:
    """Returns a turn with 100 requests, into which a timer has fallen."""
    used = Counter(workers=workers, patroni=round(seconds * patroni_each_second), others=900_000)
    return Turn([latency] * 100, Usage(seconds, used), Usage(5, Counter(patroni=5 * patroni_each_second)))


def test_a_ratio_leaves_out_the_work_at_rest_and_names_its_error():
    rival = turn(2_000_000, 0, 0.1)
    rounds = [(turn(workers, 150_000, 0.14, 12.5), rival) for workers in (2_200_000, 2_400_000)]
    result = Comparison(3, rounds, rounds, rounds, rounds)
    rows = {row.target.strip(): (row.measured, row.ok) for row in comparison_rows("Django", result)}
    assert rows["processor time for each request"] == ("1.15 times, ± 0.10", False)
    assert rows["the highest rate"] == ("0.80 times, ± 0.00, of 10", False)
    assert rows["p99 at 60% of the rival's rate"] == ("1.40 times, ± 0.00", True)


def test_an_overload_counts_only_pages_in_time_and_ends_with_its_last_slow_request():
    early = [(1, 0.1), (1, math.inf)]
    late = [(10, 2.1), (10, math.inf), (10, REFUSED), (10, REFUSED), (59, 1.5), (62, 1.5), (70, 0.1)]
    site = Overload(1, [*early, *[(10, 1.9)] * 45, *late], lateness=0.3)
    stopped = Overload(1, [*[(10, 0.1)] * 30, *[(20, math.inf)] * 30, (89, math.inf)])
    rows = [(row.measured, row.ok) for row in overload_rows([site, stopped, site])]
    assert rows[1:3] == [("0.90 of that rate", True), ("0.90, 0.60, 0.90", None)]
    assert rows[3:] == [("2.0 %", True), ("2.0 s", True), ("0.3 s", None)]
    assert [row.ok for row in overload_rows([stopped])] == [None, False, None, False, False, None]
    assert [row.ok for row in overload_rows([stopped], has_handshakes=True)] == [None, True, None, False, False, None]


PACKED = gzip.compress(PAGE.encode())
CHUNKS = b"".join(b"%x\r\n%s\r\n" % (len(part), part) for part in (PACKED[:9], PACKED[9:], b""))
ANSWERS = {
    b"/page": b"HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\nTransfer-Encoding: chunked\r\n\r\n" + CHUNKS,
    b"/busy": b"HTTP/1.1 503 Busy\r\nContent-Length: 4\r\n\r\nbusy",
    b"/error": b"HTTP/1.1 500 Error\r\nContent-Length: 0\r\n\r\n",
    b"/half": b"HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nha",
}


@pytest.mark.parametrize(("keeps_connections", "connections"), [(True, 1), (False, 4)])
def test_a_crowd_tells_a_page_from_a_refusal_an_error_and_a_silence(tmp_path, keeps_connections, connections):
    handlers = []
    pages = []

    async def serve(reader, writer):
        handlers.append(asyncio.current_task())
        with suppress(asyncio.IncompleteReadError, OSError), closing(writer):
            while True:
                writer.write(ANSWERS[(await reader.readuntil(b"\r\n\r\n")).split()[1]])

    def visit(port):
        entrance = Entrance("site.test", "127.0.0.1", "")
        with closing(Crowd(entrance, 2, keeps_connections=keeps_connections, port=port)) as crowd:
            requests = [Request(b"GET %s HTTP/1.1\r\n\r\n" % path, pages.append) for path in ANSWERS]
            return [crowd.send([request], [0])[0] for request in requests]

    async def run():
        async with await asyncio.start_server(serve, "127.0.0.1", 0, ssl=server_context(tmp_path)) as server:
            seconds = await asyncio.to_thread(visit, server.sockets[0].getsockname()[1])
            await asyncio.gather(*handlers)
            return seconds

    page, *others = asyncio.run(run())
    assert page < REFUSED
    assert others == [REFUSED, math.inf, math.inf]
    assert [answer.body.decode() for answer in pages] == [PAGE]
    assert len(handlers) == connections
