"""The page on the monitors: only where it is asked for, and able to run from the files it brings along."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from collections.abc import Mapping
from dataclasses import replace
from functools import cache
from pathlib import Path

import pytest

from colonnade.components.dashboard import PROGRAM, SETTINGS
from colonnade.components.dashboard.options import DashboardOptions
from colonnade.components.dashboard.sources import sources
from colonnade.errors import UserError
from colonnade.model.design import Design
from colonnade.model.outline import from_json
from colonnade.model.passwords import hashed
from colonnade.model.resources import File, Unit
from colonnade.spec import load
from tests.observe.dashboard.stories import shape
from tests.sites import EXAMPLES, VAULT, design_of, example, install_program, with_options

HOST = "status.example.com"
OPTIONS = DashboardOptions(host=HOST, users={"ada": "DASHBOARD_ADA"})


@cache
def with_dashboard(name: str = "guestbook") -> Design:
    vault = replace(VAULT, values=(("DASHBOARD_ADA", "correct horse"),))
    return design_of(with_options(example(name), OPTIONS), vault)


def files(design: Design, server: str) -> Mapping[str, File]:
    return {file.path: file for _, file in design.servers[server].all(File)}


def test_it_knows_the_site_and_its_own_monitor_first() -> None:
    data = json.loads(files(with_dashboard("trio"), "b")[SETTINGS].content)
    assert from_json(data["outline"]) == shape("trio")
    names = [each["name"] for each in data["monitors"]]
    assert names[0] == "b"
    assert len(names) == len(set(names)) > 1
    assert "patroni.service" in data["units"]["a"]


@pytest.mark.parametrize(("environment", "options"), [(None, {}), ("lab", {"-e": "lab"})])
def test_its_commands_mean_its_own_environment(environment, options):
    site = with_options(load(EXAMPLES / "trio/colonnade.toml", environment).site, OPTIONS)
    assert json.loads(files(design_of(site), "a")[SETTINGS].content)["command_options"] == options


def test_passwords_leave_the_operator_hashed() -> None:
    file = files(with_dashboard(), "mon1")[SETTINGS]
    assert (file.secret, file.mode, file.group) == (True, 0o640, "colonnade-dashboard")
    assert "correct horse" not in file.content
    salt, data = json.loads(file.content)["users"]["ada"]
    assert hashed("correct horse", bytes.fromhex(salt)).hex() == data


def test_a_session_of_one_monitor_is_good_on_another() -> None:
    keys = {json.loads(files(with_dashboard("trio"), name)[SETTINGS].content)["key"] for name in ("a", "b")}
    assert len(keys) == 1


def test_balancers_lead_its_name_to_the_monitors() -> None:
    text = files(with_dashboard(), "lb1")["/etc/haproxy/haproxy.cfg"].content
    assert f"use_backend dashboard if {{ req.hdr(Host),host_only -i {HOST} }}" in text
    assert f"guestbook.example.com {HOST} 203.0.113.10" in text
    assert "server mon1 10.0.0.51:9180" in text.partition("\nbackend dashboard\n")[2].partition("\nbackend web\n")[0]
    certificate = with_dashboard().layout.certificate("haproxy", example("guestbook").by_name["lb1"])
    assert HOST in certificate.names


def test_what_logs_in_on_servers_stays_with_the_operator() -> None:
    names = set(sources())
    assert "colonnade/observe/dashboard/monitor.py" in names
    assert not [name for name in names if re.search("ssh|remote|onhost/(steps|programs)|__pycache__", name)]


def test_it_runs_from_what_it_brings_along(tmp_path: Path) -> None:
    """With nothing else of colonnade: every import is among the files, or Debian's."""
    install_program(with_dashboard(), "mon1", PROGRAM, tmp_path)
    program = (
        "import sys; sys.path.insert(0, sys.argv[1])\n"
        "import colonnade.observe.dashboard.monitor as m\n"
        "loaded = {n: f.__file__ for n, f in sys.modules.items() if n.startswith('colonnade') and f.__file__}\n"
        "assert all(f.startswith(sys.argv[1]) for f in loaded.values()), loaded\n"
        "forbidden = {'asyncssh', 'pydantic', 'yaml', 'cryptography', 'typer', 'rich'} & set(sys.modules)\n"
        "assert not forbidden, forbidden\n"
        "from colonnade.observe.dashboard.live_updates import LiveUpdates\n"
        "from colonnade.observe.dashboard.build_snapshot import build_snapshot\n"
        "import json, pathlib\n"
        "settings = m.Settings(json.loads(pathlib.Path(sys.argv[2]).read_text()))\n"
        "snap = build_snapshot(settings.outline, m.observe(settings, m.History(())))\n"
        "updates = LiveUpdates('x'); updates.publish(snap); m.application(settings, updates)\n"
        "print(snap.status.verdict)\n"
    )
    settings = tmp_path / "settings.json"
    settings.write_text(files(with_dashboard(), "mon1")[SETTINGS].content)
    done = subprocess.run(
        [sys.executable, "-P", "-c", program, next(tmp_path.glob("*.zip")), settings],
        text=True, capture_output=True, env={**os.environ, "PYTHONPATH": ""},
    )  # fmt: skip
    assert (done.stdout.strip(), done.stderr, done.returncode) == ("unknown", "", 0)


def test_it_is_started_again_when_any_of_its_files_changed() -> None:
    units = {unit.name: unit for _, unit in with_dashboard().servers["mon1"].all(Unit)}
    watched = set(units["colonnade-dashboard.service"].restart_on)
    assert {PROGRAM, SETTINGS} <= watched


@pytest.mark.parametrize(
    ("lines", "problem"),
    [
        ('host = "status.example.com"', "host is set, but no user may log in: expected users"),
        (
            'host = "guestbook.example.com"\nusers = { ada = "A" }',
            "guestbook.example.com leads to an app already",
        ),
        ('host = "not a name"\nusers = { ada = "A" }', "host"),
        ('hots = "status.example.com"', "unknown key"),
    ],
)
def test_a_wrong_table_is_an_error_with_its_place(lines: str, problem: str, tmp_path: Path) -> None:
    text = (Path(__file__).parents[2] / "examples/guestbook/colonnade.toml").read_text()
    (tmp_path / "guestbook").mkdir()
    for folder in ("guestbook", "static"):
        (tmp_path / folder).mkdir(exist_ok=True)
    (tmp_path / "requirements.txt").write_text("")
    (tmp_path / "colonnade.toml").write_text(f"{text}\n[dashboard]\n{lines}\n")
    with pytest.raises(UserError) as caught:
        load(tmp_path / "colonnade.toml")
    assert problem in str(caught.value)
    assert caught.value.where.startswith("colonnade.toml:")
