"""However the block ends, its fault is undone once, unless it was never made."""

from __future__ import annotations

import asyncio
from dataclasses import dataclass, field
from types import SimpleNamespace

import pytest

from colonnade.drill.fault import on_server
from colonnade.drill.fault.inject import FaultRun, Injector, injected_fault
from colonnade.drill.fault.result import GRACE, Injected, NotInjected, Reverted, identity, outlasts
from colonnade.errors import UserError
from colonnade.model.fault import Fault
from colonnade.model.site import Access
from colonnade.remote.fleet import Fleet
from tests import virtual_time

FAULT = Fault("nginx", "stop", "web1", "nginx is stopped", "systemctl stop nginx", "systemctl start nginx")


@dataclass
class Remembering(Injector):
    """Breaks nothing."""

    refuses: bool = False
    fails: bool = False
    slow: float = 0.0
    did: list[str] = field(default_factory=list)

    async def inject(self, fault: Fault, hold: float) -> Injected | NotInjected:
        await asyncio.sleep(self.slow)
        self.did.append("inject")
        if self.fails:
            raise UserError(fault.server, "the connection was lost")
        return NotInjected(fault, "not here") if self.refuses else Injected(fault, 100.0, 100.0 + hold)

    async def revert(self, made: Injected) -> Reverted:
        await asyncio.sleep(self.slow)
        self.did.append(f"undo {made.fault.name}")
        return Reverted(105.0, itself=False)


def breaker(**options: object) -> Remembering:
    return Remembering(Fleet({}), Access(), **options)  # type: ignore[arg-type]


async def held(connection: Remembering, seconds: float = 0.0) -> FaultRun:
    async with injected_fault(connection, FAULT, 5) as fault_run:
        connection.did.append("inside")
        await asyncio.sleep(seconds)
    return fault_run


def test_a_fault_is_in_force_inside_and_undone_after() -> None:
    connection = breaker()
    fault_run = virtual_time.run(held(connection))
    assert connection.did == ["inject", "inside", "undo stop"]
    assert (fault_run.injected, fault_run.reverted) == (Injected(FAULT, 100.0, 105.0), Reverted(105.0, itself=False))


def test_an_error_inside_undoes_it() -> None:
    async def crash(connection: Remembering) -> None:
        async with injected_fault(connection, FAULT, 5):
            raise ZeroDivisionError

    connection = breaker()
    with pytest.raises(ZeroDivisionError):
        virtual_time.run(crash(connection))
    assert connection.did == ["inject", "undo stop"]


def test_what_was_not_made_is_not_undone() -> None:
    connection = breaker(refuses=True)
    fault_run = virtual_time.run(held(connection))
    assert connection.did == ["inject", "inside"]
    assert fault_run.injected == NotInjected(FAULT, "not here")
    assert fault_run.reverted is None


def test_what_may_have_been_made_is_undone() -> None:
    connection = breaker(fails=True)
    with pytest.raises(UserError, match="the connection was lost"):
        virtual_time.run(held(connection))
    assert connection.did == ["inject", "undo stop"]


@pytest.mark.parametrize("after", [0.05, 0.3])
def test_an_interruption_waits_for_the_request_under_way_and_undoes_it(after: float) -> None:
    """While it is being made, and while it is in force."""

    async def interrupted(connection: Remembering) -> None:
        task = asyncio.create_task(held(connection, 60))
        await asyncio.sleep(after)
        task.cancel()
        with pytest.raises(asyncio.CancelledError):
            await task

    connection = breaker(slow=0.15)
    virtual_time.run(interrupted(connection))
    assert [each for each in connection.did if each != "inside"] == ["inject", "undo stop"]


def test_an_interruption_does_not_end_the_undoing() -> None:
    async def interrupted(connection: Remembering) -> None:
        task = asyncio.create_task(held(connection))
        await asyncio.sleep(0.2)
        task.cancel()
        with pytest.raises(asyncio.CancelledError):
            await task

    connection = breaker(slow=0.15)
    virtual_time.run(interrupted(connection))
    assert connection.did[-1] == "undo stop"


def test_a_server_waits_longer_than_the_drill_unless_the_operator_is_cut_off() -> None:
    cut = Fault("base", "cut", "web1", "no packet", "nft", "nft", isolates=True)
    assert (outlasts(FAULT, 5), outlasts(cut, 5)) == (5 + GRACE, 5)


def test_an_id_is_the_same_for_the_same_fault_alone() -> None:
    other = Fault("nginx", "stop", "web1", "nginx is stopped", "systemctl stop nginx2", "")
    assert identity(FAULT) == identity(FAULT) != identity(other)
    assert identity(FAULT).startswith("nginx-stop-")


def test_a_servers_clock_is_read_by_its_fastest_answer(monkeypatch: pytest.MonkeyPatch) -> None:
    """It is 1000 s ahead of ours; its answers took 80, 2 and 30 ms."""

    async def follow(remote, hear, step):
        for line in ((1010.0, None), (1011.0, None), (1012.0, "done")):
            hear(line)

    monkeypatch.setattr(on_server, "follow", follow)
    monkeypatch.setattr(on_server, "time", SimpleNamespace(monotonic=iter((10.08, 11.002, 12.03)).__next__))
    answer = asyncio.run(on_server._ask(None, 60, None))
    assert (answer.result, 1011.5 + answer.offset) == ("done", pytest.approx(11.502))
