"""A virtual address moves twice, among three load balancers."""

from __future__ import annotations

import pytest

from colonnade.components.keepalived import HANDED_OVER
from tests.lab.machines import on
from tests.lab.moved_addresses import SOON, ask, await_holder, connected, holders
from tests.lab.sites import LabSite
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(300)]

BALANCERS = frozenset("abc")


def test_connections_at_two_former_holders_both_go_on(trio: LabSite) -> None:
    address, (first,) = next(iter(trio.await_verdict()["holders"].items()))
    try:
        with connected(trio, address) as at_first:
            second = hand_over(trio, address, first)
            with connected(trio, address) as at_second:
                hand_over(trio, address, second)
                assert [ask(connection) for connection in (at_first, at_second) * 50] == [200] * 100
    finally:
        for balancer in BALANCERS:
            on(trio, balancer, f"rm -f {HANDED_OVER}")
    await_holder(trio, address, first)
    trio.await_verdict()


def hand_over(site: LabSite, address: str, holder: str) -> str:
    """Returns the next holder. Unlike a drain this does not ask clients to reconnect."""
    others = BALANCERS - {holder}
    on(site, holder, f"install -D -m 644 /dev/null {HANDED_OVER}")
    until(lambda: len(holders(site, address, others)) == 1, f"no load balancer took {address}", SOON)
    return holders(site, address, others)[0]
