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
from colonnade.operations.deploy import health_gate as module
from colonnade.operations.deploy.health_gate import VISITORS, VISITS, HealthGate, Unhealthy, verdict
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
        (404, "", "no response for worker app1-1: 404"),
        (424, "", "worker app1-1 accepts no connections"),
        (503, "", "no response for worker app1-1: 503"),
    ],
)
def test_only_the_workers_own_good_answer_counts(status: int, by: str, problem: str) -> None:
    assert verdict("app1-1", "/healthz", status, by) == problem


def test_the_workers_of_a_server_have_the_endpoints_names() -> None:
    servers = LAYOUT.with_role(Role.APP)
    gate = HealthGate(LAYOUT, APP, CONTEXT)
    assert gate.names(servers[1], ("1b", "2b")) == ("app2-1b", "app2-2b")


Asked = list[tuple[str, str, str]]
"""Address, path and the header that names the worker."""


def passes(monkeypatch: pytest.MonkeyPatch, statuses: list[int], hold: float = 0.0, front: int = 200) -> Asked:
    """Asks one worker, whose health page answers with these statuses in turn, and the last one for ever; 0 hangs."""
    asked: Asked = []

    async def get(address: str, host: str, path: str, *rest: Any, headers: Mapping[str, str]) -> Answer:
        asked.append((address, path, headers[GATE_HEADER]))
        status = front
        if path == "/healthz":
            status = statuses.pop(0) if len(statuses) > 1 else statuses[0]
        if status == 0:
            raise TimeoutError
        return Answer(status, {GATE_HEADER.lower(): "app1-1"})

    async def broken() -> str:
        return ""

    monkeypatch.setattr(module, "get", get)
    # Each request takes 10 ms, however busy this computer is.
    for timed in (module, waiting):
        monkeypatch.setattr(timed, "monotonic", lambda: len(asked) / 100)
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

    monkeypatch.setattr(module, "get", get)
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

    monkeypatch.setattr(module, "get", get)
    monkeypatch.setattr(module, "BETWEEN", 0.01)
    monkeypatch.setattr(module, "SOON", 0.01)
    gate = HealthGate(LAYOUT, APP, CONTEXT)
    with pytest.raises(Unhealthy, match="keeps exiting"):
        asyncio.run(gate.wait_healthy(("app1-1",), 60, broken))
