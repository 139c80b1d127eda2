"""A load balancer that is starved of CPU gives its addresses up, but only to one that can serve them."""

from __future__ import annotations

from collections.abc import Iterator
from urllib.parse import urlsplit

import pytest

from colonnade.components.keepalived.latency_watch import SERVICE
from tests.lab.browser import Browser
from tests.lab.machines import on
from tests.lab.sites import LabSite
from tests.lab.slow_daemons import slow
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]
BALANCERS = ("lb1", "lb2")


@pytest.fixture
def site(guestbook: LabSite) -> Iterator[LabSite]:
    """Each load balancer has one address, before and after."""
    reset(guestbook)
    yield guestbook
    reset(guestbook)


def reset(site: LabSite) -> None:
    """A restart ends the ten minutes for which a watcher backs off."""
    for balancer in BALANCERS:
        on(site, balancer, f"systemctl start keepalived && systemctl restart {SERVICE}")
    until(lambda: held(site, "lb1") == held(site, "lb2") == 1, "each load balancer should have one address", 60)
    site.await_verdict()


def held(site: LabSite, balancer: str) -> int:
    addresses = on(site, balancer, "ip -o addr")
    return sum(f" {urlsplit(url).hostname}/" in addresses for url in site.addresses)


def last_message(site: LabSite, balancer: str) -> str:
    return on(site, balancer, f"journalctl -I -t watch-latency -u {SERVICE} -n 1 -o cat")


def test_a_slow_balancer_gives_up_its_address_and_its_clients(site: LabSite) -> None:
    workers = on(site, "lb1", "pgrep -n -u haproxy haproxy")
    with slow(site, "lb1", "haproxy"):
        until(lambda: held(site, "lb2") == 2, "the slow load balancer keeps its address", 60)
        until(lambda: on(site, "lb1", "pgrep -n -u haproxy haproxy") != workers, "HAProxy was not reloaded", 30)
        assert [Browser(site).get(f"{url}healthz")[0] for url in site.addresses] == [200, 200]
        assert "HAProxy is slow" in str(site.status()["reasons"]), last_message(site, "lb1")
    until(lambda: held(site, "lb1") == 1, "the address does not return", 60)


def test_it_takes_its_address_back_when_the_other_turns_slow_too(site: LabSite) -> None:
    with slow(site, "lb1", "haproxy"):
        until(lambda: held(site, "lb2") == 2, "the slow load balancer keeps its address", 60)
        with slow(site, "lb2", "haproxy"):
            until(lambda: "no other load balancer is healthy" in last_message(site, "lb1"), "lb1 stays out", 30)
            assert "giving up" not in last_message(site, "lb2")


def test_it_takes_its_addresses_back_when_nobody_else_does(site: LabSite) -> None:
    on(site, "lb2", "systemctl stop keepalived")
    with slow(site, "lb1", "haproxy"):
        until(lambda: "no other load balancer has taken" in last_message(site, "lb1"), "lb1 stays out", 30)
        until(lambda: held(site, "lb1") == 2, "nobody holds the addresses", 30)
