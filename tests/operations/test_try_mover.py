"""The provider's address visits each load balancer, and never stays where the provider does not send it."""

import asyncio
import json
from dataclasses import replace

import pytest

from colonnade.components.keepalived.api import MOVER, UNFIT, MoverOptions
from colonnade.components.keepalived.probes import read_addresses, read_state
from colonnade.errors import UserError
from colonnade.model.probe import Output, Reading
from colonnade.operations import try_mover
from colonnade.remote.connection import Remote, Result
from tests.apply.fleet import fleet_of
from tests.sites import design_of, example, with_options

TRIO = example("trio")
DESIGN = design_of(with_options(replace(TRIO, vips=TRIO.vips[:1]), MoverOptions(provider="aws")))
VIP = TRIO.vips[0].address


class Balancers:
    """As keepalived chooses: the holder stays until it is drained, and then the first of the others follows."""

    def __init__(self, monkeypatch):
        self.holders, self.drained, self.read_only = ["a"], set(), ""
        self.moves = try_mover.Moves(DESIGN.layout, fleet_of(DESIGN), print)
        for name in ("drain_servers", "undrain_servers", "run_probes"):
            monkeypatch.setattr(try_mover, name, getattr(self, name))
        monkeypatch.setattr(try_mover, "MOVE_SECONDS", 0)
        monkeypatch.setattr(Remote, "run", lambda remote, words: self.run(remote.server.name, words))

    async def drain_servers(self, fleet, drains, lease):
        for drain in drains:
            self.drained.add(drain.server)
            if drain.server == self.holders[-1]:
                self.holders.append(min({*"abc"} - self.drained))

    async def undrain_servers(self, fleet, drains):
        self.drained -= {drain.server for drain in drains}

    async def run(self, name, words):
        if UNFIT in words:
            return Result(int(name in self.drained), b"", b"")
        return Result(0, VIP.encode() if name in self.holders[1:] else b"", b"")

    async def run_probes(self, layout, fleet, names, components):
        return {name: list(self.readings(name)) for name in names}

    def readings(self, name):
        state = {VIP: "403" if name == self.read_only else "here"} if name == self.holders[-1] else {}
        addresses = Output(0, " ".join(["active", *state]))
        yield Reading("keepalived", "keepalived.service", *read_addresses(frozenset({VIP}), addresses))
        yield Reading("keepalived", MOVER, *read_state(Output(0, f"active\n{json.dumps(state)}")))


@pytest.fixture
def site(monkeypatch):
    return Balancers(monkeypatch)


def test_the_address_goes_round_once(site):
    with pytest.raises(UserError, match="no move of the address to a, b, c"):
        asyncio.run(site.moves.require_proven())
    asyncio.run(site.moves.visit_each_balancer())
    assert (site.holders, site.drained) == ([*"abca"], set())


def test_the_address_goes_back_to_where_the_provider_sends_it(site):
    site.read_only = "c"
    with pytest.raises(UserError, match=f"c: {VIP} has not arrived: 403"):
        asyncio.run(site.moves.visit_each_balancer())
    assert (site.holders, site.drained) == ([*"abcb"], set())


def test_a_drained_balancer_stays_drained_and_nothing_moves(site):
    site.drained = {"c"}
    with pytest.raises(UserError, match="c: is drained"):
        asyncio.run(site.moves.visit_each_balancer())
    assert (site.holders, site.drained) == (["a"], {"c"})
