"""What the benchmarks decide by themselves: the line that a deploy changes, the failures of a series, its summary."""

from __future__ import annotations

import shutil
from dataclasses import replace
from itertools import islice
from pathlib import Path

import pytest
from bench.deploy import first_module
from bench.failover_table import Failover, append, free_numbers, read_table, summary
from bench.failovers import TABLE
from bench.growth import APP, TEN, THIRTY, Roles, spec_text
from bench.random_failures import random_failure

from colonnade.drill.fault.available import available_faults, pauses, power_cuts
from colonnade.model.container_image import ContainerImage
from colonnade.model.site import Role
from colonnade.spec import load
from tests.sites import ROOT, design_of, designed, example


def test_the_changed_file_is_in_the_bundle_and_in_the_image() -> None:
    (app,) = load(ROOT / "examples/guestbook/colonnade.toml").site.apps
    main = app.path / "guestbook/main.py"
    assert first_module(app) == main
    assert first_module(replace(app, asgi=None, image=ContainerImage(dockerfile="Dockerfile"))) == main
    assert first_module(replace(app, asgi=None, command="./serve")) is None


def test_a_number_stands_for_one_failure_that_the_guestbook_can_have() -> None:
    servers = example("guestbook").servers
    faults = (*available_faults(designed("guestbook").layout), *power_cuts(servers), *pauses(servers))
    possible = {(fault.component, fault.name) for fault in faults}
    drills = [random_failure(number) for number in range(1, 501)]
    assert drills == [random_failure(number) for number in range(1, 501)]
    assert {(step.component, step.fault) for drill in drills for step in drill.steps} <= possible


def row(number: int, faults: str = "server lose 9.0 s", outage: str = "4.81", wrong: str = "") -> Failover:
    return Failover(str(number), "2026-12-24T21:00:00Z", "10", "50", faults, outage, "5", "1" if wrong else "0", wrong)


def test_failovers_are_summed_up_by_their_first_fault(tmp_path: Path) -> None:
    table = tmp_path / "failovers.csv"
    append(table, row(1))
    append(table, row(2, "server lose 9.0 s + etcd kill 2.0 s", "5.25", "ledger"))
    append(table, row(3, "server lose 2.0 s", "2.10"))
    text = list(summary(read_table(table)))
    assert text[0] == "3 runs, 1 lost writes"
    assert text[2].split() == ["server", "lose", "3", "4.81", "5.25", "5.25"]
    # Neither the run with a second fault, nor the one whose server was back before a failover.
    assert text[3].startswith("one of 10 servers") and text[3].split()[-4:] == ["1", "4.81", "4.81", "4.81"]
    assert text[-1].endswith("etcd kill 2.0 s: ledger")


def test_the_summary_names_a_request_that_waited_much_longer_than_the_others() -> None:
    assert list(summary([replace(row(1), slowest="60.00")]))[-1] == "1: server lose 9.0 s: a request took 60.00 s"


def test_the_series_goes_on_with_the_numbers_that_have_no_row(tmp_path: Path) -> None:
    table = tmp_path / "failovers.csv"
    for number in (3, 1):
        append(table, row(number))
    assert list(islice(free_numbers(table), 3)) == [2, 4, 5]


def test_the_table_has_what_its_numbers_stand_for() -> None:
    """A change of the random failures would make its rows impossible to repeat."""
    for failover in read_table(TABLE):
        step = random_failure(int(failover.number)).steps[0]
        assert failover.faults.startswith(f"{step.component} {step.fault} {step.duration} s")


@pytest.mark.parametrize(("roles", "count"), [(TEN, 10), (THIRTY, 30)])
def test_the_sites_that_benchmarks_make_are_valid(roles: Roles, count: int, tmp_path: Path) -> None:
    spec = shutil.copytree(APP, tmp_path / "app") / "colonnade.toml"
    spec.write_text(spec_text(roles))
    site = load(spec).site
    assert len(design_of(site).servers) == count
    assert {role: len(site.with_role(Role(role))) for role in roles} == {role: len(roles[role]) for role in roles}
