"""Servers install security updates in turns."""

from __future__ import annotations

import re
from dataclasses import replace
from itertools import combinations

from colonnade.components.base import NIGHTS
from colonnade.model.design import Design
from colonnade.model.site import Role, Server
from colonnade.onhost.programs.nftables.nat_route import is_routed
from tests.sites import design_of, designed, example, file_of


def nights(design: Design, server: str) -> set[int]:
    return {int(day) for day in re.findall(r'"(\d)";', file_of(design, server, NIGHTS))}


def test_no_failure_domain_shares_a_night_with_another() -> None:
    design = designed("trio")
    turns = [nights(design, name) for name in design.servers]
    assert not any(one & other for one, other in combinations(turns, 2))
    assert set().union(*turns) == set(range(7))


def test_servers_of_one_failure_domain_share_their_nights() -> None:
    site = example("guestbook")
    zones = {server.name: "east" if server.name.endswith("1") else "west" for server in site.servers}
    design = design_of(replace(site, servers=tuple(replace(s, zone=zones[s.name]) for s in site.servers)))
    assert len({(zones[name], *nights(design, name)) for name in design.servers}) == 2
    assert not nights(design, "db1") & nights(design, "db2")


def test_of_more_than_seven_failure_domains_those_with_one_role_have_different_nights() -> None:
    design = designed("guestbook")
    assert len(design.servers) > 7
    for one, other in combinations(design.layout.site.servers, 2):
        if one.roles & other.roles:
            assert not nights(design, one.name) & nights(design, other.name), (one.name, other.name)


def test_a_single_server_installs_every_night() -> None:
    site = example("trio")
    only: Server = site.servers[0]
    alone = replace(site, servers=(only,), vips=tuple(replace(vip, owner=only.name) for vip in site.vips))
    assert nights(design_of(alone), only.name) == set(range(7))


def test_only_load_balancers_hold_systemd_back() -> None:
    design = designed("guestbook")
    holding = {name for name in design.servers if '"systemd";' in file_of(design, name, NIGHTS)}
    assert holding == {server.name for server in design.layout.with_role(Role.LB)}


def test_a_server_notices_that_its_routes_through_a_balancer_are_gone_whatever_other_routes_it_has() -> None:
    header = "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\n"
    connected = "colonnade0\t000012C6\t00000000\t0001\t0\t0\t0\t0000FFFF\n"
    default = "eth0\t00000000\t0100000A\t0003\t0\t0\t0\t00000000\n"
    lower_half = "colonnade0\t00000000\t0B0012C6\t0003\t0\t0\t0\t00000080\n"
    upper_half = "colonnade0\t00000080\t0B0012C6\t0003\t0\t0\t0\t00000080\n"
    by_hand = "colonnade0\t010200C0\t0B0012C6\t0007\t0\t0\t0\tFFFFFFFF\n"
    always = header + connected + default
    assert is_routed("colonnade0", always + lower_half + upper_half)
    assert is_routed("colonnade0", always + lower_half + upper_half + by_hand)
    assert not is_routed("colonnade0", always)
    assert not is_routed("colonnade0", always + lower_half + by_hand)
