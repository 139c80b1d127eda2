"""The gate: what it takes for well, and for how long."""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

import pytest

from colonnade.components.local_proxy import GATE_HEADER, gate_password
from colonnade.model.site import Role
from colonnade.observe.https import Answer
from colonnade.onhost.steps.https import VISITORS
from colonnade.operations.deploy.gates import gate_route
from colonnade.operations.deploy.gates import health_gate as module
from colonnade.operations.deploy.gates.gate_replies import VISITS, Reply
from colonnade.operations.deploy.gates.health_gate import HealthGate, Unhealthy
from colonnade.remote import waiting
from tests.sites import designed

LAYOUT = designed("guestbook").layout
APP = LAYOUT.site.apps[0]
CONTEXT = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)


@pytest.mark.parametrize(
    ("status", "by", "problem"),
    [
        (200, "app1-1", ""),
        (302, "app1-1", ""),
        (500, "app1-1", "worker app1-1 answers 500 on /healthz"),
        (200, "app2-1", "worker app1-1 is not in rotation yet"),
        (404, "app2-1", "worker app1-1 is not in rotation yet, and worker app2-1 answers 404 on /healthz"),
        (404, "", "no response for worker app1-1 on /healthz: 404"),
        (424, "", "worker app1-1 accepts no connections"),
        (503, "", "no response for worker app1-1 on /healthz: 503"),
    ],
)
def test_only_the_workers_own_good_answer_counts(status: int, by: str, problem: str) -> None:
    reply = Reply("app1-1", "/healthz", status, by)
    assert ("" if reply.is_healthy(APP) else reply.problem) == problem


def test_the_workers_of_a_server_have_the_endpoints_names() -> None:
    servers = LAYOUT.with_role(Role.APP)
    gate = HealthGate(LAYOUT, APP, CONTEXT)
    assert gate.names(servers[1], ("1b", "2b")) == ("app2-1b", "app2-2b")


Asked = list[tuple[str, str, str]]
"""Address, path and the header that names the worker."""


def passes(monkeypatch: pytest.MonkeyPatch, statuses: list[int], hold: float = 0.0, front: int = 200) -> Asked:
    """Asks one worker, whose health page answers with these statuses in turn, and the last one for ever; 0 hangs."""
    asked: Asked = []
    waited: list[float] = []

    async def get(address: str, host: str, path: str, *rest: Any, headers: Mapping[str, str]) -> Answer:
        asked.append((address, path, headers[GATE_HEADER]))
        status = front
        if path == "/healthz":
            status = statuses.pop(0) if len(statuses) > 1 else statuses[0]
        if status == 0:
            waited.append(3 * (path == "/"))
            raise TimeoutError
        return Answer(status, {GATE_HEADER.lower(): "app1-1"})

    async def broken() -> str:
        return ""

    monkeypatch.setattr(gate_route, "get", get)
    # Each request takes 10 ms, however busy this computer is.
    for timed in (module, waiting):
        monkeypatch.setattr(timed, "monotonic", lambda: len(asked) / 100 + sum(waited))
    monkeypatch.setattr(module, "BETWEEN", 0)
    monkeypatch.setattr(module, "SOON", 0)
    gate = HealthGate(LAYOUT, APP, CONTEXT)

    async def watch() -> None:
        await gate.wait_healthy(("app1-1",), 0.3, broken)
        await gate.stay_healthy(("app1-1",), hold)

    asyncio.run(watch())
    return asked


def test_it_waits_for_the_first_good_answer_over_both_addresses(monkeypatch: pytest.MonkeyPatch) -> None:
    asked = passes(monkeypatch, [0, 503, 200])
    looked = [address for address, path, _ in asked if path == "/healthz"]
    assert looked == ["203.0.113.10", "203.0.113.11", "203.0.113.10"]
    assert {header for *_, header in asked} == {f"{gate_password(LAYOUT)}:app1-1"}


@pytest.mark.parametrize("status", [200, 500])
def test_a_worker_that_is_well_is_warmed_before_it_is_watched(monkeypatch: pytest.MonkeyPatch, status: int) -> None:
    pages = [path for _, path, _ in passes(monkeypatch, [503, 200], hold=0.005, front=status)]
    warming = VISITORS * VISITS
    assert pages[: 2 + warming] == ["/healthz"] * 2 + ["/"] * warming
    assert set(pages[2 + warming :]) == {"/healthz"}


def test_a_page_that_hangs_is_not_asked_for_again(monkeypatch: pytest.MonkeyPatch) -> None:
    pages = [path for _, path, _ in passes(monkeypatch, [200], hold=0.005, front=0)]
    assert pages.count("/") == VISITORS


def test_it_does_not_wait_for_ever(monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(Unhealthy, match=r"does not answer /healthz within 3 s, for 0 s"):
        passes(monkeypatch, [0])


def test_one_lost_answer_is_forgiven_two_are_not(monkeypatch: pytest.MonkeyPatch) -> None:
    passes(monkeypatch, [200, 200, 500, 200], hold=0.2)
    with pytest.raises(Unhealthy, match="answers 500 on /healthz, after it had answered"):
        passes(monkeypatch, [200, 200, 500, 500, 200], hold=0.2)


def test_a_lost_balancer_is_no_unhealthy_release(monkeypatch: pytest.MonkeyPatch) -> None:
    async def get(address: str, *rest: Any, **more: Any) -> Answer:
        if address in ("203.0.113.2", "203.0.113.4"):
            raise ConnectionRefusedError
        return Answer(200, {GATE_HEADER.lower(): "app1-1"})

    monkeypatch.setattr(gate_route, "get", get)
    monkeypatch.setattr(module, "BETWEEN", 0.001)
    publics = {"lb1": ("203.0.113.2", "203.0.113.4"), "lb2": ("203.0.113.3",)}
    servers = tuple(replace(server, public=publics.get(server.name, ())) for server in LAYOUT.site.servers)
    layout = replace(LAYOUT, site=replace(LAYOUT.site, vips=(), servers=servers))
    asyncio.run(HealthGate(layout, APP, CONTEXT).stay_healthy(("app1-1",), 0.05))


def test_the_last_answer_has_to_be_a_good_one(monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(Unhealthy, match="answers 500 on /healthz, after it had answered"):
        passes(monkeypatch, [200, 500], hold=0.005)
    passes(monkeypatch, [200, 500, 200], hold=0.005)


def test_a_worker_that_ends_again_and_again_is_not_waited_for(monkeypatch: pytest.MonkeyPatch) -> None:
    async def broken() -> str:
        return "colonnade-web@1.service keeps exiting"

    async def get(*rest: Any, **more: Any) -> Answer:
        return Answer(503, {})

    monkeypatch.setattr(gate_route, "get", get)
    monkeypatch.setattr(module, "BETWEEN", 0.01)
    monkeypatch.setattr(module, "SOON", 0.01)
    gate = HealthGate(LAYOUT, APP, CONTEXT)
    with pytest.raises(Unhealthy, match="keeps exiting"):
        asyncio.run(gate.wait_healthy(("app1-1",), 60, broken))


HANGS, ANOTHER, CRASHES, STATIC, SLOW = "hangs", "another worker", "crashes", "static file", "takes 20 s"


def judge(monkeypatch, new, live=200, *, judged=True, app=APP):
    """Runs the gate on a healthy worker whose `/` behaves like `new`, or like each of a list in turn.

    Returns the seconds that have passed. `live` is None for a first release.
    """
    pages, seconds = {"app1-1b": new if isinstance(new, list) else [new], "app1-1": [live]}, [0.0]

    def outcome(path, worker, within):
        page = 200 if path == "/healthz" else pages[worker].pop(0) if pages[worker][1:] else pages[worker][0]
        if page == HANGS or (page == SLOW and within < 20):
            return within, TimeoutError()
        others = {
            ANOTHER: Answer(200, {GATE_HEADER.lower(): "app2-1"}),
            CRASHES: Answer(502, {}),
            STATIC: Answer(200, {}),
        }
        own = Answer(200 if page == SLOW else page, {GATE_HEADER.lower(): worker})
        return 20 if page == SLOW else 0.5, others.get(page, own)

    async def send(route, requests, within):
        timed = [outcome(path, headers[GATE_HEADER].partition(":")[2], within) for path, headers in requests]
        seconds[0] += max(taken for taken, _ in timed)
        return [result for _, result in timed]

    monkeypatch.setattr(gate_route.Route, "send", send)
    monkeypatch.setattr(module, "monotonic", lambda: seconds[0])
    monkeypatch.setattr(module, "SOON", 0)
    workers = (("app1-1",) if live else ()) if judged else None
    asyncio.run(HealthGate(LAYOUT, app, CONTEXT).wait_healthy(("app1-1b",), 30, None, workers))
    return seconds[0]


@pytest.mark.parametrize(
    ("new", "live", "problem"),
    [
        (HANGS, 200, "worker app1-1b does not answer / within 60 s, and the live release answers"),
        (HANGS, SLOW, "worker app1-1b does not answer / within 60 s, and the live release answers"),
        (HANGS, None, "worker app1-1b does not answer / within 60 s"),
        (HANGS, ANOTHER, "worker app1-1b does not answer / within 60 s"),
        (CRASHES, 200, "no response for worker app1-1b on /: 502, and the live release does not"),
        (ANOTHER, 500, "worker app1-1b is not in rotation yet"),
        (500, 200, "worker app1-1b answers 500 on /, and the live release does not"),
        (500, HANGS, "worker app1-1b answers 500 on /"),
    ],
)
def test_a_page_without_a_good_answer_fails_the_release(monkeypatch, new, live, problem):
    with pytest.raises(Unhealthy) as caught:
        judge(monkeypatch, new, live)
    assert str(caught.value) == problem


@pytest.mark.parametrize(
    ("new", "live"),
    [(SLOW, 200), (STATIC, 200), (404, 200), ([*[ANOTHER] * 20, 200], 200), (HANGS, HANGS), (HANGS, 500), (500, 500)],
)
def test_a_page_passes_if_it_answers_in_the_end_or_fails_in_the_live_release_too(monkeypatch, new, live):
    assert judge(monkeypatch, new, live) <= 1 + 2 * APP.timeout


def test_a_slow_page_is_waited_for_once_and_by_a_rollback_only_briefly(monkeypatch):
    assert judge(monkeypatch, SLOW) == 20.5
    assert judge(monkeypatch, HANGS, judged=False) == 3.5


def test_an_app_without_a_health_page_needs_no_front_page_unless_the_live_release_has_one(monkeypatch):
    app = replace(APP, health="/", has_health_page=False)
    for live in (None, 404):
        judge(monkeypatch, 404, live, app=app)
    with pytest.raises(Unhealthy, match="answers 404 on /, and the live release does not"):
        judge(monkeypatch, 404, 200, app=app)
