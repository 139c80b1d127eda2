"""Runs the commands of docs/tutorial.md without a pause, and compares what they print with the page."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import pytest

from tests.lab import tutorial
from tests.lab.sites import COMMAND, LabSite, renamed

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1500)]
ADDRESS = "10.77.144.11"


def run(commands, folder, status):
    variables = {**os.environ, "PATH": f"{Path(COMMAND).parent}:{os.environ['PATH']}"}
    done = subprocess.run(
        ["bash", "-ec", f"exec 2>&1\n{commands}"], cwd=folder, env=variables, input="", capture_output=True, text=True
    )
    print(commands, done.stdout, sep="")
    assert done.returncode == status, commands
    return done.stdout


def test_each_step_prints_what_the_page_shows(tmp_path):
    site = LabSite(tmp_path / "shop/colonnade.toml")
    folder = site.spec.parent
    folder.mkdir()
    for name, text in tutorial.FILES.items():
        (folder / name).write_text(text)
    missing = []
    try:
        for step in tutorial.steps():
            commands = step.commands
            if ADDRESS in commands:
                commands = commands.replace(ADDRESS, site.session.site.servers[0].address)
            missing += step.missing_lines(run(commands, folder, step.status))
            if "colonnade init" in commands:
                renamed(site.spec)
    finally:
        site.run("lab", "down", check=False)
    assert missing == []
