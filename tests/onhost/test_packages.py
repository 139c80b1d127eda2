"""Upgrades: no daemon is restarted by a package, and the next run after a crash knows what is missing."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path
from typing import Any

import pytest

from colonnade.onhost.steps import needs_restart, packages, updates
from tests.onhost.conftest import Agent

SIMULATION = """\
Inst linux-image-6.12.57+deb13-amd64 (6.12.57-1 Debian-Security:13/stable-security [amd64])
Inst openssl [3.5.1-1] (3.5.4-1~deb13u1 Debian-Security:13/stable-security [amd64]) []
Conf openssl (3.5.4-1~deb13u1 Debian-Security:13/stable-security [amd64])
Remv patroni [4.0.7-1]
"""
FAILURE = """\
dpkg: error processing package nginx (--configure):
 installed nginx package post-installation script subprocess returned error exit status 1
E: Sub-process /usr/bin/dpkg returned an error code (1)
"""
UPGRADE = {"op": "upgrade", "reboot": False}


class Dpkg:
    """Remembers each command, and whether daemons could start meanwhile."""

    def __init__(self, policy: Path, **outputs: tuple[int, str]) -> None:
        self.policy, self.outputs = policy, outputs
        self.held: dict[str, bool] = {}

    def __call__(self, command: list[str], **options: Any) -> subprocess.CompletedProcess[str]:
        word = command[-1].strip("-").replace("-", "_")
        self.held[word] = self.policy.exists()
        code, text = self.outputs.get(word, (0, ""))
        return subprocess.CompletedProcess(command, code, text)


@pytest.fixture(autouse=True)
def reboot_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    for module in (packages, needs_restart):
        monkeypatch.setattr(module, "REBOOT_REQUIRED", str(tmp_path / "reboot-required"))
    return tmp_path / "reboot-required"


def test_no_daemon_restarts_during_an_upgrade(agent: Agent, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(packages, "run", dpkg := Dpkg(agent.policy))
    assert agent.act(UPGRADE)[0]["ok"]
    assert dpkg.held["a"]
    assert dpkg.held["dist_upgrade"]
    assert not agent.policy.exists()


def test_an_upgrade_that_fails_says_what_apt_said(agent: Agent, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(packages, "run", Dpkg(agent.policy, dist_upgrade=(100, FAILURE)))
    assert agent.act(UPGRADE)[0] == {
        "step": 0,
        "ok": False,
        "problem": "nginx could not be upgraded",
        "detail": FAILURE,
    }
    assert not agent.policy.exists()


def test_a_half_installed_package_is_a_failure(agent: Agent, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(packages, "run", Dpkg(agent.policy, audit=(0, "nginx is half configured")))
    assert agent.act(UPGRADE)[0]["problem"] == "packages are not fully installed"


def test_that_a_reboot_is_needed_is_known_even_if_the_upgrade_never_ends(
    agent: Agent, monkeypatch: pytest.MonkeyPatch, reboot_file: Path
) -> None:
    monkeypatch.setattr(packages, "run", Dpkg(agent.policy, dist_upgrade=(100, "")))
    agent.act(UPGRADE)
    assert not needs_restart.reboot_reason()
    agent.act({**UPGRADE, "reboot": True})
    assert reboot_file.exists()
    assert needs_restart.reboot_reason()


def test_a_file_that_the_new_version_refuses_is_named(agent: Agent) -> None:
    checks = [["/etc/one.cfg", "true"], ["/etc/two.cfg", "echo line 58 of {path}; false"]]
    (answer,) = agent.act({"op": "check", "checks": checks})
    assert (answer["problem"], answer["detail"]) == (
        "/etc/two.cfg is not accepted any more",
        "line 58 of /etc/two.cfg\n",
    )


def test_a_restart_changes_nothing_in_the_manifest(agent: Agent) -> None:
    watch = {"ready": None, "within": 1, "conditional": False}
    assert agent.act({"op": "restart", "name": "web.service", **watch})[0]["ok"]
    assert ["systemctl", "restart", "web.service"] in agent.systemctl
    assert agent.manifest["units"] == {}


def test_updates_and_removals_are_read_from_a_simulation() -> None:
    assert updates.read_simulation(SIMULATION) == {
        "updates": [("linux-image-6.12.57+deb13-amd64", "", "6.12.57-1"), ("openssl", "3.5.1-1", "3.5.4-1~deb13u1")],
        "removals": ["patroni"],
    }


@pytest.mark.parametrize(
    ("failing", "problem"),
    [
        ("update", "lists of packages cannot be fetched"),
        ("dist_upgrade", "an upgrade is not possible"),
    ],
)
def test_a_mirror_that_does_not_answer_is_a_problem(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, failing: str, problem: str
) -> None:
    monkeypatch.setattr(packages, "run", Dpkg(tmp_path, **{failing: (100, "E: no route to host")}))
    found = updates.find_updates(download=True, begun=str(tmp_path / "begun"))
    assert (found["problem"], found["detail"]) == (problem, "E: no route to host")


def test_lists_wait_for_debians_daily_update(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    answers = [(100, "E: Could not get lock /var/lib/apt/lists/lock. It is held by process 12 (apt-get)"), (0, "")]
    monkeypatch.setattr("time.sleep", lambda _: None)
    assert packages.fetch_lists(lambda *words: subprocess.CompletedProcess(words, *answers.pop(0))).returncode == 0
    assert not answers


def test_what_a_lost_server_had_begun_to_install_is_finished_first(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, agent: Agent
) -> None:
    """apt-get refuses everything else until then."""
    monkeypatch.setattr(packages, "JOURNAL", str(tmp_path))
    monkeypatch.setattr(packages, "run", dpkg := Dpkg(agent.policy))
    packages.finish_interrupted()
    assert not dpkg.held
    (tmp_path / "0001").touch()
    packages.finish_interrupted()
    assert dpkg.held == {"a": True}


def test_a_process_with_a_replaced_program_is_found(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    line = "7f0a1000-7f0a2000 r-xp 00001000 08:01 131 {}\n"
    assert needs_restart.DELETED.search(line.format("/usr/lib/x86_64-linux-gnu/libssl.so.3 (deleted)"))
    for unchanged in ("/usr/lib/x86_64-linux-gnu/libssl.so.3", "/memfd:jit (deleted)", "/tmp/cffi (deleted)"):
        assert not needs_restart.DELETED.search(line.format(unchanged))
    data = "7f0a1000-7f0a2000 r--s 00001000 08:01 131 /usr/share/cache (deleted)\n"
    assert not needs_restart.DELETED.search(data)


def test_a_real_process_whose_program_was_replaced_is_found(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Its path is not one of Debian's, so the pattern gets this one too."""
    program = tmp_path / "sleep"
    program.write_bytes(Path("/bin/sleep").read_bytes())
    program.chmod(0o755)
    monkeypatch.setattr(needs_restart, "unit_of", lambda process: f"{process}.service")
    monkeypatch.setattr(needs_restart, "shown_by_systemd", lambda names, properties: {})
    pattern = needs_restart.DELETED.pattern.replace("/usr|", f"{tmp_path}|/usr|")
    monkeypatch.setattr(needs_restart, "DELETED", re.compile(pattern, re.MULTILINE))
    process = subprocess.Popen([str(program), "30"])
    try:
        assert f"{process.pid}.service" not in needs_restart.units_with_deleted_files()
        program.unlink()
        assert f"{process.pid}.service" in needs_restart.units_with_deleted_files()
    finally:
        process.kill()
        process.wait()


def test_a_daemon_that_is_older_than_its_package_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(needs_restart, "installation_times", lambda: {"patroni": 200.0, "libpq5:amd64": 100.0})
    monkeypatch.setattr(needs_restart, "start_times", lambda units: dict.fromkeys(units, 150.0))
    found = needs_restart.older_than_their_packages({"patroni.service": ["patroni"], "pgbouncer.service": ["libpq5"]})
    assert list(found) == ["patroni.service"]


def test_jobs_are_not_begun_anew(monkeypatch: pytest.MonkeyPatch) -> None:
    types = {"job.service": {"Type": "oneshot"}, "nginx.service": {"Type": "forking"}}
    monkeypatch.setattr(needs_restart, "shown_by_systemd", lambda units, _: {name: types[name] for name in units})
    assert needs_restart.lasting(["job.service", "nginx.service"]) == ["nginx.service"]


@pytest.mark.parametrize(
    ("status", "text"),
    [
        ("", "apt: installing"),
        ("dlstatus:3:41.5000:Retrieving file 3 of 9\n", "apt: installing, downloaded 41%"),
        (
            "pmstatus:libc6:amd64:20.0000:Unpacking libc6:amd64 (amd64)\npmstatus:nginx:25.0000:Prep",
            "apt: installing, 20% done: Unpacking libc6:amd64 (amd64)",
        ),
    ],
)
def test_the_last_whole_line_of_apts_status_is_the_activity(status: str, text: str) -> None:
    assert packages.activity("installing", status) == text


@pytest.mark.parametrize("error", [None, BrokenPipeError])
def test_progress_is_sent_while_apt_runs_and_apt_outlives_the_operator(tmp_path, monkeypatch, error):
    """This apt ends only when its progress has been read."""
    read = tmp_path / "read"
    script = f'echo dlstatus:1:50.0:x >/dev/fd/"${{2#*=}}"; until [ -e {read} ]; do sleep 0.01; done; echo installed'

    def reply(answer):
        if answer == {"activity": "apt: installing, downloaded 50%"}:
            read.touch()
            if error:
                raise error

    monkeypatch.setattr(packages, "APT", ("timeout", "20", "sh", "-c", script, "apt"))
    monkeypatch.setattr(packages, "ACTIVITY_SECONDS", 0.01)
    monkeypatch.setattr(packages, "reply", reply)
    assert packages.apt_with_activity("installing", "install").stdout == "installed\n"
