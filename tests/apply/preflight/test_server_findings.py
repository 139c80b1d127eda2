"""What a server says of itself, and what is wrong with that."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from colonnade.apply.preflight.server_findings import server_findings
from tests.apply.preflight.servers import ACTUAL, all_healthy, applied, healthy
from tests.sites import design_of, designed

DESIGN = designed("trio")
SITE = DESIGN.layout.site


def findings(**changes: Any) -> list[str]:
    """Of three servers, the first of them with changes."""
    facts = {**all_healthy(SITE), "a": healthy(SITE, "a", **changes)}
    return [f"{f.severity}: {f.server}: {f.problem}; {f.hint}" for f in server_findings(DESIGN, facts)]


def test_healthy_servers_have_none() -> None:
    assert findings() == []


@pytest.mark.parametrize(
    ("changes", "finding"),
    [
        (
            {"system": "Ubuntu 24.04.1 LTS", "actual": replace(ACTUAL, facts=replace(ACTUAL.facts, debian="24.04"))},
            "error: a: runs Ubuntu 24.04.1 LTS: only Debian 13 and 14 are supported; install Debian 13",
        ),
        (
            {"actual": replace(ACTUAL, facts=replace(ACTUAL.facts, machine="i686"))},
            "error: a: has the processor architecture i686; use one of x86_64, aarch64",
        ),
        (
            {"clock": -312.0},
            "error: a: its clock is 312 s behind this computer's; "
            "set it: certificates are not valid before this computer's time",
        ),
        (
            {"free": 6 << 30},
            "warning: a: 6 GB of disk are free under /var/lib; "
            "use a larger disk: packages, logs and metrics can take 7 GB",
        ),
        (
            {"free": 900_000_000},
            "error: a: 858 MB of disk are free under /var/lib; free 1.9 GB for packages, and room for data",
        ),
        (
            {"actual": replace(ACTUAL, facts=replace(ACTUAL.facts, memory=512_000_000))},
            "warning: a: has 488 MB of memory, and its roles can take 2,313 MB, 1,024 MB of it for the cache; "
            "use a larger server, or give it fewer roles",
        ),
        (
            {"networks": {"eth0": ("172.31.5.4/20", "fe80::1/64"), "eth1": ("203.0.113.77/24",)}},
            "error: a: none of its network interfaces has 203.0.113.11; "
            'address = "172.31.5.4", and public = "203.0.113.11"',
        ),
        (
            {"packages": "W: Failed to fetch\nE: Unable to locate package haproxy"},
            "error: a: packages cannot be installed: E: Unable to locate package haproxy; "
            "make `apt-get update` work there",
        ),
        (
            {"ports": {2222: "ssh.service"}, "ssh_port": 2222},
            "error: a: you log in at port 2222, which the firewall would close; port = 2222 in [ssh]",
        ),
        (
            {"ports": {22: "ssh.service", 80: "apache2.service"}},
            "error: a: port 80, which haproxy needs, is held by apache2.service (process 812); "
            "disable it: systemctl disable --now apache2.service",
        ),
        (
            {"ports": {22: "ssh.service", 3306: "mariadb.service"}},
            "warning: a: mariadb.service serves others on port 3306, which the firewall will close; "
            "move it elsewhere if it is still needed",
        ),
        (
            {"services": frozenset({"ufw.service"})},
            "warning: a: ufw.service has rules of its own, in addition to colonnade's; remove them: ufw disable",
        ),
        ({"boot": "b"}, "error: b: it is the same machine as a; give each server one address"),
    ],
)
def test_what_would_not_work_is_one_finding(changes: dict[str, Any], finding: str) -> None:
    assert findings(**changes) == [finding]


def test_where_all_servers_agree_this_computer_is_wrong() -> None:
    facts = {name: replace(own, clock=40.0) for name, own in all_healthy(SITE).items()}
    hints = {finding.hint for finding in server_findings(DESIGN, facts)}
    assert hints == {"set this computer's clock: the servers agree with each other"}


def test_a_virtual_address_outside_of_the_balancers_network() -> None:
    narrow = findings(networks={"eth0": ("203.0.113.11/32",)})
    assert [line.partition(";")[0] for line in narrow] == [
        f"warning: a: the virtual address 203.0.113.{number} is in the network of none of its interfaces"
        for number in (20, 21)
    ]


def test_an_operator_that_would_be_locked_out() -> None:
    design = design_of(replace(SITE, operators=("192.0.2.0/24",)))
    first = next(iter(server_findings(design, all_healthy(SITE))))
    assert first.problem == "you log in from 198.51.100.7, which [ssh] allow does not have"


def test_a_site_that_runs_has_its_own_daemons_and_a_full_disk_is_for_status() -> None:
    ports = {22: "ssh.service", 80: "haproxy.service", 9999: "other.service"}
    assert findings(actual=applied(SITE), ports=ports, free=0) == []
