"""Addresses that this computer has no route to, as IPv6 at many homes, say nothing about the site."""

from __future__ import annotations

import asyncio
import errno
import socket
from dataclasses import replace
from itertools import islice

import pytest

from colonnade.model.probe import Reading, Status
from colonnade.model.site import Role, Site
from colonnade.observe import external_check, routes
from colonnade.observe.external_check import NO_ROUTE, check_from_outside
from colonnade.observe.routes import alternate_balancers, has_route, routed_addresses
from colonnade.observe.status import judge
from tests.readings import all_well
from tests.sites import VAULT, example


def test_this_computer_reaches_itself() -> None:
    assert has_route("127.0.0.1")


@pytest.mark.parametrize(("number", "expected"), [(errno.ENETUNREACH, False), (errno.EPERM, True)])
def test_only_a_missing_route_counts(monkeypatch: pytest.MonkeyPatch, number: int, expected: bool) -> None:
    def connect(*_: object) -> None:
        raise OSError(number, "refused")

    class Socket(socket.socket):
        pass

    monkeypatch.setattr(Socket, "connect", connect)
    monkeypatch.setattr(socket, "socket", Socket)
    assert has_route("203.0.113.2") is expected


def dual_stack() -> Site:
    """Without a virtual address; each balancer has an address of both families."""
    site = example("guestbook")
    publics = {"lb1": ("203.0.113.2", "2001:db8::2"), "lb2": ("203.0.113.3", "2001:db8::3")}
    return replace(site, vips=(), servers=tuple(replace(s, public=publics.get(s.name, ())) for s in site.servers))


@pytest.fixture
def only_ipv4(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(routes, "has_route", lambda address: ":" not in address)


@pytest.mark.usefixtures("only_ipv4")
def test_an_address_without_a_route_is_no_outage(monkeypatch: pytest.MonkeyPatch) -> None:
    async def answer(address: str, *_: object) -> Reading:
        return Reading("outside", address, Status.OK, "200 in 9 ms")

    monkeypatch.setattr(external_check, "check_address", answer)
    site = dual_stack()
    outside = asyncio.run(check_from_outside(site, VAULT.ca_cert))
    assert {reading.name: reading.text for reading in outside if reading.status is Status.UNKNOWN} == {
        "2001:db8::2": NO_ROUTE,
        "2001:db8::3": NO_ROUTE,
    }
    assert not [reason for reason in judge(site, all_well(site), outside).reasons if "outside" in reason]


def test_a_computer_that_is_offline_asks_all_the_same(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(routes, "has_route", lambda address: False)
    assert routed_addresses(dual_stack()) == dual_stack().addresses


def test_two_addresses_in_a_row_are_of_different_balancers(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(routes, "has_route", lambda address: True)
    site = dual_stack()
    assert list(islice(alternate_balancers(site), 5)) == [
        "203.0.113.2",
        "203.0.113.3",
        "2001:db8::2",
        "2001:db8::3",
        "203.0.113.2",
    ]
    assert {vip.owner for vip in example("guestbook").vips} == {s.name for s in site.with_role(Role.LB)}
