"""Units on a server: asked of systemd, watched until they serve, and remembered only then."""

from __future__ import annotations

import subprocess
from typing import Any

import pytest

from colonnade.onhost.steps import units
from tests.onhost.conftest import UNIT, Agent, file, files


def test_a_unit_that_is_enabled_already_is_not_enabled_again(agent: Agent) -> None:
    agent.states["web.service"] = ["active", "enabled", ""]
    assert agent.act(UNIT)[0]["ok"]
    assert not [words for words in agent.systemctl if "enable" in words]


def test_a_unit_is_enabled_restarted_and_its_stamps_are_kept(agent: Agent) -> None:
    assert agent.act(UNIT)[0]["ok"]
    enabled, read, _, restarted = agent.systemctl
    assert enabled == ["systemctl", "-q", "--no-reload", "enable", "web.service"]
    assert read == ["systemctl", "daemon-reload"]
    assert restarted == ["systemctl", "restart", "web.service"]
    assert agent.manifest["units"]["web.service"] == {"component": "test", "running": True, "stamps": ["one", "two"]}


def test_systemd_reads_its_files_once_for_all_units_that_follow(agent: Agent) -> None:
    assert all(answer["ok"] for answer in agent.act(UNIT, {**UNIT, "name": "worker.service"}))
    assert agent.systemctl[0] == ["systemctl", "-q", "--no-reload", "enable", "web.service", "worker.service"]
    assert [words for words in agent.systemctl if words == ["systemctl", "daemon-reload"]] == [agent.systemctl[1]]


def test_a_reload_starts_a_unit_that_is_not_running(agent: Agent) -> None:
    agent.act({**UNIT, "action": "reload"})
    assert ["systemctl", "reload-or-restart", "web.service"] in agent.systemctl


def test_a_unit_that_does_not_become_ready_is_not_remembered(agent: Agent) -> None:
    (answer,) = agent.act({**UNIT, "ready": "false"})
    assert answer["problem"] == "web.service is active, not ready within 0 s"
    assert agent.manifest["units"] == {}


def test_a_failed_unit_is_a_failure_at_once(agent: Agent) -> None:
    agent.states["web.service"] = ["failed", "enabled", "yes"]
    (answer,) = agent.act({**UNIT, "within": 60})
    assert answer["problem"] == "web.service is failed, not ready within 60 s"


def test_a_unit_whose_condition_is_not_met_may_rest(agent: Agent) -> None:
    agent.states["web.service"] = ["inactive", "enabled", "no"]
    assert agent.act({**UNIT, "conditional": True})[0]["ok"]
    assert not agent.act(UNIT)[0]["ok"]


@pytest.mark.parametrize(
    ("forget", "left"), [(True, {}), (False, {"component": "test", "running": False, "stamps": []})]
)
def test_a_stopped_unit_is_forgotten_or_kept_as_stopped(agent: Agent, forget: bool, left: dict[str, Any]) -> None:
    agent.act(UNIT)
    agent.states["web.service"] = ["inactive", "disabled", ""]
    stop = {"op": "unit", "component": "test", "name": "web.service", "action": "stop", "forget": forget}
    assert agent.act(stop)[0]["ok"]
    assert agent.manifest["units"].get("web.service", {}) == left
    assert ["systemctl", "-q", "disable", "--now", "web.service"] in agent.systemctl


def test_a_unit_that_does_not_stop_stays_known(agent: Agent) -> None:
    agent.act(UNIT)
    stop = {"op": "unit", "component": "test", "name": "web.service", "action": "stop", "forget": True}
    assert agent.act(stop)[0]["problem"] == "web.service does not stop"
    assert "web.service" in agent.manifest["units"]


def test_long_work_is_waited_for_before_a_restart_and_reported(agent: Agent, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(units, "PROGRESS_EVERY", 0)
    work = agent.folder / "work"
    work.touch()
    done = f"[ $(wc -l <{work}) -gt 5 ]"
    step = {**UNIT, "within": 0.01, "ready": done, "progress": f"{done} || {{ echo >>{work}; wc -l <{work}; }}"}
    ask = units.run
    monkeypatch.setattr(units, "run", lambda words: ask([*words, str(work.read_text().count("\n"))]))
    *activities, answer = agent.act(step)
    assert answer["ok"] and [each["activity"] for each in activities] == ["2", "3", "4", "5", "6"]
    assert ["systemctl", "restart", "--no-block", "web.service", "6"] in agent.systemctl


def test_a_unit_that_does_not_start_gets_its_former_settings_back(agent: Agent) -> None:
    settings = agent.folder / "settings"
    agent.act(files(file(settings, "good")))
    step = {**UNIT, "ready": f"grep -q good {settings}", "reverts": [str(settings)]}
    _, answer = agent.act(files(file(settings, "bad")), step)
    assert not answer["ok"] and answer["problem"].endswith("it runs with its former settings again")
    assert settings.read_text() == "good"


@pytest.mark.parametrize(("share", "longest", "is_awaited"), [(80, 900, True), (3, 900, False), (80, 0, False)])
def test_a_unit_on_a_busy_server_is_waited_for_and_reported(
    agent: Agent, monkeypatch: pytest.MonkeyPatch, share: int, longest: int, is_awaited: bool
) -> None:
    for name, value in {"PROGRESS_EVERY": 0, "STARVED_SECONDS": longest, "CGROUPS": ""}.items():
        monkeypatch.setattr(units, name, value)
    monkeypatch.setattr(units, "run", lambda words: subprocess.CompletedProcess(words, 0, f"{agent.folder}\n"))
    checks, pressure = agent.folder / "checks", agent.folder / "io.pressure"
    stall = f"echo some avg10={share}.00 avg60=1.00 avg300=1.00 total=${{count}}000000 >{pressure}"
    ready = f"echo >>{checks}; count=$(wc -l <{checks}); {stall}; [ $count -gt 3 ]"
    *activities, answer = agent.act({**UNIT, "within": 0.01, "ready": ready})
    assert answer["ok"] is is_awaited
    expected = [f"the server is busy: web.service has waited {seconds} s for the disk" for seconds in (1, 2, 3)]
    assert [line["activity"] for line in activities] == (expected if is_awaited else [])


def test_an_error_of_the_progress_command_is_no_progress():
    assert units.progress({"progress": "echo 'Connection refused' >&2 | cat"}) == ""
    assert units.progress({"progress": "echo '3 of 9 GB'"}) == "3 of 9 GB"


def test_a_service_whose_file_is_removed_does_not_stay_failed(agent: Agent) -> None:
    paths = [str(agent.path(name)) for name in ("job.service", "worker@.service", "web.env")]
    assert agent.act({"op": "remove", "component": "test", "paths": paths})[0]["ok"]
    assert ["systemctl", "reset-failed", "job.service", "worker@*.service"] in agent.systemctl


def test_units_that_are_prepared_together_need_one_reload(agent: Agent) -> None:
    unit_file = files(file(agent.path("web.service"), "[Service]\n"))
    prepare = {"op": "prepare-units", "files": [unit_file], "enable": ["web.service", "worker.service"]}
    answers = agent.act(prepare, UNIT, files(file(agent.path("worker.conf"), "")), {**UNIT, "name": "worker.service"})
    assert [answer["ok"] for answer in answers] == [True] * 4
    assert [words[1:] for words in agent.systemctl if {"enable", "daemon-reload"} & set(words)] == [
        ["-q", "--no-reload", "enable", "web.service", "worker.service"],
        ["daemon-reload"],
    ]
    assert str(agent.path("web.service")) in agent.manifest["files"]


CAUSE = '[2] FATAL:  could not access file "missing"\n'


@pytest.mark.parametrize(
    ("earlier", "end", "expected"),
    [
        (f"[1] FATAL:  older\n{CAUSE}INFO: a\n", "INFO: b\n", f"{CAUSE}…\nINFO: b\n"),
        (f"{CAUSE}[3] web@web FATAL:  password authentication failed\n", "INFO: b\n", f"{CAUSE}…\nINFO: b\n"),
        (f"{CAUSE}[3] FATAL:  the database system is starting up\n", "INFO: b\n", f"{CAUSE}…\nINFO: b\n"),
        ("[1] FATAL:  older\n", CAUSE, CAUSE),
        ("INFO: a\n", "INFO: b\n", "INFO: b\n"),
    ],
)
def test_a_units_error_has_the_last_fatal_line_of_its_journal(earlier, end, expected):
    assert units.with_fatal_error(end, earlier + end) == expected
