"""Virtual addresses that a provider's API moves: the lab's router ignores ARP, and routes them as the API says."""

from __future__ import annotations

import json
import urllib.request
from collections.abc import Iterator
from time import sleep
from typing import Any

import pytest

from colonnade.components.shared.timeouts import PAUSE
from colonnade.model.site import Role
from tests.lab.conftest import standing
from tests.lab.machines import lost, on, stop_for
from tests.lab.moved_addresses import asked_throughout, pause_server
from tests.lab.outage import asked
from tests.lab.sites import LabSite, copied
from tests.lab.test_networks import configure
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1500)]


@pytest.fixture(scope="module")
def moved(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LabSite]:
    site = copied("guestbook", tmp_path_factory.mktemp("moved"))
    configure(site, 'vip = "203.0.113.10"\nmover = "digitalocean"')
    with standing(site):
        yield site


def provider(site: LabSite, **settings: Any) -> dict[str, Any]:
    """What its API was asked; the settings count from now on."""
    request = urllib.request.Request(f"http://{site.network.provider}/lab", json.dumps(settings).encode())
    with urllib.request.urlopen(request, timeout=10) as answer:
        content: dict[str, Any] = json.load(answer)
        return content


def holder(site: LabSite) -> tuple[str, str]:
    """Who has the address, and who stands by."""
    ((_, (name,)),) = site.await_verdict()["holders"].items()
    (other,) = {"lb1", "lb2"} - {name}
    return name, other


def target(site: LabSite) -> str:
    """The balancer to which the provider sends the address."""
    (number,) = provider(site)["targets"].values()
    return ("lb1", "lb2")[number - 1]


def mover_line(site: LabSite) -> dict[str, Any]:
    lines = json.loads(site.run("check", "--live", "-e", "lab", "-o", "json", check=False).stdout)["live"]
    return next(line for line in lines if line["name"] == "mover")


def test_going_live_moves_the_address_to_each_balancer_and_back_from_one_that_may_only_read(moved: LabSite) -> None:
    holders, targets = moved.await_verdict()["holders"], provider(moved)["targets"]
    assert "drain -e lab --test-mover" in mover_line(moved)["hint"]
    provider(moved, read_only=1 if 2 in targets.values() else 2)
    try:
        refused = moved.run("drain", "--test-mover", "--yes", "-e", "lab", check=False)
    finally:
        provider(moved, read_only=None)
    assert refused.returncode == 1 and "answers 403" in refused.stderr, refused.stderr
    assert (moved.await_verdict()["holders"], provider(moved)["targets"]) == (holders, targets)
    before = moves(moved)
    moved.run("drain", "--test-mover", "--yes", "-e", "lab")
    assert moves(moved) - before == len(moved.session.site.with_role(Role.LB))
    assert moved.await_verdict()["holders"] == holders
    assert mover_line(moved)["ok"]


def test_a_pause_of_the_balancer_or_of_its_daemons_moves_no_address(moved: LabSite) -> None:
    name, other = holder(moved)
    before = moves(moved)
    with asked_throughout(moved, moved.network.vip(0, public=True)):
        pause_server(moved, name)
        for unit in ("haproxy", "keepalived"):
            stop_for(moved, name, unit, PAUSE)
    assert (holder(moved), moves(moved)) == ((name, other), before)


def test_a_lost_balancer_is_replaced_however_long_the_provider_takes(moved: LabSite) -> None:
    """Also by a mover that has just died."""
    name, other = holder(moved)
    assert target(moved) == name
    provider(moved, delay=4)
    on(moved, other, "systemctl kill -s KILL colonnade-mover")
    with asked(moved, moved.network.vip(0, public=True)) as answers, lost(moved, name):
        answers.await_gap(5)
        assert target(moved) == other
    provider(moved, delay=0)
    # It does not take the address back.
    assert holder(moved) == (other, name)


@pytest.mark.parametrize("answer", [0, 429])
def test_a_provider_that_fails_is_asked_until_it_does_it(moved: LabSite, answer: int) -> None:
    name, _ = holder(moved)
    provider(moved, answer=answer)
    try:
        with asked(moved, moved.network.vip(0, public=True)) as answers, lost(moved, name):
            sleep(10)
            states = [service["text"] for service in services(moved) if service["name"] == "colonnade-mover.service"]
            assert any("timed out" in text or f"answers {answer}" in text for text in states), states
            provider(moved, answer=None)
            answers.await_gap(8)
    finally:
        provider(moved, answer=None)


def services(site: LabSite) -> list[dict[str, Any]]:
    return [reading for readings in site.status()["servers"].values() for reading in readings]


def test_balancers_that_do_not_hear_each_other_do_not_pull_at_the_address(moved: LabSite) -> None:
    holder(moved)
    addresses = {name: moved.address_of(name) for name in ("lb1", "lb2")}
    cut = "nft -f - <<< 'table inet deaf { chain input { type filter hook input priority -310; ip saddr %s drop; }; }'"
    with asked(moved, moved.network.vip(0, public=True)):
        try:
            on(moved, "lb1", f'bash -c "{cut % addresses["lb2"]}"')
            on(moved, "lb2", f'bash -c "{cut % addresses["lb1"]}"')
            until(lambda: [len(names) for names in moved.status()["holders"].values()] == [2], "one holder", 60)
            sleep(25)
            before = moves(moved)
            sleep(25)
            assert moves(moved) == before
        finally:
            for name in addresses:
                on(moved, name, "nft delete table inet deaf")
        name, _ = holder(moved)
        until(lambda: target(moved) == name, "the address stays with the wrong balancer", 60)


def test_a_change_by_hand_is_corrected(moved: LabSite) -> None:
    name, _ = holder(moved)
    wrong = 2 if name == "lb1" else 1
    body = json.dumps({"type": "assign", "droplet_id": wrong}).encode()
    url = f"http://{moved.network.provider}/v2/reserved_ips/{moved.network.vip(0, public=True)}/actions"
    urllib.request.urlopen(urllib.request.Request(url, body), timeout=10).close()
    until(lambda: target(moved) != name, "the address was not moved", 5)
    until(lambda: target(moved) == name, "the address stays with the wrong balancer", 60)


def moves(site: LabSite) -> int:
    return sum(call.endswith("/actions") for call in provider(site)["calls"])
