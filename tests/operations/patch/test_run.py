"""A whole run on servers in memory: in turn, and no further than the first that is worse afterwards."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable
from contextlib import nullcontext
from dataclasses import dataclass, field
from typing import Any, cast
from unittest.mock import AsyncMock

import pytest

from colonnade.apply import steps
from colonnade.apply.drain import out_of_service
from colonnade.apply.drain.out_of_service import IS_CLOSING
from colonnade.errors import UserError
from colonnade.model.drain import Drain
from colonnade.model.probe import Reading, Status
from colonnade.model.site import Server
from colonnade.observe import detached
from colonnade.observe.status import NO_OUTAGE, SiteStatus, judge
from colonnade.onhost.steps.detached import list_detached
from colonnade.operations.patch import drain, health, patch, read
from colonnade.operations.patch.health import Health
from colonnade.operations.patch.patch import PatchOutcome, take_turns
from colonnade.operations.patch.reboots import Connections
from colonnade.operations.patch.server_updates import ServerUpdates, Update
from colonnade.remote import marks
from colonnade.remote.connection import Remote, Result
from colonnade.remote.fleet import Fleet
from tests.readings import Readings, all_well, lost, spoiled
from tests.sites import designed, example

SITE, DESIGN = example("guestbook"), designed("guestbook")
PENDING = ServerUpdates((Update("openssl", "3.5.1-1", "3.5.4-1"),))
KERNEL = ServerUpdates((Update("linux-image-6.12.57+deb13-amd64", "", "6.12.57-1"),))


@dataclass
class World:
    """What happens to servers, and how they are."""

    readings: Readings = field(default_factory=lambda: all_well(SITE))
    events: list[tuple[str, str]] = field(default_factory=list)
    drained: dict[str, float | None] = field(default_factory=dict)
    """Server: its lease; None for good."""
    begun: set[str] = field(default_factory=set)
    units: tuple[str, ...] = ("nginx.service",)
    detached: list[dict[str, str]] = field(default_factory=list)
    after: dict[str, Callable[[], None]] = field(default_factory=dict)
    """By event and server, as `upgrade app1`: what goes wrong then."""

    def note(self, event: str, server: str) -> None:
        self.events.append((event, server))
        self.after.get(f"{event} {server}", lambda: None)()

    def spoil(self, server: str, component: str) -> Callable[[], None]:
        def spoil() -> None:
            self.readings = spoiled(self.readings, server, component, Status.DOWN, "broken")

        return spoil

    # Below: what stands in for connections.

    @property
    def fleet(self) -> Fleet:
        return Fleet({name: cast(Remote, FakeRemote(server, self)) for name, server in SITE.by_name.items()})

    async def reboot(self, server: Server) -> None:
        self.note("reboot", server.name)

    async def run_probes(
        self, layout: object, fleet: Fleet, names: Iterable[str] | None = None, **_: object
    ) -> Readings:
        return {name: self.readings[name] for name in names or self.readings}

    async def check_status(self, fleet: Fleet) -> SiteStatus:
        outside = tuple(Reading("outside", address, Status.OK) for address in SITE.addresses)
        return judge(SITE, self.readings, outside, NO_OUTAGE)

    async def drain(self, fleet: Fleet, drains: Iterable[Drain], lease: float | None = None) -> None:
        for server in {each.server for each in drains}:
            self.drained[server] = lease
            self.note("drain", server)

    async def undrain(self, fleet: Fleet, drains: Iterable[Drain]) -> None:
        for server in {each.server for each in drains}:
            self.drained.pop(server, None)
            self.note("undrain", server)

    async def ask(self, remote: Remote, step: Any, **request: Any) -> Any:
        if step is list_detached:
            return self.detached
        needs_reboot = any(event == ("upgrade with reboot", remote.server.name) for event in self.events)
        return {"reboot": "an update requires it" if needs_reboot else "", "units": self.units}

    async def write_mark(self, remote: Remote, step: Any, path: str, text: str | None, problem: str) -> None:
        (self.begun.discard if text is None else self.begun.add)(remote.server.name)

    async def follow(self, remote: Remote, on_answer: Callable[[Any], None], _: Any, steps: list[Any], lease) -> None:
        for number, step in enumerate(steps):
            self.note(step["op"] + (" with reboot" if step.get("reboot") else ""), remote.server.name)
            for percent in range(100):
                on_answer({"step": number, "activity": f"{step['op']}: {percent} %"})
            on_answer({"step": number, "ok": True})


@dataclass
class FakeRemote:
    server: Server
    world: World

    async def run(self, words: str, stdin: bytes = b"") -> Result:
        return Result(3 if words == IS_CLOSING else 0, b"", b"")

    require = Remote.require


@pytest.fixture
def world(monkeypatch: pytest.MonkeyPatch) -> World:
    world = World()

    async def idle(*_: object) -> bool:
        return True

    for module in (out_of_service, health, drain, patch):
        monkeypatch.setattr(module, "run_probes", world.run_probes)
    for module in (out_of_service, drain):
        monkeypatch.setattr(module, "drain_servers", world.drain)
    monkeypatch.setattr(drain, "undrain_servers", world.undrain)
    monkeypatch.setattr(out_of_service, "wait_until_idle", idle)
    monkeypatch.setattr(read, "ask", world.ask)
    monkeypatch.setattr(marks, "ask", world.write_mark)
    monkeypatch.setattr(detached, "ask", world.ask)
    monkeypatch.setattr(steps, "follow", world.follow)
    monkeypatch.setattr(out_of_service, "RECOVERY_SECONDS", 0)
    monkeypatch.setattr(health, "HEALTHY_SECONDS", 0)
    return world


def patched(world: World, watch: float = 0, **updates: ServerUpdates) -> PatchOutcome:
    connections = cast(Connections, world)
    checks = Health(DESIGN.layout, connections, world.check_status)
    return asyncio.run(take_turns(DESIGN, checks, updates, watch))


def test_one_server_after_the_other_is_drained_upgraded_restarted_and_back(world: World) -> None:
    assert patched(world, web1=PENDING, app1=PENDING) == PatchOutcome(("app1", "web1"))
    turn = ["drain", "upgrade", "check", "restart", "undrain"]
    assert world.events == [(event, server) for server in ("app1", "web1") for event in turn]
    assert not world.begun


def test_a_new_kernel_needs_a_reboot_and_no_restart(world: World) -> None:
    patched(world, app1=KERNEL)
    assert [event for event, _ in world.events] == ["drain", "upgrade with reboot", "check", "reboot", "undrain"]


def test_what_a_step_reports_every_second_is_logged_once(world: World, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("colonnade.remote.waiting.SAY_EVERY", 0)
    lines, connections = list[str](), cast(Connections, world)
    checks = Health(DESIGN.layout, connections, world.check_status, lambda server, text: lines.append(text))
    asyncio.run(take_turns(DESIGN, checks, {"web1": PENDING}, 0))
    assert [line for line in lines if "%" in line] == ["upgrade: 0 %", "check: 0 %", "restart: 0 %"]


def test_no_reboot_ends_a_detached_command(world: World) -> None:
    backfill = {"name": "backfill", "app": "web", "who": "anna", "state": "running"}
    world.after["upgrade with reboot app1"] = lambda: world.detached.append(backfill)
    late = patched(world, app1=KERNEL).stopped
    assert late and late.drained and "runs the detached command backfill of anna" in late.problem
    assert ("reboot", "app1") not in world.events
    world.events.clear()
    early = patched(world, app2=KERNEL).stopped
    assert early and not early.drained and "exec --stop backfill" in early.detail
    assert world.events == []
    assert patched(world, app2=PENDING) == PatchOutcome(("app2",))


def test_a_server_that_is_current_is_left_in_peace(world: World) -> None:
    assert patched(world, app1=ServerUpdates()) == PatchOutcome()
    assert not world.events


def test_what_is_worse_after_its_update_stays_drained_and_nobody_else_is_touched(world: World) -> None:
    world.after["restart web1"] = world.spoil("web1", "nginx")
    outcome = patched(world, app1=PENDING, web1=PENDING, web2=PENDING, lb1=PENDING)
    assert (outcome.patched, outcome.not_patched) == (("app1",), ("web2", "lb1"))
    assert outcome.stopped
    assert (outcome.stopped.where, outcome.stopped.drained) == ("web1", True)
    assert "nginx.service is down: broken" in outcome.stopped.detail
    assert world.drained == {"web1": None}
    assert world.begun == {"web1"}
    assert {server for _, server in world.events} == {"app1", "web1"}


def test_an_update_that_fails_stops_before_the_restart(world: World) -> None:
    def fail() -> None:
        raise UserError("app1", "packages could not be upgraded")

    world.after["upgrade app1"] = fail
    outcome = patched(world, app1=PENDING, app2=PENDING)
    assert outcome.stopped
    assert outcome.stopped.problem == "packages could not be upgraded"
    assert world.drained == {"app1": None}
    assert ("restart", "app1") not in world.events


@pytest.mark.parametrize(("unit", "stops"), [("nginx.service", True), ("vendor-agent.service", False)])
def test_only_a_unit_of_the_site_that_cannot_restart_stops_the_patch(world: World, unit: str, stops: bool) -> None:
    def fail() -> None:
        raise UserError("web1", f"{unit} could not restart")

    world.units, world.after["restart web1"] = (unit,), fail
    outcome = patched(world, web1=PENDING)
    assert (bool(outcome.stopped), "web1" in world.drained) == (stops, stops)


def test_the_next_run_begins_there_and_gives_it_back(world: World) -> None:
    world.begun, world.drained = {"web1"}, {"web1": None}
    outcome = patched(world, app2=PENDING, web1=ServerUpdates(begun=True))
    assert outcome == PatchOutcome(("web1", "app2"))
    assert not world.begun
    assert not world.drained


def test_a_server_that_must_not_stop_stays_in_rotation(world: World) -> None:
    world.readings = lost(world.readings, "app2")
    outcome = patched(world, app1=PENDING)
    assert outcome.stopped
    assert outcome.stopped.problem == "app1 is the last healthy app server"
    assert not outcome.stopped.drained
    assert not world.drained
    assert not world.begun


def test_one_that_was_worse_stays_drained_while_another_one_is_missing(world: World) -> None:
    world.begun, world.drained = {"app1"}, {"app1": None}
    world.readings = lost(world.readings, "app2")
    outcome = patched(world, app1=ServerUpdates(begun=True))
    assert outcome.stopped
    assert world.drained == {"app1": None}
    assert world.begun == {"app1"}


def test_trouble_that_only_visitors_make_drains_the_server_again(world: World, monkeypatch: pytest.MonkeyPatch) -> None:
    async def alerts(layout: object, fleet: Fleet, within: float) -> tuple[str, ...]:
        return ("ErrorBudgetBurns: many errors",)

    monkeypatch.setattr(health, "critical_alerts", alerts)
    outcome = patched(world, 0.01, app1=PENDING, app2=PENDING)
    assert outcome.stopped
    assert outcome.stopped.detail == "ErrorBudgetBurns: many errors"
    assert world.drained == {"app1": None}


def test_a_server_that_is_needed_by_now_is_not_drained_again(world: World) -> None:
    """Its only neighbour died a moment after it came back."""
    world.after["undrain app1"] = lambda: setattr(world, "readings", lost(world.readings, "app2"))
    outcome = patched(world, app1=PENDING, web1=PENDING)
    assert outcome.stopped
    assert not outcome.stopped.drained
    assert not world.drained


def test_the_drains_of_a_turn_end_by_themselves(world: World) -> None:
    """Should the operator's computer die in the middle of it."""
    leases = []
    world.after["upgrade app1"] = lambda: leases.append(world.drained["app1"])
    patched(world, app1=PENDING)
    assert leases == [drain.LEASE_SECONDS]


@pytest.mark.parametrize("recovers", [True, False])
def test_a_watch_does_not_end_with_a_bad_answer(world: World, monkeypatch: pytest.MonkeyPatch, recovers: bool) -> None:
    looks = []

    async def check_status(fleet: Fleet) -> SiteStatus:
        looks.append(fleet)
        world.readings = all_well(SITE) if recovers and looks[1:] else lost(all_well(SITE), "app1")
        return await world.check_status(fleet)

    monkeypatch.setattr(health, "critical_alerts", AsyncMock(return_value=()))
    monkeypatch.setattr(health, "WATCH_EVERY", 0)
    monkeypatch.setattr(health, "monotonic", lambda: len(looks))
    with nullcontext() if recovers else pytest.raises(UserError, match="less healthy than before"):
        asyncio.run(Health(DESIGN.layout, cast(Connections, world), check_status).watch_site(1))
    assert len(looks) == 2
