"""A deploy that goes well, and one that goes all the way back."""

from __future__ import annotations

import shutil
from dataclasses import replace
from typing import Any
from unittest.mock import AsyncMock

import pytest

from colonnade.errors import Exit, UserError
from colonnade.operations.deploy.gates.health_gate import HealthGate
from tests.operations.deploy.bench import Bench


def test_a_first_deploy_and_a_second(bench: Bench) -> None:
    first = bench.deploy()
    assert bench.world.serving(first)
    (bench.folder / "main.py").write_text("app = 2\n")
    second = bench.deploy()
    assert second != first
    assert bench.world.serving(second)
    assert [m.migrations for m in bench.world.machines.values()].count(2) == 1
    assert sum(m.migrations for m in bench.world.machines.values()) == 2


def test_new_workers_start_beside_the_old_ones_and_get_requests_once_they_are_well(bench: Bench) -> None:
    bench.deploy()
    bench.write(main="x")
    bench.world.log.clear()
    bench.deploy()
    steps = (
        "-1b: out",
        "-2b: out",
        ": start_release",
        "-1b: back",
        "-2b: back",
        "-1: out",
        "-2: out",
        ": retire_workers",
    )
    wanted = [f"{server}{step}" for server in ("app1", "app2") for step in steps]
    assert [line for line in bench.world.log if line in wanted] == wanted
    served = [line for line in bench.world.log if line in ("web1: set_links", "web2: set_links")]
    # Before the first turn web servers have both releases' static files; after the last the new one is theirs.
    assert served[:2] == ["web1: set_links", "web2: set_links"]
    assert bench.world.log.index("web2: set_links") < bench.world.log.index("app1-1b: out")
    assert len(served) == 4


def test_the_next_workers_start_while_the_first_are_watched(bench: Bench) -> None:
    bench.deploy()
    bench.app = replace(bench.app, canary=1)
    bench.write(main="x")
    bench.world.log.clear()
    assert bench.world.serving(bench.deploy())
    early = ("app2-1b: out", "app2: start_workers", "app1-1b: back")
    steps = (*early, "app2-1b: out", "app2: start_release", "app2-1b: back")
    assert [line for line in bench.world.log if line in steps] == list(steps)


def test_an_unchanged_app_ships_nothing(bench: Bench) -> None:
    bench.deploy()
    bench.world.log.clear()
    bench.said.clear()
    bench.sent.clear()
    bench.deploy()
    assert {line.partition(": ")[2] for line in bench.world.log} == {"survey"}
    assert (bench.said, bench.sent) == ([], [])


def test_an_upload_tells_what_each_server_has_of_all_that_it_gets(bench: Bench) -> None:
    bench.deploy()
    for server in ("app1", "app2", "web1", "web2"):
        (first, total), *_, last = [(has, of) for name, has, of in bench.sent if name == server]
        assert 0 < first < total
        assert last == (total, total)


def test_a_changed_line_ships_the_changed_file_only(bench: Bench) -> None:
    (bench.folder / "photo.jpg").write_bytes(bytes(range(256)) * 4000)
    bench.deploy()
    (bench.folder / "main.py").write_text("app = 2\n")
    bench.sent.clear()
    bench.deploy()
    sizes = {server: (has, of) for server, has, of in bench.sent}
    assert sizes.keys() == {"app1", "app2"}
    assert all(has == of < 1000 for has, of in sizes.values())
    path, other = (bench.world.machines["app1"].root / "releases").iterdir()
    assert (path / "app/photo.jpg").stat().st_ino == (other / "app/photo.jpg").stat().st_ino


@pytest.mark.parametrize("fault", ["crash", "sick", "migrate_fails"])
def test_a_bad_release_leaves_the_fleet_on_the_old_one(bench: Bench, fault: str) -> None:
    good = bench.deploy()
    bench.write(**{fault: "", "says": "column gone\n"})
    with pytest.raises(UserError) as caught:
        bench.deploy()
    assert caught.value.where == "app1"
    assert caught.value.exit_code == Exit.FAILED
    assert bench.world.serving(good)
    assert bench.world.machines["app2"].starts == [good, good]
    # It hangs, and would take all its time to stop.
    workers = ["colonnade-web@1b.service", "colonnade-web@2b.service"] if fault == "sick" else []
    assert bench.world.machines["app1"].killed == workers
    wanted = "column gone" if fault == "migrate_fails" else "what the app wrote"
    assert wanted in (caught.value.detail or "")
    assert ("in [apps.web] set health" in caught.value.hint) == (fault == "sick")


def test_the_way_back_may_take_longer(bench: Bench, monkeypatch: pytest.MonkeyPatch) -> None:
    bench.deploy()
    given: list[float] = []
    passed = HealthGate.wait_healthy

    async def asked(gate: HealthGate, names: tuple[str, ...], within: float, *rest: Any) -> None:
        given.append(within)
        await passed(gate, names, within, *rest)

    monkeypatch.setattr(HealthGate, "wait_healthy", asked)
    bench.write(crash="")
    with pytest.raises(UserError):
        bench.deploy()
    assert given == [bench.app.start, 3 * bench.app.start]


def test_one_that_falls_ill_may_finish_what_it_has_begun(bench: Bench) -> None:
    """Visitors come to a drained worker as well, when nobody else is well."""
    good = bench.deploy()
    bench.app = replace(bench.app, canary=1)
    bench.write(tires="")
    with pytest.raises(UserError, match="after it had answered"):
        bench.deploy()
    assert bench.world.serving(good)
    assert [machine.generation("1b") for machine in bench.world.machines.values()] == [""] * 4
    assert bench.world.machines["app1"].killed == []


def test_the_whole_fleet_goes_back_when_a_later_server_fails(bench: Bench) -> None:
    good = bench.deploy()
    bench.write(main="y")
    bad = bench.built().release

    machine = bench.world.machines["app2"]
    started = machine._start

    def start(unit: str) -> None:
        started(unit)
        if bad in machine.unit_file(unit):
            machine.units[unit] = ["activating", 5]

    bench.world.patch.setattr(machine, "_start", start)
    with pytest.raises(UserError, match="keeps exiting") as caught:
        bench.deploy()
    assert caught.value.where == "app2"
    assert bad in bench.world.machines["app1"].starts
    assert bench.world.machines["app1"].killed == []
    assert [machine.state(f"colonnade-web@{worker}b.service") for worker in (1, 2)] == ["inactive"] * 2
    assert bench.world.serving(good)


def test_a_bad_first_release_leaves_nothing_running(bench: Bench) -> None:
    bench.write(crash="")
    with pytest.raises(UserError):
        bench.deploy()
    assert all(state == "inactive" for m in bench.world.machines.values() for state, _ in m.units.values())
    assert not [path for m in bench.world.machines.values() for path in (m.root / "workers").iterdir()]
    (bench.folder / "crash").unlink()
    assert bench.world.serving(bench.deploy())


def test_a_bad_release_takes_nothing_from_a_server_that_an_interrupted_first_deploy_has_served(bench: Bench) -> None:
    first, steps = bench.world.machines["app1"], 0
    while not (first.root / "current").exists():
        steps += 1
        assert bench.killed_after(steps, bench.deploy)
    served = (first.root / "current").resolve()
    bench.write(crash="")
    with pytest.raises(UserError):
        bench.deploy()
    assert (first.root / "current").resolve() == served
    assert any(state == "active" for state, _ in first.units.values())


def test_a_full_disk_is_told_before_anything_is_touched(bench: Bench) -> None:
    good = bench.deploy()
    bench.write(main="z" * 1000)
    bench.world.machines["app2"].full = True
    with pytest.raises(UserError, match="the disk is too full: 1 MB free") as caught:
        bench.deploy()
    assert caught.value.where == "app2"
    assert bench.world.serving(good)


def test_a_server_that_is_away_ends_a_deploy_before_it_begins(bench: Bench) -> None:
    bench.world.away.add("web2")
    steps = bench.release.servers
    with pytest.raises(UserError, match="web2 cannot be reached") as caught:
        steps.require(reachable=False)
    assert caught.value.exit_code == Exit.UNREACHABLE
    steps.require(reachable=True)


def test_before_the_first_apply_nothing_is_sent(bench: Bench) -> None:
    for machine in bench.world.machines.values():
        shutil.rmtree(machine.root)
    with pytest.raises(UserError) as caught:
        bench.deploy()
    assert str(caught.value).endswith(": nothing is set up for web yet\n  try: colonnade apply")
    assert bench.sent == []


def test_a_page_that_fails_fails_the_release(bench: Bench) -> None:
    good = bench.deploy()
    bench.write(broken_page="")
    with pytest.raises(UserError, match="answers 500 on /, and the live release does not") as caught:
        bench.deploy()
    assert caught.value.where == "app1"
    assert "what the app wrote" in (caught.value.detail or "")
    assert bench.world.serving(good)


def test_a_first_release_whose_page_fails_is_none(bench: Bench) -> None:
    bench.write(broken_page="")
    with pytest.raises(UserError, match=r"answers 500 on /"):
        bench.deploy()


def test_a_page_that_fails_already_keeps_no_release_away_and_stops_no_rollback(
    bench: Bench, monkeypatch: pytest.MonkeyPatch
) -> None:
    bench.write(broken_page="")
    with monkeypatch.context() as patch:
        patch.setattr(HealthGate, "_compare_pages", AsyncMock())
        broken = bench.deploy()
    bench.write(main="2")
    assert bench.world.serving(bench.deploy())
    (bench.folder / "broken-page").unlink()
    assert bench.world.serving(bench.deploy())
    assert bench.rollback(broken) == broken
    assert bench.world.serving(broken)


def test_what_is_live_is_deployed_again_only_when_asked(bench: Bench) -> None:
    first = bench.deploy()
    starts = len(bench.world.machines["app1"].starts)
    assert bench.deploy() == first and len(bench.world.machines["app1"].starts) == starts
    bench.again = True
    bench.deploy()
    assert len(bench.world.machines["app1"].starts) == starts + 2
    assert bench.rollback() == first
