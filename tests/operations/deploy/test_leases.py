"""Renewals come at any moment of a deploy. Two commands that start one lease's timer together would fail."""

import asyncio

from colonnade.model.drain import Drain
from colonnade.operations.deploy.servers import leases

DRAINS = (Drain("app", "a", "a", "drain", "undrain", "", "is drained"),)


class SlowServers:
    """Notes when each hold begins and ends. Many renewals are due during one hold."""

    def __init__(self):
        self.events, self.third_hold = [], asyncio.Event()

    async def hold_back(self, drains, serving=()):
        if drains:
            self.events.append("begins")
            if self.events.count("begins") == 3:
                self.third_hold.set()
            await asyncio.sleep(0.02)
            self.events.append("ends")


def test_no_renewal_runs_beside_the_first_hold_or_after_the_last(monkeypatch):
    monkeypatch.setattr(leases, "RENEW_EVERY", 0)
    servers = SlowServers()

    async def deploy():
        held = leases.Leases(servers)
        async with held.renewing():
            await held.hold_back("a", DRAINS, ())
            await servers.third_hold.wait()
            assert await held.stop_holding("a") == DRAINS
            servers.events.append("let in")
            await asyncio.sleep(0.05)

    asyncio.run(asyncio.wait_for(deploy(), 30))
    assert servers.events == [*["begins", "ends"] * 3, "let in"]
