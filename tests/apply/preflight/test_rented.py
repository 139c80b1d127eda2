"""Findings on rented servers: what is as it should be there is none."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest

from colonnade.apply.preflight.connections import connections, connections_to_try, temporary_listeners
from colonnade.apply.preflight.facts import Connection, ServerFacts
from colonnade.apply.preflight.packages import missing_packages
from colonnade.apply.preflight.server_findings import server_findings
from colonnade.components.nftables.nat import UNIT
from colonnade.design import design as make_design
from colonnade.model.design import Design
from colonnade.model.resources import File
from tests.apply.preflight.rented import rented
from tests.apply.preflight.servers import ACTUAL, all_healthy, healthy
from tests.sites import VAULT

TWO_CARDS = {"eth0": ("203.0.113.2/24", "fe80::1/64"), "eth1": ("10.0.0.2/16",)}


@pytest.fixture
def design(tmp_path: Path) -> Design:
    return rented(tmp_path)


def findings(design: Design, **facts: ServerFacts) -> list[str]:
    every = {**all_healthy(design.layout.site), **facts}
    return [f"{f.severity}: {f.server}: {f.problem}; {f.hint}" for f in server_findings(design, every)]


def test_servers_that_get_out_through_the_balancers_cannot_do_so_before_the_first_apply(design: Design) -> None:
    site, error = design.layout.site, "E: Unable to locate package nginx"
    assert findings(design, s1=healthy(site, "s1", packages=error)) == [
        "info: s1: cannot get packages yet: `apply` sets up NAT through the load balancers first; "
    ]
    applied = replace(ACTUAL, manifest={**ACTUAL.manifest, "units": {UNIT: {}}})
    for name, own in (("s1", applied), ("lb1", ACTUAL)):
        (finding,) = findings(design, **{name: healthy(site, name, packages=error, actual=own)})
        assert finding.startswith(f"error: {name}: packages cannot be installed: {error}")


@pytest.mark.parametrize(
    ("own", "of_balancers", "start"),
    [
        ([], [], "error: s1: has no name server"),
        (["2001:db8::53"], ["2001:db8::53", "127.0.0.1"], "error: s1: has no name server"),
        (["192.0.2.53"], [], "info: s1"),
        ([], ["192.0.2.53"], "info: s1"),
    ],
)
def test_a_server_needs_a_name_server_or_the_balancers_do(
    design: Design, own: list[str], of_balancers: list[str], start: str
) -> None:
    """Hetzner sets none on a server without a public address."""
    site = design.layout.site
    design = make_design(site, VAULT, {"lb1": replace(ACTUAL.facts, name_servers=of_balancers)})
    error = "W: Failed to fetch http://mirror.example.com/debian  Temporary failure resolving 'mirror.example.com'"
    actual = replace(ACTUAL, facts=replace(ACTUAL.facts, name_servers=own))
    (finding,) = findings(design, s1=healthy(site, "s1", packages=error, actual=actual))
    assert finding.startswith(start)
    files = {file.path: file for _, file in design.servers["s1"].all(File)}
    lent = files.get("/etc/colonnade/nat/addresses.json")
    assert bool(lent and lent.early and "192.0.2.53" in lent.content) == ("192.0.2.53" in of_balancers)


def test_balancers_look_for_the_packages_of_those_behind_them(design: Design) -> None:
    actual = dict.fromkeys(design.layout.site.by_name, ACTUAL)
    assert {"haproxy", "nginx"} <= set(missing_packages(design, actual, "lb1"))
    assert "keepalived" not in missing_packages(design, actual, "s1")


def test_both_ends_of_the_tunnel_and_of_the_mover_are_tried(design: Design) -> None:
    tried = connections_to_try(design.layout, all_healthy(design.layout.site))
    ends = {(c.source, c.target) for c in tried if (c.protocol, c.port) == ("udp", 4789)}
    private, balancers = ("s1", "s2", "s3"), ("lb1", "lb2")
    assert ends == {pair for s in private for lb in balancers for pair in ((s, lb), (lb, s))}
    assert Connection("lb1", "lb2", "udp", 8406) in tried


def test_visitors_are_tried_at_each_public_address(design: Design) -> None:
    site = design.layout.site
    visitors = [c for c in connections(design.layout) if not c.source]
    assert {(c.target, c.port, c.address) for c in visitors} == {
        (name, port, address) for name in ("lb1", "lb2") for address in site.by_name[name].public for port in (80, 443)
    }
    # It logs in at the public address, not at that of the private network.
    facts = all_healthy(site) | {"lb1": healthy(site, "lb1", is_direct=False, networks=TWO_CARDS)}
    assert set(visitors) <= set(connections_to_try(design.layout, facts))
    listeners = temporary_listeners(site.by_name["lb1"], facts["lb1"], connections(design.layout))
    assert {address for address, _, port in listeners if port == 443} >= {"10.0.0.2", "203.0.113.2"}
    assert {address for address, _, port in listeners if port == 8406} == {"10.0.0.2"}


def test_a_public_address_that_no_card_has(design: Design) -> None:
    site = design.layout.site
    assert findings(design, lb1=healthy(site, "lb1", networks=TWO_CARDS)) == []
    other = {**TWO_CARDS, "eth0": ("203.0.113.7/24",)}
    assert findings(design, lb1=healthy(site, "lb1", networks=other)) == [
        "warning: lb1: none of its network interfaces has its public address 203.0.113.2; "
        'public = "203.0.113.7", unless the provider translates the address'
    ]
