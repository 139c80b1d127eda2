"""All servers and one monitor are asked once; what cannot be asked is a finding, never silence."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Sequence
from dataclasses import replace
from time import time
from typing import Any
from urllib.parse import unquote

import pytest

from colonnade.components.exporters.patched import METRIC
from colonnade.errors import Exit, UserError
from colonnade.model.finding import Finding
from colonnade.model.site import Role
from colonnade.model.step_programs import step_command
from colonnade.observe.doctor import diagnose as module
from colonnade.observe.doctor.diagnose import diagnose
from colonnade.onhost.steps.etcd_hashes import print_hashes
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet
from tests.apply.fleet import fleet_of
from tests.readings import certificate_until
from tests.sites import design_of, designed, example

DESIGN = designed("guestbook")
DOWN = UserError("web1", "no answer on port 22", "colonnade status", exit_code=Exit.UNREACHABLE)
HASHES = "".join(f'{name} {{"hash": 7}}\n' for name in DESIGN.servers)


class Servers:
    """They print nothing, but for some commands."""

    def __init__(self) -> None:
        self.outputs: dict[tuple[str, str], tuple[int, str]] = {}
        """By server and a part of the command."""
        self.asked: list[str] = []
        now = time()
        disks = [({"server": name, "mountpoint": "/"}, [[now, "20e9"]]) for name in DESIGN.servers]
        self.series: dict[str, list[tuple[dict[str, str], list[Any]]]] = {
            "node_filesystem": disks,
            "colonnade_backup": [({}, [[now, str(now)]])],
            "or vector(0)": [({}, [[now, "0"]])],
        }
        """By a part of the question to Prometheus: labels and values."""
        self.monitor_answers = True
        self.timeouts = 0
        """For how many more questions about the capacity curl gives up."""

    async def ask(self, remote: Remote, step: Any, commands: Sequence[str], **limits: Any) -> list[tuple[int, str]]:
        self.asked.append(remote.server.name)
        # These are never silent.
        healthy = {
            (remote.server.name, "BEGIN CERTIFICATE"): (0, certificate_until("2056-01-08")),
            (remote.server.name, step_command(print_hashes)): (0, HASHES),
            (remote.server.name, METRIC): (0, f"{METRIC} {time():.0f}\n"),
        }
        outputs = {**healthy, **self.outputs}
        return [
            next(
                (out for (name, part), out in outputs.items() if name == remote.server.name and part in command),
                (0, ""),
            )
            for command in commands
        ]

    async def run(self, remote: Remote, words: str, stdin: bytes = b"") -> tuple[int, bytes, bytes]:
        """curl on a monitor."""
        self.asked.append(f"Prometheus on {remote.server.name}")
        if not self.monitor_answers:
            return 7, b"\n", b""
        urls = [unquote(word) for word in words.split() if "/api/v1/query" in word]
        return 0, "\n".join(self.answer(url) for url in urls).encode(), b""

    def answer(self, url: str) -> str:
        """Of a range all values, else the last."""
        if self.timeouts and "colonnade_capacity" in url:
            self.timeouts -= 1
            return ""
        series = next((own for part, own in self.series.items() if part in url), [])
        results = [{"metric": labels, "values": values if "[15d:" in url else values[-1:]} for labels, values in series]
        return json.dumps({"status": "success", "data": {"result": results}})


@pytest.fixture
def servers(monkeypatch: pytest.MonkeyPatch) -> Servers:
    own = Servers()
    monkeypatch.setattr(module, "ask", own.ask)
    monkeypatch.setattr(Remote, "run", lambda remote, words, stdin=b"": own.run(remote, words, stdin))
    return own


def diagnosed(fleet: Fleet | None = None) -> list[Finding]:
    return asyncio.run(diagnose(DESIGN.layout, fleet or fleet_of(DESIGN)))


def test_a_healthy_site_is_silent_and_each_server_asked_once(servers: Servers) -> None:
    assert diagnosed() == []
    assert sorted(servers.asked) == sorted([*DESIGN.servers, "Prometheus on mon1"])


def test_the_soonest_comes_first(servers: Servers) -> None:
    servers.outputs = {
        ("web1", "reboot-required"): (0, "libc6\n"),
        ("db1", "state=failed"): (0, "x.service loaded failed failed x\n"),
    }
    now = time()
    free = [[now - n * 21600, str(20e9 + n * 0.5e9)] for n in range(40, -1, -1)]
    servers.series["node_filesystem"].append(({"server": "db2", "mountpoint": "/"}, free))
    assert [(f.severity, f.server, f.days and round(f.days)) for f in diagnosed()] == [
        ("error", "db1", 0),
        ("error", "db2", 10),
        ("warning", "web1", None),
    ]


def test_a_question_without_an_answer_is_a_finding(servers: Servers) -> None:
    servers.outputs = {("db1", "pg_replication_slots"): (1, "ERROR:  canceling statement due to statement timeout\n")}
    (finding, *_) = diagnosed()
    assert (finding.server, finding.severity) == ("db1", "warning")
    assert finding.problem.endswith("cannot be checked: ERROR:  canceling statement due to statement timeout")


def test_a_question_that_takes_too_long_is_a_finding(servers: Servers) -> None:
    servers.outputs = {("db1", "InRelease"): (124, "")}
    assert [finding.problem for finding in diagnosed()] == ["mirrors: cannot be checked: no answer in time"]


def test_a_lost_server_and_silent_monitors_are_findings(servers: Servers) -> None:
    servers.monitor_answers = False
    fleet = fleet_of(DESIGN)
    rest = {name: remote for name, remote in fleet.remotes.items() if name != "web1"}
    lost, trends = diagnosed(replace(fleet, remotes=rest, failures={"web1": DOWN}))
    assert (lost.server, lost.unreachable, lost.problem) == ("web1", True, "no answer on port 22")
    assert trends.problem == "disks that fill, and tests of backups: cannot be checked: no Prometheus answers"


def test_monitors_without_numbers_are_a_finding(servers: Servers) -> None:
    servers.series |= {"colonnade_backup": [], "node_filesystem": servers.series["node_filesystem"][1:]}
    first = next(iter(DESIGN.servers))
    assert {(finding.server, finding.problem) for finding in diagnosed()} == {
        (first, "disks: cannot be checked: the monitors have no metrics"),
        ("db1", "tests of backups: cannot be checked: the monitors have no metrics"),
    }


def test_the_monitor_is_asked_after_the_commands_which_would_slow_it_down(servers):
    diagnosed()
    assert servers.asked[-1] == "Prometheus on mon1"


def test_a_query_that_times_out_goes_to_the_next_monitor(servers):
    design = designed("trio")
    servers.timeouts = 1
    findings = asyncio.run(diagnose(design.layout, fleet_of(design)))
    assert not [finding for finding in findings if finding.problem.startswith("capacity")]
    assert [name for name in servers.asked if "Prometheus" in name] == ["Prometheus on a", "Prometheus on b"]


def test_a_query_that_times_out_everywhere_does_not_count_as_missing_metrics(servers):
    servers.timeouts = 100
    assert [finding.problem for finding in diagnosed()] == ["capacity: cannot be checked: no monitor answers its query"]


def test_a_site_without_monitors_says_what_cannot_be_checked(servers: Servers) -> None:
    site = example("guestbook")
    roles = [replace(server, roles=server.roles - {Role.MONITOR}) for server in site.servers]
    design = design_of(replace(site, servers=tuple(roles)))
    (finding,) = asyncio.run(diagnose(design.layout, fleet_of(design)))
    assert finding.problem == "disks that fill, and tests of backups: cannot be checked: no server is a monitor"
