"""Connections outlive a reboot, and the site stays locked meanwhile."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Iterable
from contextlib import asynccontextmanager
from dataclasses import dataclass, field, replace
from typing import Any, cast

import pytest

from colonnade.errors import UserError
from colonnade.model.site import Access, Role, Server, Site
from colonnade.operations.patch import reboots
from colonnade.operations.patch.reboots import REBOOT, Connections
from colonnade.remote.connection import Remote, Result
from colonnade.remote.fleet import Fleet
from tests.sites import VAULT, example, without


@dataclass
class Servers:
    """What a server answers to the question for its boot, in turn; nothing while it is away."""

    boots: list[str]
    events: list[str] = field(default_factory=list)
    jumps: list[tuple[str, ...]] = field(default_factory=list)

    @asynccontextmanager
    async def open_fleet(self, servers: Iterable[Server], access: Access) -> AsyncIterator[Fleet]:
        self.jumps.append(tuple(server.name for server in access.via))
        remotes = {server.name: cast(Remote, FakeRemote(server, self)) for server in servers}
        self.events.append(f"connected to {len(remotes)}")
        yield Fleet(remotes)
        self.events.append("disconnected")

    @asynccontextmanager
    async def site_lock(self, *_: object) -> AsyncIterator[None]:
        self.events.append("locked")
        yield
        self.events.append("unlocked")

    @asynccontextmanager
    async def connect(self, server: Server, access: Access) -> AsyncIterator[Any]:
        if not (boot := self.boots.pop(0)):
            raise UserError(server.name, "no answer")
        yield FakeRemote(server, self, boot)


@dataclass
class FakeRemote:
    server: Server
    servers: Servers
    boot: str = ""

    async def run(self, words: str, stdin: bytes = b"") -> Result:
        if words == REBOOT:
            self.servers.events.append("reboot")
        return Result(0, self.boot.encode(), b"")

    require = Remote.require


def rebooted(monkeypatch: pytest.MonkeyPatch, site: Site, name: str, *boots: str) -> Servers:
    servers = Servers(list(boots))
    for function in ("open_fleet", "site_lock", "connect"):
        monkeypatch.setattr(reboots, function, getattr(servers, function))
    monkeypatch.setattr(reboots, "POLL_SECONDS", 0)

    async def reboot() -> None:
        async with Connections(site, VAULT) as own:
            await own.reboot(site.by_name[name])

    asyncio.run(reboot())
    return servers


def test_the_others_are_locked_until_the_server_has_another_boot(monkeypatch: pytest.MonkeyPatch) -> None:
    servers = rebooted(monkeypatch, example("guestbook"), "db1", "one", "one", "", "", "two")
    everybody, others, end = ["connected to 10", "locked"], ["connected to 9", "locked"], ["unlocked", "disconnected"]
    assert servers.events == [*everybody, "reboot", *end, *others, *end, *everybody, *end]
    assert not servers.boots


def test_nobody_is_reached_through_a_balancer_that_reboots(monkeypatch: pytest.MonkeyPatch) -> None:
    site = example("guestbook")
    behind = replace(site, access=replace(site.access, via=site.with_role(Role.LB)))
    assert rebooted(monkeypatch, behind, "lb1", "one", "two").jumps == [("lb1", "lb2"), ("lb2",), ("lb1", "lb2")]


def test_the_only_voter_takes_the_lock_with_it(monkeypatch: pytest.MonkeyPatch) -> None:
    site = without(example("trio"), "b", "c")
    assert rebooted(monkeypatch, site, "a", "one", "two").events.count("locked") == 2


def test_a_server_that_does_not_come_back_is_an_error(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(reboots, "BOOT_SECONDS", -1)
    with pytest.raises(UserError, match="db1: has not booted"):
        rebooted(monkeypatch, example("guestbook"), "db1", "one", "")
