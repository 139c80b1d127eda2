"""From where the health gate sends its requests. A TLS server on loopback stands for each load balancer."""

from __future__ import annotations

import asyncio
import json
import socket
import ssl
from types import SimpleNamespace

import pytest

from colonnade.components.local_proxy.api import GATE_HEADER
from colonnade.errors import UserError
from colonnade.observe.https import Answer
from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.steps import https
from colonnade.operations.deploy.gates import gate_route
from colonnade.operations.deploy.gates.gate_route import Balancers, Route
from colonnade.remote.fleet import Fleet
from tests.observe.test_https import server_context
from tests.sites import designed

SITE = designed("guestbook").layout.site
HEAD = b"HTTP/1.1 200 OK\r\nX-Worker: a-1\r\nSet-Cookie: a=b\r\n\r\n"
ASKED = {"X-Worker": "secret:a-1", GATE_HEADER: "secret:a-1"}
PAGES = {
    **dict.fromkeys((b"/large", b"/unfinished"), HEAD + b"x" * 300_000),
}
FROM_HERE = Answer(200, {"from": "here"})


@pytest.fixture
def world(monkeypatch):
    """Runs the real step for a balancer, unless `errors` has an error for it."""
    world = SimpleNamespace(asked=[], said=[], errors={})

    async def ask(remote, step, *arguments):
        world.asked.append(remote.server.name)
        if error := world.errors.get(remote.server.name):
            raise error
        return json.loads(json.dumps(await asyncio.to_thread(step, *json.loads(json.dumps(arguments)))))

    async def get(*arguments, headers):
        return FROM_HERE

    monkeypatch.setattr(gate_route, "ask", ask)
    monkeypatch.setattr(gate_route, "get", get)
    fleet = Fleet({name: SimpleNamespace(server=SITE.by_name[name]) for name in ("lb1", "lb2", "app1")})
    world.route = Route(SITE, "site.test", ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), Balancers(fleet, world.said.append))
    return world


def send(world, tmp_path, monkeypatch, *paths, within=60, rounds=1):
    async def serve(reader, writer):
        path = (await reader.readuntil(b"\r\n\r\n")).split()[1]
        writer.write(PAGES.get(path, b""))
        if path in (b"/unfinished", b"/hangs"):
            await asyncio.gather(reader.read(), return_exceptions=True)
        writer.close()

    async def run():
        async with await asyncio.start_server(serve, "127.0.0.1", 0, ssl=server_context(tmp_path)) as server:
            monkeypatch.setattr(https, "OWN_BALANCER", server.sockets[0].getsockname())
            for _ in range(rounds):
                outcomes = await world.route.send([(path, ASKED) for path in paths], within)
                world.route.change_balancer()
            return outcomes

    return asyncio.run(run())


def test_balancers_take_turns_and_send_back_no_body(world, tmp_path, monkeypatch):
    assert send(world, tmp_path, monkeypatch, "/large", rounds=3) == [Answer(200, {"x-worker": "a-1"})]
    assert (world.asked, world.said) == (["lb1", "lb2", "lb1"], [])


def test_an_answer_that_does_not_end_is_no_answer(world, tmp_path, monkeypatch):
    outcomes = send(world, tmp_path, monkeypatch, "/hangs", "/unfinished", within=0.3)
    assert [type(outcome) for outcome in outcomes] == [TimeoutError, TimeoutError]


def test_a_balancer_sends_equal_requests_two_at_a_time_and_others_at_once(monkeypatch):
    in_flight, seen = [], []

    async def exchange(address, host, path, headers, context):
        in_flight.append(page := (path, headers["x-worker"]))
        seen.append((in_flight.count(page), len(in_flight)))
        await asyncio.sleep(0.01)
        in_flight.remove(page)
        return 200, {}

    monkeypatch.setattr(https, "exchange", exchange)
    requests = [(path, {"x-worker": worker}) for path in ("/", "/more") for worker in "ab"] * 6
    assert https.request_pages("site.test", requests, 60) == [(200, {})] * 24
    assert [max(counts) for counts in zip(*seen, strict=True)] == [2, 8]


def test_a_lost_balancer_is_asked_only_once(world, tmp_path, monkeypatch):
    world.errors["lb1"] = ConnectionResetError()
    assert send(world, tmp_path, monkeypatch, "/large", rounds=3) == [Answer(200, {"x-worker": "a-1"})]
    assert (world.asked, world.said) == (["lb1", "lb2", "lb2", "lb2"], [])


def test_this_computer_asks_if_no_balancer_can(world, tmp_path, monkeypatch):
    world.errors = {name: UserError(name, "failed on the server") for name in ("lb1", "lb2")}
    assert send(world, tmp_path, monkeypatch, "/large", rounds=2) == [FROM_HERE]
    assert world.asked == ["lb1", "lb2"]
    reason = "because lb2 cannot do that: failed on the server"
    assert world.said == [f"the workers are checked from this computer, {reason}"]


def test_a_balancer_that_does_not_listen_says_nothing_about_a_worker(monkeypatch):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        monkeypatch.setattr(https, "OWN_BALANCER", closed.getsockname())
        with pytest.raises(Failed, match="a request to its load balancer has failed"):
            https.request_pages("site.test", [("/", {})], 60)
