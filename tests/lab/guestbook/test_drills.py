"""Drills by the command, on the running site: a seeded selection, and what a drill that is killed leaves."""

from __future__ import annotations

import json
import signal
import subprocess
from pathlib import Path

import pytest

from colonnade.drill.fault.power_watchdog import record
from tests.lab.drilled import SEED, drilled, recovered_run
from tests.lab.machines import lost
from tests.lab.releases import applied
from tests.lab.sites import COMMAND, LabSite

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]


def test_a_killed_worker_and_a_killed_primary_lose_nothing(guestbook: LabSite, tmp_path: Path) -> None:
    found = drilled(guestbook, tmp_path, "worker-killed", "postgres-killed")
    assert [drill["drill"] for drill in found["drills"]] == ["worker-killed", "postgres-killed"]
    for run in (run for drill in found["drills"] for run in drill["runs"]):
        assert run["error"] == ""
        assert all(each["injected"] is not None for each in run["injections"])
        checked = {finding["checker"]: finding for finding in run["findings"]}
        assert {"http", "ledger", "append", "session", "primaries", "tasks"} <= checked.keys()
        wrong = {name: found for name, found in checked.items() if found["verdict"] == "fail"}
        assert not wrong
        assert run["looks"][-1]["verdict"] == "serving"
        assert any(event["source"] != "drill" for event in run["events"])
    report = (tmp_path / "report.html").read_text()
    assert "postgres-killed" in report and "</html>" in report
    assert json.loads((tmp_path / "report.json").read_text()) == found


def test_a_frozen_primary_is_replaced_while_it_is_frozen(guestbook: LabSite, tmp_path: Path) -> None:
    """Patroni sees nothing wrong: this needs the hang detector, within the sandbox of its unit."""
    run = recovered_run(guestbook, tmp_path, "postgres-frozen")
    (freeze,) = run["injections"]
    promotions = [event["at"] for event in run["events"] if event["text"] == "promoted itself"]
    assert promotions and promotions[0] < freeze["healed"], run["events"]


def test_reads_in_flight_on_a_lost_replica_fail_no_page(guestbook: LabSite, tmp_path: Path) -> None:
    """The local proxy ends these reads after 7 s, and the app must still repeat them then."""
    run = recovered_run(guestbook, tmp_path, "replica-lost")
    assert {measure["name"]: measure["value"] for measure in run["measures"]}["failed_gets"] == 0


def test_a_killed_apply_fails_no_request_and_leaves_no_web_server_drained(guestbook: LabSite, tmp_path: Path) -> None:
    run = recovered_run(guestbook, tmp_path, "apply-killed")
    assert {measure["name"]: measure["value"] for measure in run["measures"]}["failed_requests"] == 0


def test_a_balancer_that_hears_nothing_gives_its_address_up(guestbook: LabSite, tmp_path: Path) -> None:
    """Reverted after 15 s, so that a shorter gap is its own doing."""
    run = recovered_run(guestbook, tmp_path, "balancer-cut-in")
    (gap,) = (measure for measure in run["measures"] if measure["name"] == "longest_address_gap")
    assert 1 < gap["value"] < 14


def test_an_app_server_that_alone_misses_the_primary_leaves_the_rotation(guestbook: LabSite, tmp_path: Path) -> None:
    """Otherwise what is sent to it would wait until the partition ends."""
    run = recovered_run(guestbook, tmp_path, "app-cut-from-databases")
    measures = {measure["name"]: measure for measure in run["measures"]}
    assert measures["failed_not_in_flight"]["value"] == 0
    (partition,) = run["injections"]
    assert measures["longest_wait"]["value"] < partition["healed"] - partition["injected"] - 2


def test_without_durability_a_primary_that_is_cut_off_loses_what_it_acknowledged(
    guestbook: LabSite, tmp_path: Path
) -> None:
    """What the checkers are for: with the default, `quorum`, the same drill loses nothing."""
    with applied(guestbook, '[postgres]\ndurability = "none"'):
        ((run,),) = (drill["runs"] for drill in drilled(guestbook, tmp_path, "primary-cut-databases")["drills"])
    wrong = {finding["checker"] for finding in run["findings"] if finding["verdict"] == "fail"}
    assert {"ledger", "append"} <= wrong, run["findings"]


def ended_by(number: signal.Signals, guestbook: LabSite, name: str) -> int:
    """A drill of which the power of a server is cut, and then the command ended; its exit status."""
    guestbook.await_verdict()
    # A shell's background jobs, as tests may be, ignore Ctrl-C, and so would whatever they start.
    command = ["env", "--default-signal=INT", COMMAND, "drill", "run", name, "-e", "lab", "--seed", SEED]
    with subprocess.Popen(command, cwd=guestbook.spec.parent, stderr=subprocess.PIPE, text=True) as process:
        assert process.stderr
        for line in process.stderr:
            if "it crashes" in line:
                break
        process.send_signal(number)
        process.communicate(timeout=120)
    return process.returncode


def test_an_interrupted_drill_has_mended_what_it_broke_when_it_ends(guestbook: LabSite) -> None:
    assert ended_by(signal.SIGINT, guestbook, "web-lost") == 130
    assert "stopped" not in guestbook.run("lab", "ps").stdout


def test_drills_are_listed_and_an_unknown_one_is_refused(guestbook: LabSite) -> None:
    assert "web-killed" in guestbook.run("drill", "list", "-e", "lab").stdout
    refused = guestbook.run("drill", "run", "web-kiled", "-e", "lab", check=False)
    assert refused.returncode == 64 and "there is no such drill" in refused.stderr


def test_a_drill_starts_what_an_earlier_one_left_and_refuses_a_site_that_misses_more(guestbook: LabSite) -> None:
    """The computer itself went down during a drill, and with it the process that would have started mon1."""
    guestbook.await_verdict()
    with lost(guestbook, "web2"):
        record(guestbook.state, "mon1").touch()
        guestbook.lab("stop", "mon1")
        refused = guestbook.run("drill", "run", "worker-killed", "-e", "lab", check=False)
    assert "mon1: started again" in refused.stderr
    assert refused.returncode == 1
    assert "before any fault was injected" in refused.stderr and "--anyway" in refused.stderr
