"""What holds for every fault of every component of every example."""

from __future__ import annotations

import re
import subprocess
from collections import Counter
from dataclasses import replace
from functools import cache

import pytest

from colonnade.components.app.api import process_units
from colonnade.components.base import network_faults
from colonnade.components.shared.postgres.options import PatroniOptions
from colonnade.drill.fault.available import available_faults, pauses, power_cuts, reboots
from colonnade.drill.fault.result import identity
from colonnade.model.fault import Fault
from colonnade.model.resources import Unit
from colonnade.model.site import Role
from tests.sites import NAMES, ROOT, design_of, designed, example, with_options

ROW = re.compile(r"^\| (?P<components>[a-z, ]+) \| (?P<faults>(?:`[a-z-]+` ?)+) \|", re.M)
EVERY = "every daemon"
UNITS = re.compile(r"[\w@.-]+\.service")
# Made by the fault itself.
OWN = {"colonnade-drill-fill.service"}

each_example = pytest.mark.parametrize("name", NAMES)


@cache
def faults(name: str) -> tuple[Fault, ...]:
    design = designed(name)
    servers = design.layout.site.servers
    return (*available_faults(design.layout), *reboots(servers), *power_cuts(servers), *pauses(servers))


def of(name: str, component: str, fault: str) -> list[Fault]:
    return [each for each in faults(name) if (each.component, each.name) == (component, fault)]


@cache
def documented() -> frozenset[tuple[str, str]]:
    rows = list(ROW.finditer((ROOT / "docs/contributing/drill-faults.md").read_text()))
    return frozenset(
        (component, fault)
        for row in rows
        for component in row["components"].split(", ")
        for fault in re.findall(r"`([a-z-]+)`", row["faults"])
    )


def test_what_is_offered_is_documented_and_nothing_else() -> None:
    offered = {(fault.component, fault.name) for name in NAMES for fault in faults(name)}
    common = {(component, fault) for component, fault in offered if (EVERY, fault) in documented()}
    assert offered - common <= documented()
    assert {component_fault for component_fault in documented() if component_fault[0] != EVERY} <= offered
    assert {fault for component, fault in documented() if component == EVERY} == {"kill", "freeze", "stop"}


@each_example
def test_no_two_faults_of_a_server_are_the_same(name: str) -> None:
    ids = Counter((fault.server, identity(fault)) for fault in faults(name))
    assert [each for each, count in ids.items() if count > 1] == []
    texts = Counter((fault.server, fault.component, fault.name, fault.text) for fault in faults(name))
    assert [each for each, count in texts.items() if count > 1] == []


@each_example
def test_ids_fit_into_the_name_of_a_unit(name: str) -> None:
    assert [fault for fault in faults(name) if not re.fullmatch(r"[a-z0-9-]{1,80}", identity(fault))] == []


@each_example
def test_every_fault_can_be_undone_and_is_words_that_a_shell_understands(name: str) -> None:
    commands = {command for fault in faults(name) for command in (fault.inject, fault.undo, fault.needs)}
    assert all(command.strip() for command in commands)
    for command in sorted(commands):
        done = subprocess.run(["sh", "-n", "-c", command], capture_output=True, text=True)
        assert done.returncode == 0, f"{done.stderr}\n{command}"


@each_example
def test_a_fault_is_offered_only_where_its_daemon_is(name: str) -> None:
    for fault in available_faults(designed(name).layout):
        units = set(UNITS.findall(fault.inject + fault.needs)) - OWN
        there = {unit.name for _, unit in designed(name).servers[fault.server].all(Unit)}
        there |= {unit for app in designed(name).layout.site.apps for unit in process_units(app)}
        assert units <= there, (fault.server, fault.component, fault.name)


@each_example
def test_every_daemon_that_serves_can_be_killed_frozen_and_stopped(name: str) -> None:
    for server, design in designed(name).servers.items():
        own = {(fault.component, fault.name) for fault in faults(name) if fault.server == server}
        for component, resources in design.components:
            # The units of these run once, only take notes, or only watch sessions.
            serve_nobody = ("ballast", "base", "databases", "events", "nftables", "reserved_blocks", "statements")
            if component not in serve_nobody and any(isinstance(resource, Unit) for resource in resources):
                assert {(component, "kill"), (component, "freeze"), (component, "stop")} <= own, (server, component)


@each_example
def test_nothing_that_cuts_the_operator_off_is_safe(name: str) -> None:
    assert [fault for fault in faults(name) if fault.isolates and fault.safe] == []


def test_each_worker_of_an_app_is_a_fault_of_its_own() -> None:
    app = example("guestbook").apps[0]
    kills = [fault for fault in of("guestbook", "app", "kill") if fault.server == "app1"]
    assert len(kills) == app.workers
    assert len({identity(fault) for fault in kills}) == app.workers


def test_a_primary_is_killed_on_a_real_site_only_if_its_commits_are_elsewhere_too() -> None:
    assert all(fault.safe for fault in of("guestbook", "patroni", "kill"))
    site = with_options(example("guestbook"), PatroniOptions.model_validate({"durability": "none"}))
    kills = [
        fault
        for fault in available_faults(design_of(site).layout)
        if fault.component == "patroni" and "kill" in fault.name
    ]
    assert {fault.name: fault.safe for fault in kills} == {"kill": False, "kill-all": False, "kill-patroni": True}


def test_balancers_are_not_cut_from_each_other_on_a_real_site() -> None:
    balancers = {server.name for server in example("guestbook").with_role(Role.LB)}
    assert {fault.server for fault in of("guestbook", "base", "cut-peers") if not fault.safe} == balancers


def test_one_way_cuts_leave_ssh_to_the_operators_alone() -> None:
    networks = ("198.51.100.0/24", "2001:db8::/48")
    site = replace(example("guestbook"), operators=networks)
    cuts = {fault.name: fault for fault in available_faults(design_of(site).layout) if fault.server == "web1"}
    assert "ip saddr { 198.51.100.0/24 } tcp dport 22 accept" in cuts["cut-in"].inject
    assert "ip6 saddr { 2001:db8::/48 } tcp dport 22 accept" in cuts["cut-in"].inject
    assert "ip daddr { 198.51.100.0/24 } tcp sport 22 accept" in cuts["cut-out"].inject
    assert "198.51.100" not in cuts["cut"].inject + cuts["cut-peers"].inject


def test_peers_are_all_other_servers_and_not_the_server_itself() -> None:
    site = example("trio")
    cut = next(fault for fault in of("trio", "base", "cut-peers") if fault.server == "a")
    assert all(site.by_name[name].address in cut.inject for name in ("b", "c"))
    assert site.by_name["a"].address not in cut.inject


def test_an_operator_who_comes_through_a_balancer_can_end_a_cut() -> None:
    site = example("guestbook")
    via = replace(site, access=replace(site.access, via=site.with_role(Role.LB)))
    layout, server = design_of(via).layout, via.with_role(Role.DB)[0]
    for name in ("cut-peers", "cut-databases"):
        (cut,) = (fault for fault in network_faults.faults(layout, server) if fault.name == name)
        assert cut.inject.index("tcp dport 22 accept") < cut.inject.index("drop")
